package concord

import (
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
)

type roundTripFunc func(*http.Request) (*http.Response, error)

func (f roundTripFunc) RoundTrip(request *http.Request) (*http.Response, error) { return f(request) }

// "down" refuses connections, and "broken" fails after it has got the request. For "signed", a middleware reads the
// body before the connection is refused.
var failures = map[string]string{"down": "dial", "broken": "read", "signed": "dial"}

// balanced has an instance for each host.
func balanced(weights map[string]int) (client *http.Client, calls map[string]int) {
	var instances []Instance
	for host, weight := range weights {
		endpoints := []Endpoint{{"", "grpc", host, 82}, {"", "http", host, 81}}
		instances = append(instances, Instance{Weight: weight, Endpoints: endpoints})
	}
	discovery, calls := &Discovery{service: "stock"}, map[string]int{}
	discovery.store(instances)
	next := roundTripFunc(func(request *http.Request) (*http.Response, error) {
		defer request.Body.Close()
		var body []byte
		if request.URL.Hostname() != "down" {
			body, _ = io.ReadAll(request.Body)
		}
		calls[fmt.Sprint(request.URL, " ", string(body))]++
		if op := failures[request.URL.Hostname()]; op != "" {
			return nil, &net.OpError{Op: op, Err: io.EOF}
		}
		return &http.Response{StatusCode: http.StatusOK, Body: http.NoBody}, nil
	})
	return &http.Client{Transport: discovery.RoundTripper(next)}, calls
}

func post(client *http.Client, url string) error {
	response, err := client.Post(url, "text/plain", strings.NewReader("body"))
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func TestCallsFollowWeightsAndPassInstancesThatAreDown(t *testing.T) {
	client, calls := balanced(map[string]int{"a": 100, "b": 300, "drained": 0, "down": 400})
	for range 4000 {
		equal(t, post(client, "http://stock/x"), nil)
	}
	a, b := calls["http://a:81/x body"], calls["http://b:81/x body"]
	if a+b != 4000 || a < 750 || a > 1250 { // Nine standard deviations.
		t.Fatal(calls)
	}
}

func TestARequestThatMayHaveArrivedIsNotRepeated(t *testing.T) {
	client, calls := balanced(map[string]int{"broken": 1, "a": 1})
	for range 100 {
		if err := post(client, "http://stock/x"); err != nil {
			is(t, err, io.EOF)
		}
	}
	equal(t, calls["http://broken:81/x body"]+calls["http://a:81/x body"], 100)
}

func TestOtherHostsPassAndHTTPSIsNotDowngraded(t *testing.T) {
	client, calls := balanced(map[string]int{"a": 1})
	is(t, post(client, "https://stock/x"), ErrNoInstance)
	equal(t, post(client, "http://other/x"), nil)
	equal(t, calls, map[string]int{"http://other/x body": 1})
}

// stream cannot be read again, like a file or a pipe.
type stream struct {
	io.Reader
	closes int
}

func (s *stream) Close() error {
	s.Reader = strings.NewReader("")
	s.closes++
	return nil
}

func upload(t *testing.T, client *http.Client) error {
	body := &stream{Reader: strings.NewReader("body")}
	response, err := client.Post("http://stock/x", "text/plain", body)
	equal(t, body.closes, 1)
	if err != nil {
		return err
	}
	return response.Body.Close()
}

func TestAStreamGoesToAnotherInstanceOnlyIfItIsUnread(t *testing.T) {
	client, calls := balanced(map[string]int{"down": 1, "a": 1})
	for range 100 {
		equal(t, upload(t, client), nil)
	}
	equal(t, calls["http://a:81/x body"], 100)

	client, calls = balanced(map[string]int{"signed": 1, "a": 1})
	for range 100 {
		if err := upload(t, client); err != nil {
			is(t, err, io.EOF)
		}
	}
	equal(t, calls["http://signed:81/x body"]+calls["http://a:81/x body"], 100)
	equal(t, len(calls), 2)
}

func TestAStreamIsClosedIfNoInstanceTakesIt(t *testing.T) {
	client, _ := balanced(map[string]int{"down": 1})
	is(t, upload(t, client), io.EOF)
	client, _ = balanced(nil)
	is(t, upload(t, client), ErrNoInstance)
}
