package concord

import (
	"bytes"
	"encoding/json"
	"fmt"
	"math/rand/v2"
	"strings"
	"testing"
)

// The scenarios compare the results for random flags and users with those of .NET.

const someFlags = `{
	"on": {"enabled": true},
	"killed": {"enabled": false, "conditions": {"requirement_type": "wrong", "client_filters": [{"name": "Browser"}]}},
	"custom": {"enabled": true, "conditions": {"client_filters": [{"name": "Browser"}]}},
	"cache": {"enabled": true, "size": 1},
	"checkout": {"id": "checkout", "enabled": true,
		"conditions": {"client_filters": [{"name": "Microsoft.Targeting", "parameters": {"Audience": {
			"Users": ["hana"], "Exclusion": {"Users": ["ivo"]}, "DefaultRolloutPercentage": 50,
			"Groups": [{"Name": "staff", "RolloutPercentage": 100}, {"Name": "beta", "RolloutPercentage": 10}]}}}]},
		"variants": [{"name": "small", "configuration_value": 12}, {"name": "big", "configuration_value": 48}],
		"allocation": {"default_when_enabled": "small", "user": [{"variant": "big", "users": ["hana"]}],
			"percentile": [{"variant": "big", "from": 0, "to": 20}]}}}`

const flagsAnswer = `{"id": "1-a", "version": "a", "secrets": [], "settings": ` + someFlags + "}"

func followFlags(t testing.TB, endpoint string, options ...Option) *Flags {
	flags, err := connect(t, endpoint, options...).Flags(ctx, "shop/prod")
	equal(t, err, nil)
	return flags
}

func TestFlagsFollowTheirRules(t *testing.T) {
	flags := followFlags(t, newMember(t, flagsAnswer).url)

	for name, want := range map[string]bool{"ON": true, "killed": false, "cache": false, "unknown": false} {
		got, err := flags.Evaluate(name, User{})
		equal(t, err, nil)
		equal(t, got, Evaluation{Enabled: want})
	}
	got, err := flags.Evaluate("checkout", User{ID: "hana"})
	equal(t, err, nil)
	equal(t, got, Evaluation{true, "big", json.Number("48")})
	equal(t, flags.Enabled("checkout", User{"ivo", []string{"staff"}}), false)

	count := 0
	for i := range 1000 {
		equal(t, flags.Enabled("checkout", User{fmt.Sprint(i), []string{"staff"}}), true)
		if flags.Enabled("checkout", User{ID: fmt.Sprint(i)}) {
			count++
		}
	}
	equal(t, 450 < count && count < 550, true)
}

func TestTimeWindows(t *testing.T) {
	for window, want := range map[string]bool{
		`"Start": "Wed, 01 May 2019 13:59:59 GMT"`:                     true,
		`"Start": "2020-01-01T00:00:00.1234567Z", "End": "2999-01-01"`: true,
		`"Start": "2999-01-01T08:00:00+08:00"`:                         false,
		`"End": "2020-01-01 10:00"`:                                    false,
		``:                                                             false,
	} {
		got, err := compileFilter("a", "TimeWindow", parse(t, "{"+window+"}"))(User{})
		equal(t, err, nil)
		equal(t, got, want)
	}
	for _, window := range []string{`{"Start": "soon"}`, `{"Start": "2020-01-01", "Recurrence": {"Pattern": {}}}`} {
		_, err := compileFilter("a", "TimeWindow", parse(t, window))(User{})
		equal(t, err != nil, true)
	}
}

func TestAFlagThatCannotBeEvaluatedIsOffWithOneWarning(t *testing.T) {
	var log bytes.Buffer
	flags := followFlags(t, newMember(t, flagsAnswer).url, logTo(&log))

	_, err := flags.Evaluate("custom", User{})
	is(t, err, ErrInvalidFlag)
	for range 2 {
		equal(t, flags.Enabled("custom", User{}), false)
	}
	equal(t, strings.Count(log.String(), "Browser"), 1)
}

func TestFlagsAreOffUntilTheyArePublishedAndOutlastAnOutage(t *testing.T) {
	dir := WithCacheDir(t.TempDir())
	equal(t, followFlags(t, outage(t), dir).Enabled("on", User{}), false)
	m := newMember(t, `{"code": "unknown_configuration", "remedy": ""}`)
	flags := followFlags(t, m.url, dir)
	equal(t, flags.Enabled("on", User{}), false)

	m.answers <- flagsAnswer

	contains(t, m.await("applied"), "name=flags&")
	equal(t, flags.Enabled("on", User{}), true)
	equal(t, followFlags(t, outage(t), dir).Enabled("on", User{}), true)
	_, err := connect(t, newMember(t, `{"code": "invalid_token", "remedy": ""}`).url, dir).Flags(ctx, "shop/prod")
	equal(t, hasCode(err, "invalid_token"), true)
}

// damage replaces some parts of decoded JSON with random values.
func damage(random *rand.Rand, value any) any {
	if random.IntN(12) == 0 {
		return []any{nil, "", "NaN", json.Number("-1"), true, []any{nil}, randomGroup(random, 1)}[random.IntN(7)]
	}
	switch value := value.(type) {
	case map[string]any:
		for _, child := range newNode("", value, nil).children { // in a fixed order
			value[child.name] = damage(random, value[child.name])
		}
	case []any:
		for i := range value {
			value[i] = damage(random, value[i])
		}
	}
	return value
}

func TestADamagedFlagIsNeverOnWithAnErrorOrAgainstItsSwitch(t *testing.T) {
	random, rules := rand.New(rand.NewPCG(7, 7)), parse(t, someFlags).get("checkout")
	for i := range 1000 {
		damaged := newNode("", damage(random, rules.plain()), nil)
		got, err := compileFlag("checkout", damaged).evaluate(User{fmt.Sprint(i), []string{"beta"}})
		if got.Enabled && (err != nil || damaged.get("enabled").text != "true") {
			t.Fatal(damaged.plain(), err)
		}
	}
}

func BenchmarkFlags(b *testing.B) {
	flags := followFlags(b, newMember(b, flagsAnswer).url)
	users := make([]User, 1024)
	for i := range users {
		users[i] = User{fmt.Sprint("user-", i), []string{"beta"}}
	}
	for _, name := range []string{"on", "checkout"} {
		b.Run(name, func(b *testing.B) {
			b.ReportAllocs()
			for i := range b.N {
				flags.Enabled(name, users[i%len(users)])
			}
		})
	}
}
