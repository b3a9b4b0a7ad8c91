package concord

import (
	"context"
	"errors"
	"fmt"
	"sync/atomic"
)

// Subscription has the current settings of a service. [Subscribe] makes one.
type Subscription[T any] struct {
	current atomic.Pointer[T]
	release atomic.Int64
	close   func() error

	build    func(settings *node) (T, *keyUsage, error)
	onChange func(T) error // may be nil
}

// Subscribe returns with the first valid settings of "APPLICATION/ENVIRONMENT", and follows releases until Close.
// The context limits only the start. Each release is bound and validated as in [Get]. If that fails, the old value
// stays, the console shows the reason, and a rollout stops. Before a release, the server may ask whether its settings
// would pass, and then refuses to publish those that would not.
//
// If no server answers, or the newest release is invalid, it starts with the settings that it has saved.
func Subscribe[T any](
	ctx context.Context, client *Client, scope string, options ...SettingsOption,
) (*Subscription[T], error) {
	v, err := newView(scope, options)
	if err = errors.Join(err, client.checkOpen()); err != nil {
		return nil, err
	}
	s, err := newSubscription[T](v.settingsOptions)
	if err != nil {
		return nil, err
	}
	f, err := newFollower(client, v, s)
	if err != nil {
		return nil, err
	}
	if !isUntyped[T]() {
		f.validator, f.reportsUsage = validatorOf[T](), true
	}
	if err := f.begin(ctx); err != nil {
		return nil, err
	}
	if err := f.start(client); err != nil {
		return nil, err
	}
	return s, nil
}

func newSubscription[T any](options settingsOptions) (*Subscription[T], error) {
	onChange, ok := options.onChange.(func(T) error)
	if !ok && options.onChange != nil {
		return nil, fmt.Errorf("concord: OnChange needs a %T, not a %T", onChange, options.onChange)
	}
	if err := checkBindable[T](); err != nil {
		return nil, err
	}
	return &Subscription[T]{build: build[T], onChange: onChange}, nil
}

// isUntyped reports whether a T takes all settings. It then validates nothing, and does not tell which keys are in use.
func isUntyped[T any]() bool {
	switch any(new(T)).(type) {
	case *any, *map[string]any:
		return true
	default:
		return false
	}
}

// Value returns the newest valid settings, without a lock or an allocation. Call it once for a consistent set.
// All callers share its maps, slices and pointers, so do not change them.
func (s *Subscription[T]) Value() T { return *s.current.Load() }

// Release returns the number of the release that is in use.
func (s *Subscription[T]) Release() int64 { return s.release.Load() }

// Close tells the servers, which would otherwise list the instance as lost. It does not wait for a running callback,
// so a callback may call it. Value still works afterwards.
func (s *Subscription[T]) Close() error { return s.close() }

// apply makes settings current, unless they are invalid or the callback refuses them. Calls must not overlap.
func (s *Subscription[T]) apply(settings *node, release int64) (*keyUsage, error) {
	value, usage, err := s.build(settings)
	if err == nil && s.onChange != nil && s.current.Load() != nil {
		err = recovered(func() error { return s.onChange(value) })
	}
	if err != nil {
		return nil, err
	}
	s.current.Store(&value)
	s.release.Store(release)
	return usage, nil
}
