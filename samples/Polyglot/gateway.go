package main

import (
	"context"
	"errors"
	"log"
	"os/signal"
	"syscall"

	"concord"
)

type Settings struct {
	Retries int `concord:",required"`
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

func main() {
	if err := run(); err != nil {
		log.Fatal(err)
	}
}

func run() error {
	ctx, stop := signal.NotifyContext(context.Background(), syscall.SIGINT, syscall.SIGTERM)
	defer stop()

	// The demonstration runs on one machine, so each service acts as a host of its own.
	client, err := concord.NewClient(concord.WithHost("go"))
	if err != nil {
		return err
	}
	defer client.Close()
	settings, err := concord.Subscribe[Settings](ctx, client, "shop/prod", concord.OnChange(show))
	if err != nil {
		return err
	}
	log.Printf("Starting with %+v", settings.Value())
	<-ctx.Done()
	return nil
}
