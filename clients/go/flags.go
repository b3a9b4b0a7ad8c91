package concord

import (
	"context"
	"errors"
	"fmt"
	"strings"
)

// User is somebody for whom a flag is evaluated. The zero value is an anonymous user.
type User struct {
	ID     string
	Groups []string
}

// Evaluation is the result of a flag for one user.
type Evaluation struct {
	Enabled bool
	Variant string // the name of the user's variant; empty if the flag allocates none
	// Value is the variant's value as decoded JSON, in which a number is a json.Number. All callers share its maps
	// and slices, so do not change them.
	Value any
}

// Flags has the current feature flags of a service. An evaluation makes no request and takes no lock.
// [Client.Flags] makes one.
type Flags struct {
	subscription *Subscription[flagSet]
	log          logger
}

// Flags returns with the feature flags of "APPLICATION/ENVIRONMENT", and follows releases until Close. The context
// limits only the start. The options may be [WithLabel] and [WithCacheFile].
//
// If no server answers, it starts with the flags that it has saved. If it has none, or none are published yet, all
// flags are off until it gets some.
func (c *Client) Flags(ctx context.Context, scope string, options ...SettingsOption) (*Flags, error) {
	v, err := newView(scope, options)
	if err = errors.Join(err, c.checkOpen()); err != nil {
		return nil, err
	}
	if v.names != nil || v.onChange != nil {
		return nil, errors.New("concord: WithNames and OnChange are options of Subscribe")
	}
	v.names = []string{"flags"}
	flags := newFlags(c.log.with("scope", scope))
	f, err := newFollower(c, v, flags.subscription)
	if err != nil {
		return nil, err
	}
	if err := f.begin(ctx); err != nil {
		// Code often ships before its first flag.
		isUnpublished := hasCode(err, "unknown_application", "unknown_environment", "unknown_configuration")
		if !isUnpublished && !errors.Is(err, ErrUnavailable) {
			return nil, err
		}
		flags.log().Warn("concord: starting with all flags off", "error", err)
	}
	if err := f.start(c); err != nil {
		return nil, err
	}
	return flags, nil
}

func newFlags(log logger) *Flags {
	compile := func(settings *node) (flagSet, *keyUsage, error) { return compileFlags(settings), nil, nil }
	flags := &Flags{subscription: &Subscription[flagSet]{build: compile}, log: log}
	flags.subscription.current.Store(&flagSet{})
	return flags
}

// Enabled reports whether a flag is on for a user. An unknown flag is off. So is a flag that cannot be evaluated,
// which is logged once for each release.
func (f *Flags) Enabled(name string, user User) bool {
	flag := f.find(name)
	if flag == nil {
		return false
	}
	result, err := flag.evaluate(user)
	if err != nil {
		flag.warning.Do(func() {
			f.log().Warn("concord: a flag is off, because it cannot be evaluated", "flag", name, "error", err)
		})
	}
	return result.Enabled
}

// Evaluate returns whether a flag is on for a user, and the user's variant. An unknown flag is off. A flag that cannot
// be evaluated, for example because it has a custom filter, is an [ErrInvalidFlag].
func (f *Flags) Evaluate(name string, user User) (Evaluation, error) {
	flag := f.find(name)
	if flag == nil {
		return Evaluation{}, nil
	}
	result, err := flag.evaluate(user)
	if err != nil {
		return Evaluation{}, fmt.Errorf("%w: %s: %w", ErrInvalidFlag, name, err)
	}
	return result, nil
}

// Close stops following releases. The flags keep their last rules.
func (f *Flags) Close() error { return f.subscription.Close() }

func (f *Flags) find(name string) *featureFlag { return f.subscription.Value()[strings.ToLower(name)] }
