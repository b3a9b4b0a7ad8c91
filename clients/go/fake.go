package concord

import (
	"encoding/json"
	"fmt"
	"log/slog"
	"maps"
	"strings"
	"sync"
)

// FakeSubscription gives the code in a unit test a real [Subscription], whose settings the test sets. It uses no
// server, goroutine or file.
type FakeSubscription[T any] struct {
	*Subscription[T]

	mu sync.Mutex
}

// NewFakeSubscription binds and validates values as [Subscribe] does with the first release. The values are those of
// a JSON document, so a duration is a string such as "30s". Of the options, only [OnChange] has an effect.
func NewFakeSubscription[T any](values map[string]any, options ...SettingsOption) (*FakeSubscription[T], error) {
	s, err := newSubscription[T](collect(options))
	if err != nil {
		return nil, err
	}
	s.close = func() error { return nil }
	fake := &FakeSubscription[T]{Subscription: s}
	if err := fake.Set(values); err != nil {
		return nil, err
	}
	return fake, nil
}

// Set replaces all values, as a release does. It returns after the callback of [OnChange]. If the values are invalid
// or the callback refuses them, the old ones stay, and the error is an [ErrRejected] with the reason.
func (f *FakeSubscription[T]) Set(values map[string]any) error {
	f.mu.Lock()
	defer f.mu.Unlock()
	settings, err := treeOf(values)
	if err != nil {
		return err
	}
	if _, err := f.apply(settings, f.Release()+1); err != nil {
		return fmt.Errorf("%w: %w", ErrRejected, err)
	}
	return nil
}

// treeOf passes values through JSON, so that they have the same types as those from a server.
func treeOf(values map[string]any) (*node, error) {
	var s snapshot
	text, err := json.Marshal(values)
	if err == nil {
		err = decode(text, &s.Settings)
	}
	if err != nil {
		return nil, fmt.Errorf("concord: %w", err)
	}
	return s.tree(), nil
}

// FakeFlags gives the code in a unit test real [Flags], which the test switches. It uses no server, goroutine or file.
type FakeFlags struct {
	*Flags

	mu sync.Mutex
}

// NewFakeFlags returns flags that are on or off for all users.
func NewFakeFlags(enabled map[string]bool) *FakeFlags {
	fake := &FakeFlags{Flags: newFlags(slog.Default)}
	fake.subscription.close = func() error { return nil }
	for name, isOn := range enabled {
		fake.Set(name, isOn)
	}
	return fake
}

// Set turns a flag on or off for all users. The name may be new.
func (f *FakeFlags) Set(name string, enabled bool) {
	f.put(name, newNode(name, map[string]any{"enabled": enabled}, nil))
}

// SetRules gives a flag the rules of an entry in a flags document, for a test of targeting or variants.
func (f *FakeFlags) SetRules(name string, rules map[string]any) error {
	entry, err := treeOf(rules)
	if err != nil {
		return err
	}
	f.put(name, entry)
	return nil
}

func (f *FakeFlags) put(name string, rules *node) {
	f.mu.Lock()
	defer f.mu.Unlock()
	flags := maps.Clone(f.subscription.Value())
	flags[strings.ToLower(name)] = compileFlag(name, rules)
	f.subscription.current.Store(&flags)
}
