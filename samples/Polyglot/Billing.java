import concord.ConcordClient;
import java.time.Duration;

public final class Billing {
    record Settings(Duration timeout) {
        Settings {
            if (timeout == null || timeout.compareTo(Duration.ofMinutes(1)) > 0) {
                throw new IllegalArgumentException("timeout must be at most a minute");
            }
        }
    }

    private Billing() {
    }

    public static void main(String[] args) throws InterruptedException {
        // The demonstration runs on one machine, so each service acts as a host of its own.
        ConcordClient client = ConcordClient.builder().host("java").build();
        Runtime.getRuntime().addShutdownHook(new Thread(client::close));
        show(client.subscribe("shop/prod", Settings.class, options -> options.onChange(Billing::show)).value());
        Thread.currentThread().join();
    }

    private static void show(Settings settings) {
        System.out.println("Payments may take " + settings.timeout().toSeconds() + " s");
    }
}
