package concord

import (
	"fmt"
	"strings"
	"testing"
)

func TestChangedKeys(t *testing.T) {
	before := parse(t, `{"same": 1, "type": 1, "gone": null, "db": {"hosts": ["a"]}}`)
	after := parse(t, `{"same": 1, "type": "1", "new": null, "db": {"hosts": ["a", "b"]}}`)
	equal(t, changedKeys(before, after), []string{"db:hosts:1", "gone", "new", "type"})
}

func TestUsageHasTheKeysInTheSpellingOfTheServer(t *testing.T) {
	type settings struct {
		MaxSize      int
		Pool, Absent shelf
		Hosts, Empty []string
		Extra        any
	}
	_, usage, err := build[settings](parse(t,
		`{"max_size": 1, "POOL.slots": 2, "hosts": ["a"], "empty": [], "extra": {"a": 1}, "colour": "red"}`))
	equal(t, err, nil)
	equal(t, usage.trimmed(), &keyUsage{
		Live:    []string{"POOL.slots", "empty", "extra:a", "hosts:0", "max_size"},
		Missing: []string{"Absent:Slots", "Absent:Width", "POOL:Width"},
	})
}

func TestUsageThatIsTooLongIsPartial(t *testing.T) {
	usage := keyUsage{Missing: []string{"a"}}
	for i := range 10000 {
		usage.Live = append(usage.Live, fmt.Sprintf("key-%05d", i))
	}
	got := usage.trimmed()
	equal(t, [2]int{len(got.Live), len(got.Missing)}, [2]int{keyBytesMax / 10, 0})
	equal(t, got.Partial, true)
}

func TestAnUntypedSubscriptionReportsNoUsage(t *testing.T) {
	m := newMember(t, release(1))
	_, err := Subscribe[map[string]any](ctx, connect(t, m.url), "shop/prod")
	equal(t, err, nil)
	request := m.await("applied")
	equal(t, strings.Contains(request, "usage") || strings.Contains(request, "validator"), false)
}
