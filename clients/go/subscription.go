package concord

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"log/slog"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"
)

const goodbyeTimeout = 500 * time.Millisecond // An outage must not delay the end of a service.

// Subscription has the current settings of a service. [Subscribe] makes one.
type Subscription[T any] struct {
	current atomic.Pointer[T]
	release atomic.Int64
	worker  *worker
	sending sync.Mutex // No poll may follow the goodbye.

	// After the start, only the worker uses these.
	transport *transport
	log       *slog.Logger
	scope     string
	request   call
	validator string
	cache     *cacheFile
	onChange  func(T) error
	position  string
	first     map[string]any
	applied   *snapshot
	changed   []string
	rejected  *verdict
	retry     int64
	reply     *reply // for the next poll only
}

type verdict struct {
	Version string `json:"version"`
	Release int64  `json:"release"`
	Reason  string `json:"reason,omitempty"`
}

type report struct {
	Applied  *verdict `json:"applied,omitempty"`
	Rejected *verdict `json:"rejected,omitempty"`
	Changed  []string `json:"changed,omitempty"`
	Answer   *reply   `json:"answer,omitempty"`
}

// reasonOf is the same for a release and for a question, because the server compares them. It keeps no longer text.
func reasonOf(cause error) string { return fmt.Sprintf("%.2000v", cause) }

// Subscribe returns with the first valid settings of "APPLICATION/ENVIRONMENT", and follows releases until Close.
// The context limits only the start. Each release is bound and validated as in [Get]. If that fails, the old value
// stays, the console shows the reason, and a rollout stops. Before a release, the server may ask whether its settings
// would pass, and then refuses to publish those that would not.
func Subscribe[T any](
	ctx context.Context, client *Client, scope string, options ...SettingsOption,
) (*Subscription[T], error) {
	v, err := newView(scope, options)
	if err = errors.Join(err, client.checkOpen()); err != nil {
		return nil, err
	}
	onChange, ok := v.onChange.(func(T) error)
	if !ok && v.onChange != nil {
		return nil, fmt.Errorf("concord: OnChange needs a %T, not a %T", onChange, v.onChange)
	}
	log := client.log.With("scope", scope)
	s := &Subscription[T]{transport: client.transport, log: log, scope: scope, request: v.poll()}
	s.validator = validatorOf[T]()
	s.request.query.Set("host", client.host)
	s.request.query.Set("workload", client.host)
	s.request.query.Set("pid", strconv.Itoa(os.Getpid()))
	s.request.query.Set("instance", fmt.Sprintf("%s-%d-%08x", client.host, os.Getpid(), rand.Uint32()))
	if v.cacheFile != "" {
		s.cache = &cacheFile{view: scope + "/" + strings.Join(v.names, "+") + "@" + strings.Join(v.labels, ",")}
		if s.cache.path, err = filepath.Abs(v.cacheFile); err != nil {
			return nil, fmt.Errorf("concord: %w", err)
		}
	}
	if err := s.start(ctx); err != nil {
		return nil, err
	}
	s.onChange = onChange
	if s.worker, err = client.start(log, s.step, func() error { s.sayGoodbye(v); return nil }); err != nil {
		return nil, err
	}
	return s, nil
}

// Value returns the newest valid settings, without a lock or an allocation. Call it once for a consistent set.
// All callers share its maps, slices and pointers, so do not change them.
func (s *Subscription[T]) Value() T { return *s.current.Load() }

// Release returns the number of the release that is in use.
func (s *Subscription[T]) Release() int64 { return s.release.Load() }

// Close tells the servers, which would otherwise list the instance as lost. It waits up to 10 s for a running
// callback, unless a callback is the caller. Value still works afterwards.
func (s *Subscription[T]) Close() error { return s.worker.close() }

func (s *Subscription[T]) sayGoodbye(v view) {
	s.sending.Lock()
	defer s.sending.Unlock()
	// The token source gets as much time as an endpoint.
	ctx, cancel := context.WithTimeout(context.Background(), goodbyeTimeout*time.Duration(s.transport.attempts()+1))
	defer cancel()
	goodbye := s.request
	goodbye.path, goodbye.timeout = v.path+"goodbye", goodbyeTimeout
	if err := s.transport.do(ctx, goodbye, nil); err != nil {
		s.log.Info("concord: no server has taken the goodbye", "error", err)
	}
}

