package concord

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

func TestRejectionsKeepTheValueAndStayOutOfTheLog(t *testing.T) {
	var log bytes.Buffer
	m := newMember(t, release(1), release(13), release(2), release(3))
	client := connect(t, m.url, logTo(&log))
	settings, err := Subscribe[shop](ctx, client, "shop/prod", OnChange(func(s shop) error {
		if s.Size == 2 {
			panic("hunter2")
		}
		return nil
	}))
	equal(t, err, nil)

	m.await(`"release":1},"rejected":{"version":"v13","release":13,"reason":"cannot use hunter2"}`)
	m.await(`"release":1},"rejected":{"version":"v2","release":2,"reason":"panic: hunter2"}`)
	m.await(`{"applied":{"version":"v3","release":3},"changed":["size"],"usage":{"live":["size"]}}`)
	equal(t, settings.Close(), nil)
	equal(t, settings.Value(), shop{3})
	equal(t, settings.Release(), 3)
	equal(t, strings.Count(log.String(), "was rejected"), 2)
	equal(t, strings.Contains(log.String(), "hunter2"), false)
}

func TestAQuestionIsAnsweredOnceAndChangesNothing(t *testing.T) {
	const unchanged = `{"id": "1-v1", "version": "v1", "release": 1`
	ask := func(id string, size int) string {
		return fmt.Sprintf(`%s, "question": {"id": %q, "settings": {"SIZE": %d}}}`, unchanged, id, size)
	}
	var log bytes.Buffer
	m := newMember(t, release(1), ask("a", 13), ask("b", 2), unchanged+"}")
	client := connect(t, m.url, logTo(&log))
	settings, err := Subscribe[shop](ctx, client, "shop/prod", OnChange(func(shop) error { panic("called") }))
	equal(t, err, nil)

	m.await("validator=" + validatorOf[shop]() + "&")
	<-m.requests
	for _, answer := range []string{
		`,"answer":{"id":"a","accepted":false,"reason":"cannot use hunter2"}`,
		`,"answer":{"id":"b","accepted":true}`,
		"",
	} {
		_, body, _ := strings.Cut(<-m.requests, "wait=10")
		_, body, _ = strings.Cut(body, " ")
		equal(t, body, `{"applied":{"version":"v1","release":1},"usage":{"live":["size"]}`+answer+"}")
	}
	equal(t, settings.Close(), nil)
	equal(t, settings.Value(), shop{1})
	equal(t, log.String(), "")
}

func TestTheValidatorNamesTheProgramAndTheType(t *testing.T) {
	equal(t, programChecksum() != 0, true)
	equal(t, validatorOf[shop]() != validatorOf[map[string]int](), true)
	equal(t, isUntyped[any]() && isUntyped[map[string]any]() && !isUntyped[shop](), true)
}

func TestTheSameSettingsAreAlwaysRejectedForTheSameReason(t *testing.T) {
	for range 20 {
		_, err := bound[map[string]bool](t, `{"d": "x", "c": "x", "b": "x", "a": "x"}`)
		equal(t, fmt.Sprint(err), "a: must be true or false")
		_, err = bound[map[string]shop](t, `{"c": {"size": 13}, "b": {"size": 13}, "a": {"size": 13}}`)
		equal(t, fmt.Sprint(err), "a: cannot use hunter2")
	}
}

func TestErrorsCanBeTold(t *testing.T) {
	client := connect(t, newMember(t, release(13), `{"code": "no", "remedy": ""}`, `{}`, `<html>`).url)

	_, err := Get[shop](ctx, client, "shop/prod")
	is(t, err, ErrRejected, errUnlucky)
	equal(t, strings.Contains(err.Error(), "hunter2"), false)

	_, err = Get[shop](ctx, client, "shop/prod")
	equal(t, hasCode(err, "no") && !errors.Is(err, ErrUnavailable), true)

	_, err = Get[shop](ctx, client, "shop/prod")
	is(t, err, ErrUnavailable)

	cancelled, cancel := context.WithCancel(ctx)
	cancel()
	_, err = Get[shop](cancelled, client, "shop/prod")
	equal(t, err, context.Canceled)

	_, err = Subscribe[shop](ctx, client, "shop/prod", OnChange(func(*shop) error { return nil }))
	equal(t, fmt.Sprint(err), "concord: OnChange needs a func(concord.shop) error, not a func(*concord.shop) error")

	equal(t, client.Close(), nil)
	_, err = Get[shop](ctx, client, "shop/prod")
	is(t, err, ErrClosed)
}

