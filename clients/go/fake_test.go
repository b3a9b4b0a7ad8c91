package concord

import (
	"errors"
	"testing"
)

func TestAFakeSubscriptionValidatesAndCallsBack(t *testing.T) {
	var tries []int
	errBusy := errors.New("busy")
	fake, err := NewFakeSubscription[shop](map[string]any{"size": 1}, OnChange(func(s shop) error {
		tries = append(tries, s.Size)
		if s.Size == 3 {
			return errBusy
		}
		return nil
	}))
	equal(t, err, nil)

	equal(t, fake.Set(map[string]any{"size": "2"}), nil)
	is(t, fake.Set(map[string]any{"size": 13}), ErrRejected, errUnlucky)
	is(t, fake.Set(map[string]any{"size": 3}), ErrRejected, errBusy)

	equal(t, fake.Value(), shop{2})
	equal(t, fake.Release(), 2)
	equal(t, tries, []int{2, 3})
	equal(t, fake.Close(), nil)
	_, err = NewFakeSubscription[shop](map[string]any{"size": 13})
	is(t, err, ErrRejected)
}

func TestFakeFlagsAreSwitchedOrGetRules(t *testing.T) {
	fake := NewFakeFlags(map[string]bool{"Old": true, "kept": true})
	fake.Set("old", false)
	equal(t, fake.SetRules("new", map[string]any{
		"enabled":    true,
		"variants":   []map[string]any{{"name": "big", "configuration_value": "XL"}},
		"allocation": map[string]any{"default_when_enabled": "big"},
	}), nil)

	equal(t, [2]bool{fake.Enabled("OLD", User{}), fake.Enabled("kept", User{})}, [2]bool{false, true})
	got, err := fake.Evaluate("new", User{})
	equal(t, err, nil)
	equal(t, got, Evaluation{true, "big", "XL"})
	equal(t, fake.Close(), nil)
}
