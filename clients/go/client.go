// Package concord reads live settings and feature flags from Concord, and registers and finds services.
//
// [Subscribe] binds each release to a struct and validates it. A release that fails is not used, and its rollout stops.
// [Client.Flags] evaluates feature flags in the process. [Client.Register] and [Client.Discover] use the service
// registry. [NewFakeSubscription] and [NewFakeFlags] are for unit tests. All methods are safe for concurrent use.
package concord

import (
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"strings"
	"sync"
)

// Client is a connection to a Concord cluster. A process needs only one.
type Client struct {
	transport          *transport
	cache              *cache
	log                logger
	host, zone, region string

	mu      sync.Mutex
	workers map[*worker]struct{}
	closed  bool
}

// NewClient returns a client. It connects only when it is used.
func NewClient(options ...Option) (*Client, error) {
	c := config{
		zone:         os.Getenv("CONCORD_ZONE"),
		region:       os.Getenv("CONCORD_REGION"),
		cacheSecrets: strings.EqualFold(os.Getenv("CONCORD_CACHE_SECRETS"), "true"),
	}
	for _, option := range options {
		option(&c)
	}
	transport, err := newTransport(c)
	if err == nil && c.host == "" {
		c.host, err = os.Hostname()
	}
	if err != nil {
		return nil, fmt.Errorf("concord: %w", err)
	}
	log := slog.Default
	if c.log != nil {
		log = func() *slog.Logger { return c.log }
	}
	return &Client{
		transport: transport,
		cache:     newCache(c, transport.endpoints, log),
		log:       log,
		host:      c.host,
		zone:      c.zone,
		region:    c.region,
		workers:   map[*worker]struct{}{},
	}, nil
}

// Close drains the registrations of the client. Then it closes them, all subscriptions, flags and discoveries, and
// its connections. It does not wait for a running callback.
func (c *Client) Close() error {
	// A draining service still answers requests, for which it needs its client.
	drainErr := c.eachWorker(func(w *worker) error {
		if w.drain != nil {
			w.drain()
		}
		return nil
	})

	c.mu.Lock()
	c.closed = true
	c.mu.Unlock()
	defer c.transport.http.CloseIdleConnections()
	return errors.Join(drainErr, c.eachWorker(func(w *worker) error { return w.close() }))
}

// eachWorker makes its calls concurrently, because each may wait for a drain time or a timeout.
func (c *Client) eachWorker(call func(*worker) error) error {
	c.mu.Lock()
	workers := maps.Clone(c.workers)
	c.mu.Unlock()

	results := make(chan error)
	for w := range workers {
		go func() { results <- call(w) }()
	}
	var err error
	for range workers {
		err = errors.Join(err, <-results)
	}
	return err
}

// remember reports false if the client is closed.
func (c *Client) remember(w *worker) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.closed {
		c.workers[w] = struct{}{}
	}
	return !c.closed
}

func (c *Client) forget(w *worker) {
	c.mu.Lock()
	defer c.mu.Unlock()
	delete(c.workers, w)
}

func (c *Client) checkOpen() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return ErrClosed
	}
	return nil
}
