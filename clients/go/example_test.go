package concord_test

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"strings"
	"time"

	"concord"
)

type Settings struct {
	Batch   int `concord:",required"`
	Timeout time.Duration
}

func (s *Settings) SetDefaults() { s.Timeout = 5 * time.Second }

func (s *Settings) Validate() error {
	if s.Batch < 1 || s.Batch > 1000 {
		return errors.New("batch: must be from 1 to 1000")
	}
	return nil
}

func ExampleSubscribe() {
	server := standIn()
	defer server.Close()
	client, err := concord.NewClient(concord.WithEndpoints(server.URL))
	if err != nil {
		log.Panic(err)
	}
	defer client.Close()

	settings, err := concord.Subscribe[Settings](context.Background(), client, "orders/prod",
		concord.WithLabel("zone", "eu-1"),
		concord.OnChange(func(next Settings) error {
			log.Print("resizing to ", next.Batch) // An error would reject the release.
			return nil
		}))
	if err != nil {
		log.Panic(err)
	}
	fmt.Printf("%+v\n", settings.Value())
	// Output: {Batch:50 Timeout:5s}
}

func ExampleGet() {
	server := standIn()
	defer server.Close()
	client, err := concord.NewClient(concord.WithEndpoints(server.URL))
	if err != nil {
		log.Panic(err)
	}
	defer client.Close()

	_, err = concord.Get[struct{ Batch bool }](context.Background(), client, "orders/prod")
	if errors.Is(err, concord.ErrRejected) {
		fmt.Println(err)
	}
	// Output: concord: release 12 of orders/prod was rejected: batch: must be true or false
}

func ExampleDiscovery_RoundTripper() {
	server := standIn()
	defer server.Close()
	client, err := concord.NewClient(concord.WithEndpoints(server.URL))
	if err != nil {
		log.Panic(err)
	}
	defer client.Close()

	stock, err := client.Discover(context.Background(), "stock", concord.Filter{Environment: "prod"})
	if err != nil {
		log.Panic(err)
	}
	calls := &http.Client{Transport: stock.RoundTripper(nil)}
	response, err := calls.Get("http://stock/apples")
	if err != nil {
		log.Panic(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	fmt.Println(string(body), err)
	// Output: 3 in stock <nil>
}

// standIn plays both Concord and the service "stock", so that the examples need no server.
func standIn() *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		host, port, _ := net.SplitHostPort(r.Host)
		switch {
		case r.FormValue("wait") == "10":
			<-r.Context().Done()
		case strings.HasSuffix(r.URL.Path, "/poll"):
			fmt.Fprint(w, `{"id": "1-a", "version": "a", "release": 12, "settings": {"batch": 50}}`)
		case strings.HasSuffix(r.URL.Path, "/instances"):
			const list = `{"instances": [{"weight": 100, "endpoints": [{"scheme": "http", "host": %q, "port": %s}]}]}`
			fmt.Fprintf(w, list, host, port)
		default:
			fmt.Fprint(w, "3 in stock")
		}
	}))
}
