package concord

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"reflect"
	"strings"
	"testing"
	"time"
)

type common struct{ Region string }

type everything struct {
	common
	Count   int8
	Size    uint64
	Rate    float64
	On      bool
	Name    string `json:"display-name"`
	Wait    time.Duration
	Address netip.Addr
	Ports   []int
	Limits  map[string]*int
	Extra   any
	Skipped string `concord:"-"`
}

func (e *everything) SetDefaults() { e.Count = 7 }

func parse(t testing.TB, text string) (settings map[string]any) {
	t.Helper()
	if err := decode([]byte(text), &settings); err != nil {
		t.Fatal(text, err)
	}
	return settings
}

func equal[T any](t testing.TB, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func TestBindMatchesKeysInAnyCaseAndKeepsDefaults(t *testing.T) {
	got, err := build[*everything](parse(t, `{
		"REGION": "eu", "size": 18446744073709551615, "rate": " 0.5", "on": "True",
		"Display-Name": 1.50, "address": "::1", "ports": ["80", 443.0], "limits": {"A": null}, "skipped": "x",
		"extra": {"a": [1]}, "unknown": 1}`), nil)
	equal(t, err, nil)
	equal(t, *got, everything{
		common: common{"eu"}, Count: 7, Size: 1<<64 - 1, Rate: 0.5, On: true, Name: "1.50",
		Address: netip.IPv6Loopback(), Ports: []int{80, 443}, Limits: map[string]*int{"A": nil},
		Extra: map[string]any{"a": []any{json.Number("1")}},
	})
}

func TestBindRejectsWrongValuesByKeyWithoutQuotingThem(t *testing.T) {
	wrong := map[string][]string{
		"count":        {`"hunter2"`, `128`, `2.5`, `true`, `null`, `""`, `[]`, `{}`},
		"size":         {`-1`},
		"rate":         {`"NaN"`, `1e999`, `"hunter2"`},
		"on":           {`1`, `"yes"`, `[]`},
		"display-name": {`{}`, `null`},
		"wait":         {`30`, `"P"`, `"PT"`, `"24:00:00"`, `"P999999D"`, `"hunter2"`},
		"address":      {`"hunter2"`, `{}`},
		"ports":        {`"80"`, `{}`},
		"limits":       {`[]`, `1`},
	}
	for key, values := range wrong {
		for _, value := range values {
			_, err := build[everything](parse(t, fmt.Sprintf(`{%q: %s}`, key, value)), nil)
			if text := fmt.Sprint(err); !strings.HasPrefix(text, key+": must ") || strings.Contains(text, "hunter2") {
				t.Errorf("%s = %s: %v", key, value, err)
			}
		}
	}
	_, err := build[everything](parse(t, `{"ports": [1, "x"]}`), nil)
	equal(t, fmt.Sprint(err), "ports:1: must be an integer that fits into int")
}

func TestBindFindsRequiredKeysOfAnAbsentGroup(t *testing.T) {
	_, err := build[struct {
		DB struct {
			Host string `concord:"host,required"`
		}
	}](nil, nil)
	equal(t, fmt.Sprint(err), "DB:host: is required")
}

func TestDurationsOfGoDotnetAndJava(t *testing.T) {
	texts := []string{"26h3m4.5s", "1.02:03:04.5", "P1DT2H3M4.5S", "pt1563m4.5s", "1d2h3m4.5s", "0.5d843m4.5s"}
	for _, text := range texts {
		got, err := parseDuration(text)
		equal(t, err, nil)
		equal(t, got, 26*time.Hour+3*time.Minute+4500*time.Millisecond)
	}
}

func TestBindGivesTheSameForTypedValuesAndTheirStrings(t *testing.T) {
	random := rand.New(rand.NewPCG(1, 1))
	for range 500 {
		want := everything{
			Count: int8(random.Int()), Size: random.Uint64(), Rate: random.NormFloat64() * 1e20,
			On: random.IntN(2) == 0, Wait: time.Duration(random.Int64()),
		}
		for _, format := range []string{
			`{"count": %v, "size": %v, "rate": %v, "on": %v, "wait": "%v"}`,
			`{"COUNT": "%v", "SIZE": "%v", "RATE": "%v", "ON": "%v", "WAIT": "%v"}`,
		} {
			text := fmt.Sprintf(format, want.Count, want.Size, want.Rate, want.On, want.Wait)
			got, err := build[everything](parse(t, text), nil)
			equal(t, err, nil)
			equal(t, got, want)
		}
	}
}

func randomGroup(random *rand.Rand, depth int) map[string]any {
	names := []string{"count", "size", "rate", "on", "wait", "address", "ports", "limits", "extra", "", "é😀\"<"}
	group := map[string]any{}
	for range random.IntN(4) {
		values := []any{nil, true, "", "1s", "\n\x00", json.Number("1.50"), json.Number(fmt.Sprint(random.Uint64()))}
		if depth > 0 {
			values = append(values, randomGroup(random, depth-1), []any{randomGroup(random, depth-1), "a"}, []any{})
		}
		group[names[random.IntN(len(names))]] = values[random.IntN(len(values))]
	}
	return group
}

func TestBindOfAnySettingsSucceedsOrNamesAKey(t *testing.T) {
	random := rand.New(rand.NewPCG(2, 2))
	for range 2000 {
		settings := randomGroup(random, 2)
		var mismatch *bindError
		if _, err := build[everything](settings, nil); err != nil && !errors.As(err, &mismatch) {
			t.Fatal(settings, err)
		}
		copied, err := build[map[string]any](settings, nil)
		equal(t, err, nil)
		equal(t, copied, settings)
	}
}

func TestChangedKeys(t *testing.T) {
	before := parse(t, `{"same": 1, "type": 1, "gone": null, "db": {"hosts": ["a"]}}`)
	after := parse(t, `{"same": 1, "type": "1", "new": null, "db": {"hosts": ["a", "b"]}}`)
	equal(t, changedKeys(before, after), []string{"db:hosts:1", "gone", "new", "type"})
}
