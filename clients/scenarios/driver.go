// Runs the commands of the scenarios with the Go client: one JSON line in, one out.
package main

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log"
	"net/http"
	"os"
	"slices"
	"sync"
	"time"

	"concord"
)

type shop struct {
	Size     int `concord:",required"`
	Password string
}

func (s shop) Validate() error {
	if s.Size < 1 || s.Size > 999 {
		return errors.New("size: is out of range")
	}
	if s.Size == 7 {
		return fmt.Errorf("too small for %s", s.Password)
	}
	return nil
}

type driver struct {
	client        *concord.Client
	selection     []concord.SettingsOption
	shop          *concord.Subscription[shop]
	fakeShop      *concord.FakeSubscription[shop]
	flags         *concord.Flags
	fakeFlags     *concord.FakeFlags
	served        *concord.Registration
	found, called *concord.Discovery
	opened        map[string]io.Closer

	mu             sync.Mutex
	changes, tries []int
	isRepaired     bool
	sickness       string
}

func (d *driver) onChange(s shop) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	d.tries = append(d.tries, s.Size)
	if s.Size == 13 && !d.isRepaired {
		return fmt.Errorf("cannot connect with %s", s.Password)
	}
	d.changes = append(d.changes, s.Size)
	return nil
}

func (d *driver) checkHealth(context.Context) error {
	d.mu.Lock()
	defer d.mu.Unlock()
	if d.sickness != "" {
		return errors.New(d.sickness)
	}
	return nil
}

// command has a name, and then its arguments.
type command []json.RawMessage

func argument[T any](c command, i int) (value T) {
	if err := json.Unmarshal(c[i], &value); err != nil {
		log.Fatal(err)
	}
	return value
}

func (c command) text(i int) string { return fmt.Sprint(argument[any](c, i)) }

func (c command) labels(i int) (options []concord.SettingsOption) {
	for name, value := range argument[map[string]string](c, i) {
		options = append(options, concord.WithLabel(name, value))
	}
	return options
}

func (d *driver) run(ctx context.Context, c command) (any, error) {
	switch c.text(0) {
	case "get", "select", "subscribe", "plain", "change", "duration", "size", "changes", "tries", "repair":
		return d.runSettings(ctx, c)
	case "flags", "plain-flags", "switch", "evaluate":
		return d.runFlags(ctx, c)
	case "close":
		// Only in Go does closing tell the program that no server has taken the deregistration.
		if err := d.opened[c.text(1)].Close(); !errors.Is(err, concord.ErrUnavailable) {
			return nil, err
		}
		return nil, nil
	default:
		return d.runRegistry(ctx, c)
	}
}

func (d *driver) runSettings(ctx context.Context, c command) (_ any, err error) {
	switch c.text(0) {
	case "get":
		return concord.Get[map[string]any](ctx, d.client, c.text(1), c.labels(2)...)
	case "select":
		d.selection = append(c.labels(1), concord.WithNames(argument[[]string](c, 2)...))
	case "subscribe":
		options := append(slices.Clone(d.selection), concord.OnChange(d.onChange))
		if len(os.Args) > 1 {
			options = append(options, concord.WithCacheFile(os.Args[1]))
		}
		d.shop, err = concord.Subscribe[shop](ctx, d.client, c.text(1), options...)
		d.opened["shop"] = d.shop
	case "plain":
		values := argument[map[string]any](c, 1)
		d.fakeShop, err = concord.NewFakeSubscription[shop](values, concord.OnChange(d.onChange))
		if err == nil {
			d.shop, d.opened["shop"] = d.fakeShop.Subscription, d.fakeShop
		}
	case "change":
		err = d.fakeShop.Set(argument[map[string]any](c, 1))
	case "duration":
		fake, err := concord.NewFakeSubscription[struct{ Wait time.Duration }](map[string]any{"wait": c[1]})
		if err != nil {
			return nil, err
		}
		return fake.Value().Wait.Milliseconds(), nil
	case "size":
		return d.shop.Value().Size, nil
	default:
		d.mu.Lock()
		defer d.mu.Unlock()
		d.isRepaired = d.isRepaired || c.text(0) == "repair"
		return map[string]any{"changes": slices.Clone(d.changes), "tries": slices.Clone(d.tries)}[c.text(0)], nil
	}
	return nil, err
}

