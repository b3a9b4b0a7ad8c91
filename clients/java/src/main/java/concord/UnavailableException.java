package concord;

/** No server could answer, or a service has no healthy instance. The same call may succeed later. */
public final class UnavailableException extends ConcordException {
    private static final long serialVersionUID = 1;

    UnavailableException(String message) {
        super("unavailable", message, null);
    }
}
