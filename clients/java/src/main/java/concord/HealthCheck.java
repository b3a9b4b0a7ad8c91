package concord;

import java.time.Duration;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/** Runs the application's health callback with a time limit. */
final class HealthCheck {
    private final Callable<Health> callback;
    private final Duration limit;
    private Thread thread;

    HealthCheck(Callable<Health> callback, Duration limit) {
        this.callback = callback;
        this.limit = limit;
    }

    /** A callback that hangs is interrupted, and is not called again until it has returned. */
    Health run() throws InterruptedException {
        Health late = Health.critical("The health check has not returned within " + limit.toMillis() + " ms.");
        if (thread != null) {
            TimeUnit.NANOSECONDS.timedJoin(thread, limit.toNanos());
            if (thread.isAlive()) {
                return late;
            }
        }
        var task = new FutureTask<>(callback);
        thread = new Thread(task, "concord health check");
        thread.setDaemon(true);
        thread.start();
        try {
            Health health = task.get(limit.toNanos(), TimeUnit.NANOSECONDS);
            return health == null ? Health.critical("The health check has returned null.") : health;
        } catch (TimeoutException e) {
            return late;
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            return Health.critical(cause.getMessage() == null ? cause.getClass().getName() : cause.getMessage());
        } finally {
            task.cancel(true);
        }
    }
}
