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
	client, stop := connect()
	defer stop()

	settings, err := concord.Subscribe[Settings](ctx, client, "orders/prod",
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
	client, stop := connect()
	defer stop()

	_, err := concord.Get[struct{ Batch bool }](ctx, client, "orders/prod")
	if errors.Is(err, concord.ErrRejected) {
		fmt.Println(err)
	}
	// Output: concord: release 12 of orders/prod was rejected: batch: must be true or false
}

func ExampleClient_Discover() {
	client, stop := connect()
	defer stop()

	stock, err := client.Discover(ctx, "stock", concord.Filter{Environment: "prod"})
	if err != nil {
		log.Panic(err)
	}
	calls := &http.Client{Transport: stock.RoundTripper(nil)}
	response, err := calls.Get("http://stock/items/42")
	if err != nil {
		log.Panic(err)
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	fmt.Println(string(body), err)
	// Output: 3 in stock <nil>
}

func ExampleClient_Register() {
	client, stop := connect()
	defer stop()
	var db database
	var server http.Server
	stopping := make(chan struct{})
	close(stopping)

	instance := concord.Instance{URL: "http://10.0.0.5:8080", Environment: "prod"}
	registration, err := client.Register(ctx, "billing", instance,
		concord.WithHealthCheck(db.PingContext), concord.WithDrainTime(time.Second))
	if err != nil {
		log.Panic(err)
	}

	<-stopping
	err = errors.Join(registration.Close(), server.Shutdown(ctx)) // The server must still answer during the drain.
	fmt.Println(err)
	// Output: <nil>
}

func ExampleClient_Flags() {
	client, stop := connect()
	defer stop()

	flags, err := client.Flags(ctx, "billing/prod")
	if err != nil {
		log.Panic(err)
	}
	if flags.Enabled("new-checkout", concord.User{ID: "hana", Groups: []string{"staff"}}) {
		fmt.Println("the new checkout")
	}
	// Output: the new checkout
}

func ExampleNewFakeSubscription() {
	settings, err := concord.NewFakeSubscription[Settings](map[string]any{"batch": 10})
	if err != nil {
		log.Panic(err)
	}
	flags := concord.NewFakeFlags(map[string]bool{"new-checkout": false})
	service := newService(settings.Subscription, flags.Flags)

	flags.Set("new-checkout", true)
	err = settings.Set(map[string]any{"batch": 20, "timeout": "1m"})
	fmt.Println(service(), err)
	// Output: {20 1m0s} true <nil>
}

func newService(settings *concord.Subscription[Settings], flags *concord.Flags) func() string {
	return func() string { return fmt.Sprint(settings.Value(), flags.Enabled("new-checkout", concord.User{})) }
}

var ctx = context.Background()

// database plays a sql.DB.
type database struct{}

func (database) PingContext(context.Context) error { return nil }

func connect() (_ *concord.Client, stop func()) {
	server := standIn()
	client, err := concord.NewClient(concord.WithEndpoints(server.URL))
	if err != nil {
		log.Panic(err)
	}
	return client, func() {
		client.Close()
		server.Close()
	}
}

// standIn plays both Concord and the service "stock", so that the examples need no server.
func standIn() *httptest.Server {
	return httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, _ = io.Copy(io.Discard, r.Body)
		host, port, _ := net.SplitHostPort(r.Host)
		switch {
		case r.FormValue("wait") == "10":
			<-r.Context().Done()
		case r.FormValue("name") == "flags":
			fmt.Fprint(w, `{"id": "1-a", "version": "a", "settings": {"new-checkout": {"enabled": true}}}`)
		case r.Method == http.MethodPut:
			fmt.Fprint(w, `{"generation": 1, "ttlSeconds": 15}`)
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
