// gateway PORT NEXT: answers / itself, and /next with a call to the service NEXT.
package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log"
	"net"
	"net/http"
	"os"
	"os/signal"
	"syscall"
	"time"

	"concord"
)

type Settings struct {
	Retries int           `concord:",required"`
	Timeout time.Duration `concord:",required"`
	Spool   string        `concord:",required"`
}

func (s Settings) Validate() error {
	if s.Retries < 0 || s.Retries > 5 {
		return errors.New("retries: must be from 0 to 5")
	}
	return nil
}

func show(s Settings) error {
	log.Printf("Calls get %d retries", s.Retries)
	return nil
}

type gateway struct {
	settings  *concord.Subscription[Settings]
	flags     *concord.Flags
	transport http.RoundTripper
	next      string
}

func (g *gateway) checkHealth(context.Context) error {
	_, err := os.Stat(g.settings.Value().Spool)
	return err
}

func (g *gateway) callNext() ([]byte, error) {
	calls := http.Client{Transport: g.transport, Timeout: g.settings.Value().Timeout}
	response, err := calls.Get("http://" + g.next)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	return io.ReadAll(response.Body)
}

func (g *gateway) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	answer := "gateway"
	if g.flags.Enabled("express", concord.User{}) {
		answer += " (express)"
	}
	if r.URL.Path == "/next" {
		body, err := g.callNext()
		if err != nil {
			http.Error(w, err.Error(), http.StatusBadGateway)
			return
		}
		answer += " -> " + string(body)
	}
	fmt.Fprint(w, answer)
}

func main() {
	if err := run(os.Args[1], os.Args[2]); err != nil {
		log.Fatal(err)
	}
}

func run(port, next string) error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	// The demonstration runs on one machine, so each service acts as a host of its own.
	client, err := concord.NewClient(concord.WithHost("go"))
	if err != nil {
		return err
	}
	defer client.Close() // It drains while the server still answers.

	g := &gateway{next: next}
	if g.settings, err = concord.Subscribe[Settings](ctx, client, "shop/prod", concord.OnChange(show)); err != nil {
		return err
	}
	if g.flags, err = client.Flags(ctx, "shop/prod"); err != nil {
		return err
	}
	instances, err := client.Discover(ctx, next, concord.Filter{Environment: "prod"})
	if err != nil {
		return err
	}
	g.transport = instances.RoundTripper(nil)

	listener, err := net.Listen("tcp", "127.0.0.1:"+port)
	if err != nil {
		return err
	}
	go func() { log.Fatal(http.Serve(listener, g)) }()
	self := concord.Instance{URL: "http://" + listener.Addr().String(), Environment: "prod"}
	_, err = client.Register(ctx, "gateway", self,
		concord.WithHealthCheck(g.checkHealth), concord.WithHealthInterval(time.Second), concord.WithDrainTime(2*time.Second))
	if err != nil {
		return err
	}
	log.Printf("Listening on %s", self.URL)
	<-ctx.Done()
	return nil
}
