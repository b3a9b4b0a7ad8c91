package concord;

import static java.lang.System.Logger.Level.INFO;
import static java.lang.System.Logger.Level.WARNING;

import java.time.Duration;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.locks.ReentrantLock;

/** Repeats a step in a daemon thread until it is stopped, with a backoff after failures. */
final class Worker {
    static final System.Logger LOG = System.getLogger("concord");

    /** A frozen server is noticed after this time, plus the timeout. */
    static final Duration POLL_TIME = Duration.ofSeconds(10);

    private static final long STOP_MILLIS = 10_000;

    private final String name;
    private final Step step;
    private final Thread thread;
    private final ReentrantLock shield = new ReentrantLock();
    private final AtomicBoolean stopped = new AtomicBoolean();

    interface Step {
        void run() throws InterruptedException;
    }

    Worker(String name, Step step) {
        this.name = name;
        this.step = step;
        thread = new Thread(this::repeat, "concord " + name);
        thread.setDaemon(true);
    }

    /**
     * What a log may say of a failure. The application's exceptions may quote secrets. Never pass an exception as a
     * parameter: Log4j prints the last one with its causes.
     */
    static String redact(Throwable failure) {
        return failure instanceof ConcordException ? failure.getMessage() : failure.getClass().getName();
    }

    void start() {
        thread.start();
    }

    /** Runs work that {@link #stop} should wait for rather than interrupt, such as the application's callback. */
    void shielded(Runnable work) {
        shield.lock();
        try {
            if (!stopped.get()) {
                work.run();
            }
        } finally {
            shield.unlock();
        }
    }

    /** Only the first call does anything. The wait has a limit, because a callback may wait for the caller. */
    void stop(Runnable farewell) {
        if (stopped.getAndSet(true)) {
            return;
        }
        boolean interrupted = Thread.interrupted(); // A shutdown often begins with an interrupt.
        try {
            if (Thread.currentThread() != thread) {
                if (shield.tryLock(STOP_MILLIS, TimeUnit.MILLISECONDS)) {
                    shield.unlock();
                }
                thread.interrupt();
                thread.join(STOP_MILLIS);
            }
            farewell.run();
        } catch (InterruptedException e) {
            thread.interrupt();
            interrupted = true;
        } catch (Exception | Error e) { // The token may be gone too, and a service must still end cleanly.
            LOG.log(WARNING, "{0}: no server knows of its end: {1}", name, redact(e));
        } finally {
            if (interrupted) {
                Thread.currentThread().interrupt();
            }
        }
    }

    private void repeat() {
        long backoff = 0;
        while (!stopped.get()) {
            try {
                if (backoff > 0) {
                    Thread.sleep(ThreadLocalRandom.current().nextLong(backoff / 2, backoff));
                }
                step.run();
                if (backoff > 0) {
                    LOG.log(INFO, "{0}: connected again", name);
                }
                backoff = 0;
            } catch (Exception | Error e) { // A token supplier may throw anything, in Kotlin even checked exceptions.
                Thread.interrupted(); // Only stop() ends the work, not a callback that has left the flag set.
                if (backoff == 0 && !stopped.get()) {
                    LOG.log(WARNING, "{0}: retrying in the background: {1}", name, redact(e));
                }
                backoff = Math.min(Math.max(2 * backoff, 200), 5000);
            }
        }
    }
}
