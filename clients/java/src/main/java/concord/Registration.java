package concord;

import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

/** Keeps an instance registered until it is closed. It is thread-safe. {@link ConcordClient#register} makes one. */
public final class Registration implements AutoCloseable {
    private final ConcordClient client;
    private final Duration drainTime;
    private final Lease lease;
    private final Optional<Worker> checker;
    private boolean isDraining;
    private long drainEnd;

    Registration(ConcordClient client, String service, RegistrationOptions options) {
        this.client = client;
        drainTime = options.drainTime();
        Optional<HealthCheck> check = options.healthCheck();
        Health health = check.map(Registration::first).orElse(options.health());
        lease = new Lease(client.transport(), service, options, health);
        Duration interval = options.healthInterval();
        checker = check.map(one -> new Worker("health of " + service, () -> {
            TimeUnit.NANOSECONDS.sleep(interval.toNanos());
            lease.report(one.run());
        }));
        checker.ifPresent(Worker::start);
    }

    /**
     * Sets the state, which is sent in the background. It lasts until the next report or health check, also through an
     * outage. It does not end a drain.
     *
     * @param health the new state
     */
    public void report(Health health) {
        lease.report(health);
    }

    /**
     * Tells callers to send no more calls, and returns after the {@linkplain RegistrationOptions#drainTime drain time}.
     * Call it while your server still answers. A later drain or {@link #close} does not wait again.
     */
    public void drain() {
        boolean interrupted = Thread.interrupted(); // A shutdown often begins with an interrupt.
        try {
            TimeUnit.NANOSECONDS.sleep(beginDrain() - System.nanoTime());
        } catch (InterruptedException e) {
            interrupted = true;
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    /** Drains the instance, and then deregisters it. If no server answers, it expires. */
    @Override
    public void close() {
        drain();
        synchronized (this) { // A second caller waits too, or else it might end the process too early.
            checker.ifPresent(worker -> worker.stop(() -> { }));
            lease.end();
        }
        client.forget(this);
    }

    /** Returns the {@link System#nanoTime} at which the drain is over. */
    synchronized long beginDrain() {
        if (!isDraining) {
            isDraining = true;
            boolean hasCallers = lease.drain();
            drainEnd = System.nanoTime() + (hasCallers ? drainTime.toNanos() : 0);
        }
        return drainEnd;
    }

    /** A sick instance must get no calls before its first check. */
    private static Health first(HealthCheck check) {
        try {
            return check.run();
        } catch (InterruptedException e) {
            throw ConcordException.interrupted(e);
        }
    }
}