func TestADeadlineAtAFrozenMemberStartsFromTheFile(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.json")
	file := `{"format": 1, "view": "shop/prod/@", "version": "v", "release": 2, "revision": 9, "settings": {"size": 4}}`
	equal(t, os.WriteFile(path, []byte(file), 0o600), nil)
	m := newMember(t)
	short, cancel := context.WithTimeout(ctx, 20*time.Millisecond)
	defer cancel()

	settings, err := Subscribe[shop](short, connect(t, m.url), "shop/prod", WithCacheFile(path))

	equal(t, err, nil)
	equal(t, settings.Value(), shop{4})
	m.await("wait=10") // The subscription outlives the context.
}

func TestEndpoints(t *testing.T) {
	for text, want := range map[string]string{
		"a": "https://a:2379", "http://[::1]/": "http://[::1]:2379", "https://a:443/b/": "https://a:443/b",
		"": "", "ftp://a": "", "a:b": "", "http://user:secret@a": "",
	} {
		got, err := parseEndpoint(text, true)
		equal(t, got, want)
		equal(t, err != nil, want == "")
	}
}

func TestCloseEndsAllGoroutines(t *testing.T) {
	m := newMember(t, granted, `{"instances": []}`)
	client := connect(t, m.url)
	_, err := client.Register(ctx, "stock", Instance{URL: "http://a"}, noDrain,
		WithHealthCheck(func(context.Context) error { return nil }))
	equal(t, err, nil)
	_, err = client.Discover(ctx, "stock", Filter{})
	equal(t, err, nil)
	subscriber := newMember(t, release(1))
	other := connect(t, subscriber.url)
	_, err = Subscribe[shop](ctx, other, "shop/prod")
	equal(t, err, nil)
	m.await("wait=10")
	subscriber.await("wait=10")
	equal(t, hasGoroutine("created by concord.(*Client)") && hasGoroutine("persistConn"), true)

	equal(t, errors.Join(client.Close(), other.Close()), nil)

	m.await("DELETE ")
	subscriber.await("/goodbye")
	// The goroutines of net/http end when they see the closed connection, or else when it has been idle for 30 s.
	eventually(t, func() bool { return !hasGoroutine("persistConn") && !hasGoroutine("created by concord.(*Client)") })
}

func TestACallbackMayCloseItsSubscription(t *testing.T) {
	m := newMember(t, release(1))
	client := connect(t, m.url)
	own, closed := make(chan io.Closer, 1), make(chan error)
	settings, err := Subscribe[shop](ctx, client, "shop/prod", OnChange(func(shop) error {
		closed <- (<-own).Close()
		return nil
	}))
	equal(t, err, nil)
	own <- settings

	m.answers <- release(2)

	equal(t, <-closed, nil)
	m.await("/goodbye")
}

func TestTwoCallbacksMayCloseTheClientAtOnce(t *testing.T) {
	m := newMember(t, granted)
	client := connect(t, m.url)
	_, err := client.Register(ctx, "stock", Instance{URL: "http://a"}, noDrain)
	equal(t, err, nil)
	var entered sync.WaitGroup
	entered.Add(2)
	closed := make(chan error)
	for range 2 {
		m.answers <- release(1)
		m.answers <- release(2)
		running := make(chan struct{})
		_, err = Subscribe[shop](ctx, client, "shop/prod", OnChange(func(shop) error {
			close(running)
			entered.Done()
			entered.Wait()
			closed <- client.Close()
			return nil
		}))
		equal(t, err, nil)
		<-running
	}

	equal(t, errors.Join(<-closed, <-closed), nil)
	m.await("DELETE ")
}

func TestATokenSourceThatHangsStallsNeitherPollsNorClose(t *testing.T) {
	m := newMember(t, release(1))
	var calls atomic.Int64
	hanging := make(chan struct{}, 100)
	client := connect(t, m.url, WithTokenSource(func(ctx context.Context) (string, error) {
		if _, ok := ctx.Deadline(); !ok {
			return "", errors.New("no deadline")
		}
		if calls.Add(1) == 1 {
			return "test", nil
		}
		hanging <- struct{}{}
		<-ctx.Done()
		return "", ctx.Err()
	}), WithTimeout(time.Second))
	settings, err := Subscribe[shop](ctx, client, "shop/prod")
	equal(t, err, nil)

	<-hanging
	<-hanging

	equal(t, settings.Close(), nil)
}

