package concord

import (
	"errors"
	"fmt"
	"net/http"
	"slices"
	"strings"
)

// Test for these errors with [errors.Is].
var (
	// ErrUnavailable means that no endpoint could answer. The same call may succeed later.
	ErrUnavailable = errors.New("concord: no server answers")

	// ErrRejected means that the settings are not valid, and that there are no last known good ones; or that no
	// settings can fill their type. The error wraps that of Validate, but leaves out its text, which may quote a
	// secret.
	ErrRejected = errors.New("concord: the settings were rejected")

	// ErrNoInstance means that a service has no healthy instance for a request.
	ErrNoInstance = errors.New("concord: no healthy instance")

	// ErrInvalidFlag means that a feature flag has invalid rules, or a filter that this client does not have.
	ErrInvalidFlag = errors.New("concord: the flag cannot be evaluated")

	// ErrClosed means that the client was closed.
	ErrClosed = errors.New("concord: the client is closed")
)

// Error is a refusal by the server. Get it with [errors.As].
type Error struct {
	Status int    `json:"status"` // the HTTP status
	Code   string `json:"code"`   // a stable word, such as "permission_denied"
	Detail string `json:"detail"`
	Remedy string `json:"remedy"`
}

func (e *Error) Error() string { return strings.TrimSpace("concord: " + e.Detail + " " + e.Remedy) }

func (e *Error) isFinal() bool {
	return e.Status < 500 && e.Status != http.StatusRequestTimeout && e.Status != http.StatusTooManyRequests
}

func hasCode(err error, codes ...string) bool {
	var refusal *Error
	return errors.As(err, &refusal) && slices.Contains(codes, refusal.Code)
}

type rejection struct {
	scope   string
	release int64
	cause   error
}

func (r *rejection) Is(target error) bool { return target == ErrRejected }
func (r *rejection) Unwrap() error        { return r.cause }

func (r *rejection) Error() string {
	why := "the service's own check failed; its text is left out, because it may quote a secret"
	var mismatch *bindError
	if errors.As(r.cause, &mismatch) {
		why = mismatch.Error()
	}
	return fmt.Sprintf("concord: release %d of %s was rejected: %s", r.release, r.scope, why)
}
