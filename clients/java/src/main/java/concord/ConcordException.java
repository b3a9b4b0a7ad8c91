package concord;

/** A call to Concord has failed. */
public class ConcordException extends RuntimeException {
    private static final long serialVersionUID = 1;

    /** See {@link #code()}. */
    private final String code;

    ConcordException(String code, String message, Throwable cause) {
        super(message, cause);
        this.code = code;
    }

    /** Also keeps the thread's flag set. */
    static ConcordException interrupted(InterruptedException cause) {
        Thread.currentThread().interrupt();
        return new ConcordException("interrupted", "The thread was interrupted.", cause);
    }

    /** {@return a stable word for the failure, such as {@code permission_denied}} */
    public String code() {
        return code;
    }
}