func subscribed(t testing.TB) *Subscription[shop] {
	settings, err := Subscribe[shop](ctx, connect(t, newMember(t, release(1)).url), "shop/prod")
	equal(t, err, nil)
	return settings
}

func TestValueAllocatesNothing(t *testing.T) {
	settings := subscribed(t)
	equal(t, settings.Close(), nil)
	equal(t, testing.AllocsPerRun(1000, func() { runtime.KeepAlive(settings.Value().Size) }), 0)
}

func BenchmarkValue(b *testing.B) {
	settings := subscribed(b)
	b.ReportAllocs()
	b.ResetTimer()
	b.RunParallel(func(loop *testing.PB) {
		for loop.Next() {
			if settings.Value().Size != 1 {
				b.Error("wrong value")
			}
		}
	})
}

func TestAStringKeepsTheSpellingOfABoolean(t *testing.T) {
	type settings struct {
		Text, Plain string
		On          bool
		Group       struct{ List []string }
		Any         any
	}
	want := settings{Text: "True", Plain: "true", On: true, Any: false}
	want.Group.List = []string{"FALSE"}
	const answer = `{"id": "1-v", "version": "v", "secrets": [],
		"settings": {"TEXT": true, "plain": true, "on": true, "group": {"list": [false]}, "any": false},
		"spellings": {"TEXT": "True", "on": "True", "group:list:0": "FALSE", "any": "False"}}`
	client := connect(t, newMember(t, answer, answer).url)
	file := WithCacheFile(filepath.Join(t.TempDir(), "shop.json"))

	got, err := Get[settings](ctx, client, "shop/prod")
	equal(t, err, nil)
	equal(t, got, want)

	for _, from := range []*Client{client, connect(t, outage(t))} {
		subscription, err := Subscribe[settings](ctx, from, "shop/prod", file)
		equal(t, err, nil)
		equal(t, subscription.Value(), want)
	}
}

func TestCloseDoesNotWaitForACallbackAndNothingIsSavedAfterIt(t *testing.T) {
	path := filepath.Join(t.TempDir(), "shop.json")
	client := connect(t, newMember(t, release(1), release(2)).url)
	turn := make(chan struct{})
	settings, err := Subscribe[shop](ctx, client, "shop/prod", WithCacheFile(path), OnChange(func(shop) error {
		turn <- struct{}{}
		<-turn
		return nil
	}))
	equal(t, err, nil)
	<-turn

	equal(t, settings.Close(), nil)

	close(turn)
	eventually(t, func() bool { return !hasGoroutine("(*worker).repeat") })
	saved, err := os.ReadFile(path)
	equal(t, err, nil)
	contains(t, string(saved), `"size":1`)
}

func TestWarningsGoToADefaultLoggerThatIsSetLater(t *testing.T) {
	m := newMember(t, release(1))
	settings, err := Subscribe[shop](ctx, connect(t, m.url), "shop/prod")
	equal(t, err, nil)
	var log bytes.Buffer
	defer slog.SetDefault(slog.Default())
	slog.SetDefault(slog.New(slog.NewTextHandler(&log, nil)))

	m.answers <- release(13)

	m.await("rejected")
	equal(t, settings.Close(), nil)
	contains(t, log.String(), "level=WARN")
}

func TestTheProxyVariablesAreHonoured(t *testing.T) {
	// net/http reads the variables once for each process, so the client runs in a new one.
	if endpoint := os.Getenv("TEST_ENDPOINT"); endpoint != "" {
		got, err := Get[shop](ctx, connect(t, endpoint), "shop/prod")
		equal(t, err, nil)
		equal(t, got, shop{5})
		return
	}
	proxy := newMember(t, release(5))
	endpoint := strings.Replace(outage(t), "127.0.0.1", "0.0.0.0", 1) // Go exempts loopback addresses from proxies.
	child := exec.Command(os.Args[0], "-test.run=^"+t.Name()+"$")
	child.Env = []string{"TEST_ENDPOINT=" + endpoint, "HTTP_PROXY=" + proxy.url, "GORACE=atexit_sleep_ms=0"}

	if output, err := child.CombinedOutput(); err != nil {
		t.Fatal(err, string(output))
	}
	proxy.await("POST " + endpoint + "/v1/apps/shop/prod/")
}
