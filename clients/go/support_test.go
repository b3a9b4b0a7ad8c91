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
	"path"
	"reflect"
	"runtime"
	"strings"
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
	return fmt.Sprintf(`{"id": "%d-v%[1]d", "version": "v%[1]d", "release": %[1]d, "secrets": [], `+
		`"settings": {"size": %[1]d}}`, size)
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
		if last := path.Base(r.URL.Path); r.Method == http.MethodDelete || last == "goodbye" || last == "state" {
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

// await skips requests until one has the text, and returns that.
func (m *member) await(text string) string {
	for {
		if request := <-m.requests; strings.Contains(request, text) {
			return request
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

func equal[T any](t testing.TB, got, want T) {
	t.Helper()
	if !reflect.DeepEqual(got, want) {
		t.Fatalf("got %+v, want %+v", got, want)
	}
}

func TestMain(m *testing.M) {
	os.Setenv("CONCORD_CACHE_DIR", "off") // No test may write into the real home directory.
	slog.SetDefault(slog.New(slog.NewTextHandler(io.Discard, nil)))
	os.Exit(m.Run())
}

// outage returns the endpoint of a load balancer whose members are down.
func outage(t testing.TB) string {
	return serve(t, func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(http.StatusServiceUnavailable) })
}

// logTo is for a buffer that the test reads only when nothing logs.
func logTo(log *bytes.Buffer) Option { return WithLogger(slog.New(slog.NewTextHandler(log, nil))) }

func parse(t testing.TB, text string) *node {
	t.Helper()
	var s snapshot
	if err := decode([]byte(text), &s.Settings); err != nil {
		t.Fatal(text, err)
	}
	return s.tree()
}

func bound[T any](t testing.TB, text string) (T, error) {
	t.Helper()
	equal(t, checkBindable[T](), nil)
	value, _, err := build[T](parse(t, text))
	return value, err
}

func contains(t testing.TB, text, part string) {
	t.Helper()
	if !strings.Contains(text, part) {
		t.Fatalf("%q is not in %q", part, text)
	}
}

func eventually(t testing.TB, holds func() bool) {
	t.Helper()
	for start := time.Now(); !holds(); time.Sleep(time.Millisecond) {
		if time.Since(start) > 25*time.Second {
			t.Fatal("the condition never holds")
		}
	}
}

func hasGoroutine(text string) bool {
	stacks := make([]byte, 1<<20)
	return bytes.Contains(stacks[:runtime.Stack(stacks, true)], []byte(text))
}
