package concord

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"sync/atomic"
	"time"
)

// Filter selects instances. An empty field selects all.
type Filter struct {
	Environment string
	Zone        string
	Tags        []string
}

// Discovery has the instances of a service that should get this process's calls. [Client.Discover] makes one.
type Discovery struct {
	service   string
	instances atomic.Pointer[[]Instance]
	worker    *worker

	// After the start, only the worker uses these.
	transport *transport
	request   call
	file      *cacheFile
}

// savedInstances is the content of a last known good file.
type savedInstances struct {
	cacheHeader
	Instances []Instance `json:"instances"`
}

func (s *savedInstances) isComplete() bool { return s.Instances != nil }

// Discover returns with the healthy instances of a service, and follows them until Close. The context limits only
// the start. The server applies the routing rules for the client's zone and region: it leaves out the instances that
// get no calls, and gives each other one its share as its weight.
//
// If no server answers, it starts with the list that it has saved.
func (c *Client) Discover(ctx context.Context, service string, filter Filter) (*Discovery, error) {
	if err := c.checkOpen(); err != nil {
		return nil, err
	}
	query := url.Values{
		"healthy":      {"true"},
		"routed":       {"true"},
		"callerZone":   {c.zone},
		"callerRegion": {c.region},
		"environment":  {filter.Environment},
		"zone":         {filter.Zone},
		"tag":          slices.Clone(filter.Tags),
	}
	maps.DeleteFunc(query, func(_ string, values []string) bool { return slices.Equal(values, []string{""}) })
	d := &Discovery{
		service:   service,
		transport: c.transport,
		request:   call{method: http.MethodGet, path: instancesPath(service), query: query},
		file:      c.cache.file("instances-"+service, instancesPath(service)+"?"+query.Encode()),
	}
	log := c.log.with("service", service)
	if err := d.read(ctx, 0); err != nil {
		var saved savedInstances
		if !errors.Is(err, ErrUnavailable) || !d.file.load(&saved) {
			return nil, err
		}
		log().Warn("concord: starting with the last known instances", "error", err)
		d.store(saved.Instances)
	}
	d.worker = &worker{log: log, step: func(ctx context.Context) error { return d.read(ctx, pollWait) }}
	if err := c.start(d.worker); err != nil {
		return nil, err
	}
	return d, nil
}

// Instances returns the healthy instances. While no server answers, it is the last list. All callers share their
// endpoints, tags and metadata, so do not change them.
func (d *Discovery) Instances() []Instance { return slices.Clone(*d.instances.Load()) }

// Pick returns one of the instances, at random by weight. If there is none, the error is [ErrNoInstance].
func (d *Discovery) Pick() (Instance, error) {
	if chosen := d.pick(func(*Instance) bool { return true }); chosen != nil {
		return *chosen, nil
	}
	return Instance{}, fmt.Errorf("%w of %s", ErrNoInstance, d.service)
}

// Close stops following the service.
func (d *Discovery) Close() error { return d.worker.close() }

// pick returns nil if no instance fits.
func (d *Discovery) pick(fits func(*Instance) bool) *Instance {
	var chosen *Instance
	var sum int64
	instances := *d.instances.Load()
	for i := range instances {
		if weight := int64(instances[i].Weight); weight > 0 && fits(&instances[i]) {
			// Each instance replaces the choice with its share of the weights so far.
			if sum += weight; rand.Int64N(sum) < weight {
				chosen = &instances[i]
			}
		}
	}
	return chosen
}

func (d *Discovery) read(ctx context.Context, wait time.Duration) error {
	var list struct {
		Revision  int64
		View      string
		Instances []Instance
	}
	if err := d.transport.do(ctx, d.request.waiting(wait), &list); err != nil {
		return err
	}
	if list.Instances == nil {
		return fmt.Errorf("%w: the answer has no list of instances", ErrUnavailable)
	}
	d.request.query.Set("since", strconv.FormatInt(list.Revision, 10))
	d.request.query.Set("view", list.View)
	d.store(list.Instances)
	d.file.save(&savedInstances{d.file.header, *d.instances.Load()})
	return nil
}

func (d *Discovery) store(instances []Instance) {
	instances = slices.DeleteFunc(instances, func(one Instance) bool { return len(one.Endpoints) == 0 })
	for i := range instances {
		instances[i].URL = instances[i].Endpoints[0].URL()
	}
	d.instances.Store(&instances)
}
