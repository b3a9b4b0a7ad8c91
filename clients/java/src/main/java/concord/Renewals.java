package concord;

import com.fasterxml.jackson.databind.JsonNode;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiFunction;

/**
 * The schedule of a lease. A waiting poll can have the server follow it, so that the instance needs no second
 * connection. The lease renews itself whenever the server's confirmation stays away. It is thread-safe.
 */
final class Renewals {
    private final String name;
    private final AtomicBoolean isHeld = new AtomicBoolean();
    private long generation;
    private long intervalNanos;
    private long due;
    private long patienceNanos; // How late a confirmation may be.

    /** The name is SERVICE/ID. */
    Renewals(String name) {
        this.name = name;
    }

    /** Notes a renewal by the lease itself. */
    synchronized void granted(long ofGeneration, Duration interval) {
        generation = ofGeneration;
        intervalNanos = interval.toNanos();
        due = System.nanoTime() + intervalNanos;
        patienceNanos = 0;
    }

    /** The time until the lease must renew itself. */
    synchronized long nanosLeft() {
        return due + patienceNanos - System.nanoTime();
    }

    /** Sends a poll that renews the first lease that no other poll renews. Its second argument takes confirmations. */
    static JsonNode holdOne(Iterable<Renewals> all, Target target, BiFunction<Target, Runnable, JsonNode> poll) {
        for (Renewals one : all) {
            if (one.isHeld.compareAndSet(false, true)) {
                try {
                    Holding holding = one.new Holding(target);
                    return poll.apply(holding.target, holding::confirm);
                } finally {
                    one.isHeld.set(false);
                }
            }
        }
        return poll.apply(target, () -> { });
    }

    private final class Holding {
        private final Target target;
        private final long heldGeneration;
        private long scheduled;

        Holding(Target poll) {
            synchronized (Renewals.this) {
                long dueIn = Math.max(due - System.nanoTime(), 0);
                scheduled = System.nanoTime() + dueIn;
                heldGeneration = generation;
                patienceNanos = intervalNanos / 2;
                target = poll.with("renew", name)
                        .with("generation", generation)
                        .with("renewIn", TimeUnit.NANOSECONDS.toMillis(dueIn) + "ms");
            }
        }

        void confirm() {
            synchronized (Renewals.this) {
                // A confirmation that is read late says nothing about the present.
                long now = System.nanoTime();
                scheduled = now + Math.min(scheduled - now, 0) + intervalNanos;
                if (heldGeneration == generation && scheduled - due > 0) {
                    due = scheduled;
                }
            }
        }
    }
}
