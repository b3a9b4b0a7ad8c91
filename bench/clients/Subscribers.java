import concord.ConcordClient;
import java.util.concurrent.atomic.AtomicLong;

/** Usage: java Subscribers SCOPE COUNT. It prints the setting "round" whenever all subscribers have got it. */
public final class Subscribers {
    record Settings(int round) { }

    private Subscribers() {
    }

    public static void main(String[] args) throws InterruptedException {
        int count = Integer.parseInt(args[1]);
        var calls = new AtomicLong();
        try (var client = ConcordClient.builder().host("java").build()) {
            for (int i = 0; i < count; i++) {
                client.subscribe(args[0], Settings.class, options -> options.onChange(settings -> {
                    if (calls.incrementAndGet() % count == 0) {
                        System.out.println(settings.round());
                    }
                }));
            }
            System.out.println("ready");
            Thread.currentThread().join();
        }
    }
}
