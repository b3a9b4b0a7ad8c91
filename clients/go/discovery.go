package concord

import (
	"context"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync/atomic"
	"time"
)

// Filter selects instances. An empty field selects all.
type Filter struct {
	Environment string
	Zone        string
	Tags        []string
}

// Discovery has the healthy instances of a service. [Client.Discover] makes one.
type Discovery struct {
	service string
	entries atomic.Pointer[[]instanceEntry]
	worker  *worker

	// After the start, only the worker uses these.
	transport *transport
	request   call
}

// Discover returns with the healthy instances of a service, and follows them until Close. The context limits only
// the start.
func (c *Client) Discover(ctx context.Context, service string, filter Filter) (*Discovery, error) {
	err := c.checkOpen()
	if err != nil {
		return nil, err
	}
	query := url.Values{"healthy": {"true"}, "tag": slices.Clone(filter.Tags)}
	for name, value := range map[string]string{"environment": filter.Environment, "zone": filter.Zone} {
		if value != "" {
			query.Set(name, value)
		}
	}
	d := &Discovery{service: service, transport: c.transport}
	d.request = call{method: http.MethodGet, path: instancesPath(service), query: query}
	if err := d.read(ctx, 0); err != nil {
		return nil, err
	}
	step := func(ctx context.Context) error { return d.read(ctx, pollWait) }
	if d.worker, err = c.start(c.log.With("service", service), step, func() error { return nil }); err != nil {
		return nil, err
	}
	return d, nil
}

// Instances returns the healthy instances. While no server answers, it is the last list. All callers share their
// tags and metadata, so do not change them.
func (d *Discovery) Instances() []Instance {
	var instances []Instance
	for _, entry := range *d.entries.Load() {
		instances = append(instances, entry.Instance)
	}
	return instances
}

// Close stops following the service.
func (d *Discovery) Close() error { return d.worker.close() }

func (d *Discovery) read(ctx context.Context, wait time.Duration) error {
	var list struct {
		Revision  int64
		View      string
		Instances []instanceEntry
	}
	if err := d.transport.do(ctx, d.request.waiting(wait), &list); err != nil {
		return err
	}
	if list.Instances == nil {
		return fmt.Errorf("%w: the answer has no list of instances", ErrUnavailable)
	}
	entries := slices.DeleteFunc(list.Instances, func(e instanceEntry) bool { return len(e.Endpoints) == 0 })
	for i, entry := range entries {
		entries[i].URL = entry.Endpoints[0].Scheme + "://" + entry.Endpoints[0].address()
	}
	d.entries.Store(&entries)
	d.request.query.Set("since", strconv.FormatInt(list.Revision, 10))
	d.request.query.Set("view", list.View)
	return nil
}

func (e endpoint) address() string {
	return net.JoinHostPort(strings.Trim(e.Host, "[]"), strconv.Itoa(e.Port))
}
