package concord;

/**
 * The settings are not valid. If your constructor or validator has refused them, its exception is the cause. The
 * message never quotes a value, so it is safe to log.
 */
public final class RejectedException extends ConcordException {
    private static final long serialVersionUID = 1;
    private static final int MAX_REASON = 2000; // The server keeps no more.

    /** What the server is told. */
    private final String reason;

    /** The cause may quote a secret, so its text is only in the reason, from which the server removes secrets. */
    RejectedException(String subject, String fault, Throwable cause) {
        super("rejected", subject + " was rejected" + (cause == null ? ": " + fault : ""), cause);
        if (cause == null) {
            reason = fault;
        } else {
            reason = fault + (cause.getMessage() == null ? cause.getClass().getName() : cause.getMessage());
        }
    }

    String reason() {
        return cut(reason);
    }

    static String cut(String reason) {
        return reason.substring(0, Math.min(reason.length(), MAX_REASON));
    }
}
