package concord

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"
)

// The scenarios in clients/scenarios test the protocol with real servers. These tests cover what is special to Go.

var ctx = context.Background()

type shop struct{ Size int }

func (s shop) Validate() error {
	if s.Size == 13 {
		return errUnlucky
	}
	return nil
}

var errUnlucky = errors.New("cannot use hunter2")

func release(size int) string {
	return fmt.Sprintf(`{"id": "%d-v%[1]d", "version": "v%[1]d", "release": %[1]d, "settings": {"size": %[1]d}}`, size)
}

// member records requests, and holds each until the test has given it an answer.
type member struct {
	url               string
	requests, answers chan string
}

func newMember(t testing.TB, answers ...string) *member {
	m := &member{requests: make(chan string, 100), answers: make(chan string, 100)}
	for _, answer := range answers {
		m.answers <- answer
	}
	m.url = serve(t, func(w http.ResponseWriter, r *http.Request) {
		body, _ := io.ReadAll(r.Body)
		m.requests <- fmt.Sprint(r.Method, " ", r.URL, " ", string(body))
		if r.Method == http.MethodDelete || strings.HasSuffix(r.URL.Path, "/goodbye") {
			return
		}
		select {
		case answer := <-m.answers:
			if strings.Contains(answer, "remedy") {
				w.WriteHeader(http.StatusBadRequest)
			}
			fmt.Fprint(w, answer)
		case <-r.Context().Done():
		}
	})
	return m
}

// await skips requests until one has the text.
func (m *member) await(text string) {
	for request := range m.requests {
		if strings.Contains(request, text) {
			return
		}
	}
}

func serve(t testing.TB, handler http.HandlerFunc) string {
	server := httptest.NewServer(handler)
	t.Cleanup(server.Close)
	return server.URL
}

func connect(t testing.TB, endpoint string, options ...Option) *Client {
	client, err := NewClient(append([]Option{WithEndpoints(endpoint), WithToken("test")}, options...)...)
	equal(t, err, nil)
	t.Cleanup(func() { equal(t, client.Close(), nil) })
	return client
}

func is(t *testing.T, err error, targets ...error) {
	t.Helper()
	for _, target := range targets {
		if !errors.Is(err, target) {
			t.Fatalf("%v is not %v", err, target)
		}
	}
}

func TestRejectionsKeepTheValueAndStayOutOfTheLog(t *testing.T) {
	var log bytes.Buffer
	m := newMember(t, release(1), release(13), release(2), release(3))
	client := connect(t, m.url, WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
	settings, err := Subscribe[shop](ctx, client, "shop/prod", OnChange(func(s shop) error {
		if s.Size == 2 {
			panic("hunter2")
		}
		return nil
	}))
	equal(t, err, nil)

	m.await(`"release":1},"rejected":{"version":"v13","release":13,"reason":"cannot use hunter2"}`)
	m.await(`"release":1},"rejected":{"version":"v2","release":2,"reason":"panic: hunter2"}`)
	m.await(`{"applied":{"version":"v3","release":3},"changed":["size"]}`)
	equal(t, settings.Close(), nil)
	equal(t, settings.Value(), shop{3})
	equal(t, settings.Release(), 3)
	equal(t, strings.Count(log.String(), "was rejected"), 2)
	equal(t, strings.Contains(log.String(), "hunter2"), false)
}

func TestAQuestionIsAnsweredOnceAndChangesNothing(t *testing.T) {
	const unchanged = `{"id": "1-v1", "version": "v1", "release": 1`
	ask := func(id string, size int) string {
		return fmt.Sprintf(`%s, "question": {"id": %q, "settings": {"size": %d}}}`, unchanged, id, size)
	}
	var log bytes.Buffer
	m := newMember(t, release(1), ask("a", 13), ask("b", 2), unchanged+"}")
	client := connect(t, m.url, WithLogger(slog.New(slog.NewTextHandler(&log, nil))))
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
		equal(t, body, `{"applied":{"version":"v1","release":1}`+answer+"}")
	}
	equal(t, settings.Close(), nil)
	equal(t, settings.Value(), shop{1})
	equal(t, log.String(), "")
}

func TestTheValidatorNamesTheProgramAndTheType(t *testing.T) {
	equal(t, programChecksum() != 0, true)
	equal(t, validatorOf[shop]() != validatorOf[map[string]int](), true)
	equal(t, validatorOf[any]()+validatorOf[map[string]any](), "")
}