func (s *Subscription[T]) start(ctx context.Context) error {
	cached := s.loadCache()
	s.position = "0"
	if cached != nil { // A member that is behind the file must not answer with older settings.
		s.position = strconv.FormatInt(cached.Revision, 10)
	}
	err := s.follow(ctx, 0)
	if err == nil && s.applied == nil {
		err = fmt.Errorf("%w: the first answer has no settings", ErrUnavailable)
	}
	if !errors.Is(err, ErrUnavailable) && !errors.Is(err, ErrRejected) {
		return err
	}
	if cached != nil {
		cacheErr := s.apply(cached)
		if cacheErr == nil {
			if s.rejected == nil {
				s.position = cached.position()
			}
			s.log.Warn("concord: starting with the last known good file", "release", cached.Release, "error", err)
			return nil
		}
		err = errors.Join(err, cacheErr)
	}
	if s.rejected != nil {
		if _, err := s.poll(ctx, 0); err != nil {
			s.log.Warn("concord: cannot report the rejection", "error", err)
		}
	}
	return err
}

func (s *Subscription[T]) loadCache() *snapshot {
	if s.cache == nil {
		return nil
	}
	cached, err := s.cache.load()
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		s.log.Warn("concord: ignoring the last known good file", "path", s.cache.path, "error", err)
	}
	return cached
}

func (s *Subscription[T]) step(ctx context.Context) error {
	err := s.follow(ctx, pollWait)
	if errors.Is(err, ErrRejected) {
		s.log.Warn("concord: keeping the settings; 'concord config instances' shows why", "error", err)
		return nil
	}
	return err
}

// poll sends the whole report each time, because it may reach another member.
func (s *Subscription[T]) poll(ctx context.Context, wait time.Duration) (*answer, error) {
	s.sending.Lock()
	defer s.sending.Unlock()
	body := &report{Rejected: s.rejected, Changed: s.changed, Answer: s.reply}
	s.reply = nil
	if s.applied != nil {
		body.Applied = &verdict{Version: s.applied.Version, Release: s.applied.Release}
	}
	request := s.request.waiting(wait)
	request.body = body
	request.query.Set("from", s.position)
	if s.validator != "" {
		request.query.Set("validator", s.validator)
	}
	if s.rejected != nil { // After a later retry, the answer has the settings again.
		request.query.Set("retry", strconv.FormatInt(s.retry, 10))
	}
	var a answer
	err := s.transport.do(ctx, request, &a)
	return &a, err
}

// follow polls once, and takes the answer.
func (s *Subscription[T]) follow(ctx context.Context, wait time.Duration) error {
	a, err := s.poll(ctx, wait)
	if err != nil {
		return err
	}
	s.position = a.ID
	if a.Question != nil {
		s.reply = replyTo[T](a.Question)
	}
	switch {
	case s.applied != nil && s.applied.Version == a.Version:
		s.applied.Release, s.applied.Revision = a.Release, a.Revision
		s.release.Store(a.Release)
	case a.Settings == nil:
		return nil
	default:
		for _, problem := range a.Problems {
			s.log.Warn("concord: the release has a problem", "problem", problem)
		}
		if err := s.apply(&a.snapshot); err != nil {
			s.rejected, s.retry = &verdict{a.Version, a.Release, reasonOf(errors.Unwrap(err))}, a.Retry
			return err
		}
	}
	s.rejected = nil
	if s.cache != nil && !a.Staged { // A staged release may still be taken back.
		if err := s.cache.save(s.applied); err != nil {
			s.log.Warn("concord: cannot write the last known good file", "error", err)
		}
	}
	return nil
}

func (s *Subscription[T]) apply(next *snapshot) error {
	settings := next.spelled()
	value, err := build(settings, s.onChange)
	if err != nil {
		return &rejection{s.scope, next.Release, err}
	}
	s.current.Store(&value)
	s.release.Store(next.Release)
	if s.applied == nil {
		s.first = settings
	}
	// The schema may say that some of them are read only at start.
	s.applied, s.changed = next, changedKeys(s.first, settings)
	return nil
}
