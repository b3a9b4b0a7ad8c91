package concord

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"sync"
	"time"
)

// Instance is an instance of a service. Only URL is needed to register one.
type Instance struct {
	URL         string            `json:"-"`            // SCHEME://HOST:PORT of its first endpoint
	ID          string            `json:"id,omitempty"` // by default HOST-PORT
	Environment string            `json:"environment,omitempty"`
	Zone        string            `json:"zone,omitempty"` // by default CONCORD_ZONE
	Version     string            `json:"version,omitempty"`
	Weight      int               `json:"weight,omitempty"` // its share of the calls; 0 registers the server's default
	Tags        []string          `json:"tags,omitempty"`
	Metadata    map[string]string `json:"metadata,omitempty"`
	TTL         time.Duration     `json:"-"` // for Register: how long it outlives a crash; by default 15 s
}

type endpoint struct {
	Scheme string `json:"scheme"`
	Host   string `json:"host"`
	Port   int    `json:"port"`
}

type instanceEntry struct {
	Instance
	Endpoints  []endpoint `json:"endpoints"`
	TTLSeconds int        `json:"ttlSeconds"`
}

// Registration keeps an instance registered. [Client.Register] makes one.
type Registration struct {
	worker *worker

	mu         sync.Mutex // lets deregister wait for the last step
	transport  *transport
	path       string
	body       json.RawMessage
	generation int64 // 0 while it is not registered
	interval   time.Duration
	due        time.Time
}

// Register registers an instance, and renews it until Close. The context limits only the start. While no server
// answers, it returns without an error, and registers the instance later.
func (c *Client) Register(ctx context.Context, service string, instance Instance) (*Registration, error) {
	address, err := endpointOf(instance.URL)
	if err = errors.Join(err, c.checkOpen()); err != nil {
		return nil, err
	}
	id := cmp.Or(instance.ID, fmt.Sprintf("%s-%d", c.host, address.Port))
	instance.ID, instance.Zone = "", cmp.Or(instance.Zone, os.Getenv("CONCORD_ZONE"))
	seconds := int(math.Ceil(cmp.Or(instance.TTL, 15*time.Second).Seconds()))
	r := &Registration{transport: c.transport, path: instancesPath(service) + "/" + url.PathEscape(id)}
	if r.body, err = json.Marshal(instanceEntry{instance, []endpoint{address}, seconds}); err != nil {
		return nil, err
	}
	log := c.log.With("service", service, "instance", id)
	if err := r.send(ctx); errors.Is(err, ErrUnavailable) {
		log.Warn("concord: starting without the registration", "error", err)
	} else if err != nil {
		return nil, err
	}
	if r.worker, err = c.start(log, r.step, r.deregister); err != nil {
		return nil, err
	}
	return r, nil
}

// Close deregisters the instance. If that fails, it expires.
func (r *Registration) Close() error { return r.worker.close() }

func (r *Registration) step(ctx context.Context) error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if !sleep(ctx, time.Until(r.due)) {
		return ctx.Err()
	}
	if r.generation == 0 { // Close needs the answer, or the instance would stay until it expires.
		ctx = context.WithoutCancel(ctx)
	}
	return r.send(ctx)
}

// send registers the instance, or renews it.
func (r *Registration) send(ctx context.Context) error {
	request := call{method: http.MethodPut, path: r.path, body: r.body}
	if r.generation != 0 {
		// After a frozen member, there must be time left for another one.
		timeout := min(r.interval, r.transport.timeout)
		request = call{method: http.MethodPost, path: r.path + "/renew", query: r.query(), timeout: timeout}
	}
	var lease struct{ Generation, TTLSeconds int64 }
	err := r.transport.do(ctx, request, &lease)
	// A superseded instance does not take its id back while the newer process has it.
	if r.generation != 0 && hasCode(err, "expired", "unknown_instance", "unknown_service") {
		r.generation = 0
		return nil
	}
	if err != nil {
		return err
	}
	r.generation = cmp.Or(r.generation, lease.Generation)
	r.interval = time.Duration(max(lease.TTLSeconds, 1)) * time.Second / 3
	r.due = time.Now().Add(r.interval)
	return nil
}

func (r *Registration) deregister() error {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.generation == 0 {
		return nil
	}
	err := r.transport.do(context.Background(), call{method: http.MethodDelete, path: r.path, query: r.query()}, nil)
	if hasCode(err, "expired", "unknown_instance", "unknown_service", "superseded") {
		return nil
	}
	return err
}

func (r *Registration) query() url.Values {
	return url.Values{"generation": {strconv.FormatInt(r.generation, 10)}}
}

func instancesPath(service string) string {
	return "services/" + url.PathEscape(service) + "/instances"
}

func endpointOf(text string) (endpoint, error) {
	if u, err := url.Parse(text); err == nil && u.Scheme != "" && u.Hostname() != "" {
		usual := map[string]string{"http": "80", "https": "443"}[u.Scheme]
		if port, err := strconv.Atoi(cmp.Or(u.Port(), usual)); err == nil {
			return endpoint{u.Scheme, u.Hostname(), port}, nil
		}
	}
	return endpoint{}, errors.New("concord: write the URL of the instance as SCHEME://HOST:PORT")
}
