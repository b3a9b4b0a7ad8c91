// Package concord reads live settings from Concord, and registers and finds services.
//
// [Subscribe] binds each release to a struct and validates it. A release that fails is not used, and its rollout stops.
// [Client.Register] and [Client.Discover] use the service registry. All methods are safe for concurrent use.
package concord

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"sync"
	"time"
)

// Client is a connection to a Concord cluster. A process needs only one.
type Client struct {
	transport     *transport
	host          string
	log           *slog.Logger
	callbackLimit time.Duration // how long Close waits for a callback

	mu      sync.Mutex
	workers map[*worker]struct{}
	closed  bool
}

// An Option configures a [Client].
type Option func(*config)

type config struct {
	endpoints []string
	token     func(context.Context) (string, error)
	tls       *tls.Config
	timeout   time.Duration
	host      string
	log       *slog.Logger
}

// WithEndpoints names the members, or their load balancer. The default is CONCORD_ENDPOINTS, or localhost:2379.
func WithEndpoints(urls ...string) Option { return func(c *config) { c.endpoints = urls } }

// WithToken sets the token. The default is CONCORD_TOKEN, CONCORD_TOKEN_FILE, or CONCORD_USER with CONCORD_PASSWORD.
func WithToken(token string) Option {
	return WithTokenSource(func(context.Context) (string, error) { return token, nil })
}

// WithTokenSource sets a function that returns the current token. It is called for each request. It must return
// when its context ends, which is after the timeout at the latest, and must not call Close.
func WithTokenSource(source func(context.Context) (string, error)) Option {
	return func(c *config) { c.token = source }
}

// WithTLS sets the TLS configuration. The default is made from CONCORD_CACERT, CONCORD_CERT and CONCORD_KEY.
func WithTLS(settings *tls.Config) Option { return func(c *config) { c.tls = settings } }

// WithTimeout sets the time until the next endpoint is tried. The default is 10 s, because a member without a quorum
// may need 7 s for a read.
func WithTimeout(timeout time.Duration) Option { return func(c *config) { c.timeout = timeout } }

// WithHost sets the name of this machine in the console. The default is [os.Hostname].
func WithHost(name string) Option { return func(c *config) { c.host = name } }

// WithLogger sets the logger. The default is [slog.Default].
func WithLogger(log *slog.Logger) Option { return func(c *config) { c.log = log } }

// NewClient returns a client. It connects only when it is used.
func NewClient(options ...Option) (*Client, error) {
	var c config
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
	return &Client{
		transport:     transport,
		host:          c.host,
		log:           cmp.Or(c.log, slog.Default()),
		callbackLimit: 10 * time.Second,
		workers:       map[*worker]struct{}{},
	}, nil
}

// Close closes all subscriptions, registrations and discoveries of the client, and then its connections. It waits for
// callbacks as [Subscription.Close] does.
func (c *Client) Close() error {
	c.mu.Lock()
	c.closed = true
	workers := maps.Clone(c.workers)
	c.mu.Unlock()

	// In an outage, each of them waits for a timeout.
	results := make(chan error)
	for w := range workers {
		go func() { results <- w.stop() }()
	}
	var err error
	for range workers {
		err = errors.Join(err, <-results)
	}
	for w := range workers {
		err = errors.Join(err, w.wait())
	}
	c.transport.http.CloseIdleConnections()
	return err
}

func (c *Client) checkOpen() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return ErrClosed
	}
	return nil
}
