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
	found, called *concord.Discovery
	opened        map[string]io.Closer

	mu             sync.Mutex
	changes, tries []int
	isRepaired     bool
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

func labels(argument any) (options []concord.SettingsOption) {
	for name, value := range argument.(map[string]any) {
		options = append(options, concord.WithLabel(name, value.(string)))
	}
	return options
}

func (d *driver) run(ctx context.Context, command []any) (result any, err error) {
	text := func(i int) string { return command[i].(string) }
	switch text(0) {
	case "get":
		return concord.Get[map[string]any](ctx, d.client, text(1), labels(command[2])...)
	case "select":
		var names []string
		for _, name := range command[2].([]any) {
			names = append(names, name.(string))
		}
		d.selection = append(labels(command[1]), concord.WithNames(names...))
	case "subscribe":
		options := append(slices.Clone(d.selection), concord.OnChange(d.onChange), concord.WithCacheFile(os.Args[1]))
		d.shop, err = concord.Subscribe[shop](ctx, d.client, text(1), options...)
		d.opened["shop"] = d.shop
	case "size":
		return d.shop.Value().Size, nil
	case "changes", "tries", "repair":
		d.mu.Lock()
		defer d.mu.Unlock()
		d.isRepaired = d.isRepaired || text(0) == "repair"
		return map[string]any{"changes": slices.Clone(d.changes), "tries": slices.Clone(d.tries)}[text(0)], nil
	case "register":
		instance := concord.Instance{URL: "http://[::1]:81", Environment: text(2), TTL: 6 * time.Second}
		d.opened[text(2)], err = d.client.Register(ctx, text(1), instance)
	case "discover":
		d.found, err = d.client.Discover(ctx, text(1), concord.Filter{Environment: text(2)})
	case "instances":
		lines := []string{}
		for _, one := range d.found.Instances() {
			lines = append(lines, one.ID+" "+one.URL)
		}
		slices.Sort(lines)
		return lines, nil
	case "call":
		return d.call(ctx, text(1), text(2), text(3))
	case "close":
		err = d.opened[text(1)].Close()
	default:
		err = fmt.Errorf("unknown command %s", text(0))
	}
	return nil, err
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
		var command []any
		if err := input.Decode(&command); err != nil {
			log.Panic(err)
		}
		result, err := d.run(context.Background(), command)
		if err != nil {
			log.Print(err)
			result = map[string]string{"error": code(err)}
		}
		fmt.Printf("%s\n", must(json.Marshal(result)))
	}
}