func TestTheSameSettingsAreAlwaysRejectedForTheSameReason(t *testing.T) {
	q := &question{snapshot: snapshot{Settings: map[string]any{"d": "x", "c": "x", "b": "x", "a": "x"}}}
	for range 20 {
		equal(t, replyTo[map[string]bool](q).Reason, "a: must be true or false")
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
	m.await("from=9-v&") // The subscription outlives the context.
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

func TestARegistrationThatHasExpiredIsMadeAgain(t *testing.T) {
	m := newMember(t, `{"generation": 1, "ttlSeconds": 1}`, `{"code": "expired", "remedy": ""}`)
	registration, err := connect(t, m.url, WithHost("a")).Register(ctx, "stock", Instance{URL: "https://a"})
	equal(t, err, nil)
	m.await("POST /v1/services/stock/instances/a-443/renew?generation=1")
	m.await("PUT ")
	m.answers <- `{"generation": 2, "ttlSeconds": 1}`
	m.await("renew?generation=2")
	equal(t, registration.Close(), nil)
	m.await("DELETE /v1/services/stock/instances/a-443?generation=2")
}

func TestNoGoroutineOutlivesClose(t *testing.T) {
	m := newMember(t, `{"generation": 1, "ttlSeconds": 900}`, `{"instances": []}`)
	client := connect(t, m.url)
	_, err := client.Register(ctx, "stock", Instance{URL: "http://a"})
	equal(t, err, nil)
	_, err = client.Discover(ctx, "stock", Filter{})
	equal(t, err, nil)
	subscriber := newMember(t, release(1))
	other := connect(t, subscriber.url)
	_, err = Subscribe[shop](ctx, other, "shop/prod")
	equal(t, err, nil)
	m.await("wait=10")
	subscriber.await("wait=10")
	has := func(function string) bool {
		stacks := make([]byte, 1<<20)
		return bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte(function))
	}
	equal(t, has("concord.repeat(") && has("persistConn"), true)

	equal(t, errors.Join(client.Close(), other.Close()), nil)

	equal(t, has("concord.repeat("), false)
	m.await("DELETE ")
	subscriber.await("/goodbye")
	// The goroutines of net/http end when they see the closed connection, or else when it has been idle for 30 s.
	for start := time.Now(); has("persistConn") || has("created by concord.(*Client)"); runtime.Gosched() {
		equal(t, time.Since(start) < 25*time.Second, true)
	}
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
	equal(t, client.Close(), nil)
	equal(t, settings.Value(), shop{2}) // The second Close has waited for the goroutine.
}

func TestTwoCallbacksMayCloseTheClientAtOnce(t *testing.T) {
	m := newMember(t, `{"generation": 1, "ttlSeconds": 900}`)
	client := connect(t, m.url)
	_, err := client.Register(ctx, "stock", Instance{URL: "http://a"})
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

func TestCloseGivesUpOnACallbackThatWaitsForItsCaller(t *testing.T) {
	client := connect(t, newMember(t, release(1), release(2)).url)
	client.callbackLimit = time.Millisecond
	turn := make(chan struct{})
	settings, err := Subscribe[shop](ctx, client, "shop/prod", OnChange(func(shop) error {
		turn <- struct{}{}
		<-turn
		return nil
	}))
	equal(t, err, nil)
	<-turn

	err = settings.Close()

	close(turn)
	<-settings.worker.done
	equal(t, fmt.Sprint(err), "concord: closed, but a callback is still running")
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
	const answer = `{"id": "1-v", "version": "v",
		"settings": {"TEXT": true, "plain": true, "on": true, "group": {"list": [false]}, "any": false},
		"spellings": {"TEXT": "True", "on": "True", "group:list:0": "FALSE", "any": "False"}}`
	client := connect(t, newMember(t, answer, answer).url)
	file := WithCacheFile(filepath.Join(t.TempDir(), "shop.json"))

	got, err := Get[settings](ctx, client, "shop/prod")
	equal(t, err, nil)
	equal(t, got, want)

	broken := serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
	for _, from := range []*Client{client, connect(t, broken)} {
		subscription, err := Subscribe[settings](ctx, from, "shop/prod", file)
		equal(t, err, nil)
		equal(t, subscription.Value(), want)
	}
}