func (d *driver) runFlags(ctx context.Context, c command) (_ any, err error) {
	switch c.text(0) {
	case "flags":
		d.flags, err = d.client.Flags(ctx, c.text(1))
	case "plain-flags":
		d.fakeFlags = concord.NewFakeFlags(argument[map[string]bool](c, 1))
		d.flags = d.fakeFlags.Flags
	case "switch":
		d.fakeFlags.Set(c.text(1), argument[bool](c, 2))
	case "evaluate":
		result, err := d.flags.Evaluate(c.text(1), concord.User{ID: c.text(2), Groups: argument[[]string](c, 3)})
		if result.Variant == "" {
			return []any{result.Enabled, nil}, err
		}
		return []any{result.Enabled, map[string]any{"name": result.Variant, "value": result.Value}}, err
	}
	return nil, err
}

func (d *driver) runRegistry(ctx context.Context, c command) (_ any, err error) {
	switch c.text(0) {
	case "register":
		instance := concord.Instance{URL: "http://[::1]:81", Environment: c.text(2), TTL: 6 * time.Second}
		d.opened[c.text(2)], err = d.client.Register(ctx, c.text(1), instance, concord.WithDrainTime(0))
	case "serve":
		instance := concord.Instance{URL: "http://127.0.0.1:" + c.text(3), Environment: c.text(2), TTL: 6 * time.Second}
		options := []concord.RegisterOption{concord.WithDrainTime(argument[time.Duration](c, 4) * time.Second)}
		if argument[bool](c, 5) {
			options = append(options, concord.WithHealthCheck(d.checkHealth), concord.WithHealthInterval(time.Second/5))
		}
		d.served, err = d.client.Register(ctx, c.text(1), instance, options...)
		d.opened["served"] = d.served
	case "sick":
		d.mu.Lock()
		defer d.mu.Unlock()
		d.sickness = c.text(1)
	case "state":
		err = d.served.SetState(concord.State(c.text(1)), c.text(2))
	case "drain":
		err = d.served.Drain(ctx)
	case "discover":
		d.found, err = d.client.Discover(ctx, c.text(1), concord.Filter{Environment: c.text(2)})
	case "instances":
		lines := []string{}
		for _, one := range d.found.Instances() {
			lines = append(lines, one.ID+" "+one.URL)
		}
		slices.Sort(lines)
		return lines, nil
	case "pick":
		return d.pick(argument[int](c, 1))
	case "call":
		return d.call(ctx, c.text(1), c.text(2), c.text(3))
	default:
		err = fmt.Errorf("unknown command %s", c.text(0))
	}
	return nil, err
}

func (d *driver) pick(count int) (map[string]int, error) {
	times := map[string]int{}
	for range count {
		instance, err := d.found.Pick()
		if err != nil {
			return nil, err
		}
		times[instance.ID]++
	}
	return times, nil
}

func (d *driver) call(ctx context.Context, service, environment, path string) (answer string, err error) {
	if d.called == nil {
		if d.called, err = d.client.Discover(ctx, service, concord.Filter{Environment: environment}); err != nil {
			return "", err
		}
	}
	response, err := (&http.Client{Transport: d.called.RoundTripper(nil)}).Get("http://" + service + path)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	body, err := io.ReadAll(response.Body)
	return string(body), err
}

func code(err error) string {
	var refusal *concord.Error
	switch {
	case errors.Is(err, concord.ErrUnavailable):
		return "unavailable"
	case errors.Is(err, concord.ErrRejected):
		return "rejected"
	case errors.Is(err, concord.ErrInvalidFlag):
		return "invalid_flag"
	case errors.As(err, &refusal):
		return refusal.Code
	default:
		return err.Error()
	}
}

func must[T any](value T, err error) T {
	if err != nil {
		log.Fatal(err)
	}
	return value
}

func main() {
	timeout := must(time.ParseDuration(cmp.Or(os.Getenv("CONCORD_DRIVER_TIMEOUT"), "60") + "s"))
	client := must(concord.NewClient(concord.WithHost("go"), concord.WithTimeout(timeout)))
	defer client.Close()
	d := &driver{client: client, opened: map[string]io.Closer{}, changes: []int{}, tries: []int{}}
	for input := json.NewDecoder(os.Stdin); input.More(); {
		var next command
		if err := input.Decode(&next); err != nil {
			log.Panic(err)
		}
		result, err := d.run(context.Background(), next)
		if err != nil {
			log.Print(err)
			result = map[string]string{"error": code(err)}
		}
		fmt.Printf("%s\n", must(json.Marshal(result)))
	}
}
