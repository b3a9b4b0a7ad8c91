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

// balanced has an instance for each host. "down" refuses connections, and "broken" fails after it has got the request.
func balanced(weights map[string]int) (client *http.Client, calls map[string]int) {
	var entries []instanceEntry
	for host, weight := range weights {
		entries = append(entries, instanceEntry{Instance{Weight: weight}, []endpoint{{"http", host, 81}}, 0})
	}
	discovery, calls := &Discovery{service: "stock"}, map[string]int{}
	discovery.entries.Store(&entries)
	next := roundTripFunc(func(request *http.Request) (*http.Response, error) {
		body, _ := io.ReadAll(request.Body)
		calls[fmt.Sprint(request.URL, " ", string(body))]++
		if op := map[string]string{"down": "dial", "broken": "read"}[request.URL.Hostname()]; op != "" {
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
