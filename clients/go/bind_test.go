package concord

import (
	"encoding/json"
	"errors"
	"fmt"
	"math/rand/v2"
	"net/netip"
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

func TestBindMatchesKeysInAnyCaseAndKeepsDefaults(t *testing.T) {
	got, err := bound[*everything](t, `{
		"REGION": "eu", "size": 18446744073709551615, "rate": " 0.5", "on": "True",
		"Display-Name": 1.50, "address": "::1", "ports": ["80", 443.0], "limits": {"A": null}, "skipped": "x",
		"extra": {"a": [1]}, "unknown": 1}`)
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
			_, err := bound[everything](t, fmt.Sprintf(`{%q: %s}`, key, value))
			if text := fmt.Sprint(err); !strings.HasPrefix(text, key+": must ") || strings.Contains(text, "hunter2") {
				t.Errorf("%s = %s: %v", key, value, err)
			}
		}
	}
	_, err := bound[everything](t, `{"ports": [1, "x"]}`)
	equal(t, fmt.Sprint(err), "ports:1: must be an integer that fits into int")
}

func TestBindFindsRequiredKeysOfAnAbsentGroup(t *testing.T) {
	_, err := bound[struct {
		DB struct {
			Host string `concord:"host,required"`
		}
	}](t, `{}`)
	equal(t, fmt.Sprint(err), "DB:host: is required")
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
			got, err := bound[everything](t, text)
			equal(t, err, nil)
			equal(t, got, want)
		}
	}
}

func randomGroup(random *rand.Rand, depth int) map[string]any {
	names := []string{"count", "size", "rate", "on", "wait", "address", "ports", "limits", "extra", "", "é😀\"<"}
	names = append(names, "ports.0", "Limits:a", "co_unt", "0", ".", "limits.")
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
		if _, _, err := build[everything](newNode("", settings, nil)); err != nil && !errors.As(err, &mismatch) {
			t.Fatal(settings, err)
		}
		copied, _, err := build[map[string]any](newNode("", settings, nil))
		equal(t, err, nil)
		equal(t, copied, settings)
	}
}

func TestAFieldWithTheTagConcordIsBoundAlthoughJSONSkipsIt(t *testing.T) {
	type login struct {
		Password string `concord:",required" json:"-"`
		Session  string `json:"-"`
	}

	got, err := bound[login](t, `{"password": "a", "session": "b"}`)

	equal(t, err, nil)
	equal(t, got, login{Password: "a"})
}
