package concord

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"math"
	"net/url"
	"slices"
	"sync"
	"time"
)

// A RegisterOption configures [Client.Register].
type RegisterOption func(*registerOptions)

type registerOptions struct {
	health    healthCheck
	drainTime time.Duration
}

// WithHealthCheck makes the state of the instance follow a function, which runs before the registration and then
// after each interval. If it returns an error, panics or takes more than 5 s, the instance is critical. The registry
// shows the text of the error, so that must not have a secret.
func WithHealthCheck(check func(context.Context) error) RegisterOption {
	return func(o *registerOptions) { o.health.call = check }
}

// WithHealthInterval sets the time between two health checks. The default is 5 s.
func WithHealthInterval(interval time.Duration) RegisterOption {
	return func(o *registerOptions) { o.health.interval = interval }
}

// WithDrainTime sets how long a drain gives callers to learn about it. The default is 5 s.
func WithDrainTime(drainTime time.Duration) RegisterOption {
	return func(o *registerOptions) { o.drainTime = drainTime }
}

// Registration keeps an instance registered. [Client.Register] makes one.
type Registration struct {
	lease        *lease
	worker       *worker
	log          logger
	drainTime    time.Duration
	announceTime time.Duration // Servers that hang must not keep a service from stopping.
	stopChecks   context.CancelFunc
	changed      chan struct{} // wakes the worker

	mu     sync.Mutex
	status status

	drainOnce sync.Once
	drained   chan struct{}
	drainErr  error // is set before drained is closed
}

// Register registers an instance, and renews it until Close. The context limits only the start. While no server
// answers, it returns without an error, and registers the instance later.
func (c *Client) Register(
	ctx context.Context, service string, instance Instance, options ...RegisterOption,
) (*Registration, error) {
	o := registerOptions{healthCheck{interval: 5 * time.Second, timeout: 5 * time.Second}, 5 * time.Second}
	for _, option := range options {
		option(&o)
	}
	if o.health.interval <= 0 {
		return nil, errors.New("concord: the health interval must be positive")
	}
	first := status{state: cmp.Or(instance.State, StatePassing)}
	id, body, err := c.describe(instance)
	if err = errors.Join(err, first.state.check(), c.checkOpen()); err != nil {
		return nil, err
	}
	if o.health.call != nil { // A sick instance must not get calls until its first check.
		first = o.health.run(ctx)
	}

	checks, stopChecks := context.WithCancel(context.Background())
	r := &Registration{
		log:          c.log.with("service", service, "instance", id),
		drainTime:    o.drainTime,
		announceTime: 10 * time.Second,
		stopChecks:   stopChecks,
		changed:      make(chan struct{}, 1),
		status:       first,
		drained:      make(chan struct{}),
	}
	path := instancesPath(service) + "/" + url.PathEscape(id)
	r.lease = &lease{transport: c.transport, path: path, body: body, status: r.currentStatus}
	r.lease.renewals.name = service + "/" + id
	if err := r.start(ctx, c); err != nil {
		stopChecks()
		return nil, err
	}
	if o.health.call != nil {
		go o.health.watch(checks, r.setStatus)
	}
	return r, nil
}

// describe fills in the defaults of an instance. The body shares no memory with the caller.
func (c *Client) describe(instance Instance) (id string, _ registrationBody, _ error) {
	endpoints, err := instance.allEndpoints()
	if err != nil {
		return "", registrationBody{}, err
	}
	id = cmp.Or(instance.ID, fmt.Sprintf("%s-%d", c.host, endpoints[0].Port))
	instance.ID, instance.Endpoints = "", slices.Clone(endpoints)
	instance.Tags, instance.Metadata = slices.Clone(instance.Tags), maps.Clone(instance.Metadata)
	instance.Zone, instance.Region = cmp.Or(instance.Zone, c.zone), cmp.Or(instance.Region, c.region)
	seconds := int(math.Ceil(cmp.Or(instance.TTL, 15*time.Second).Seconds()))
	return id, registrationBody{Instance: instance, TTLSeconds: seconds}, nil
}

func (r *Registration) start(ctx context.Context, c *Client) error {
	if err := r.lease.sync(ctx); errors.Is(err, ErrUnavailable) {
		r.log().Warn("concord: starting without the registration", "error", err)
	} else if err != nil {
		return err
	}
	r.worker = &worker{log: r.log, step: r.step, drain: func() { <-r.beginDrain() }, finish: r.lease.deregister}
	return c.start(r.worker)
}

// SetState reports the state of an instance that has no health check, with a note for people. It does not wait for
// the server, and fails only for an unknown state. During a drain, it has no effect.
func (r *Registration) SetState(state State, note string) error {
	if err := state.check(); err != nil {
		return err
	}
	r.setStatus(newStatus(state, note))
	return nil
}

// Drain tells callers to send no new calls, and waits for the drain time. Keep serving until it returns. The context
// limits only the wait: a drain cannot be undone, and a later Drain or Close waits for the rest of its time.
//
// An error other than that of the context means that no server has confirmed the drain.
func (r *Registration) Drain(ctx context.Context) error {
	select {
	case <-r.beginDrain():
		return r.drainErr
	case <-ctx.Done():
		return ctx.Err()
	}
}

// Close drains the instance, and then deregisters it. If that fails, it expires.
func (r *Registration) Close() error { return r.worker.close() }

// beginDrain returns a channel that is closed when the drain time is over.
func (r *Registration) beginDrain() <-chan struct{} {
	r.drainOnce.Do(func() {
		r.stopChecks()
		r.setStatus(status{state: stateDraining})
		go func() {
			defer close(r.drained)
			r.drainErr = r.drain()
		}()
	})
	return r.drained
}

func (r *Registration) drain() error {
	ctx, cancel := context.WithTimeout(context.Background(), r.announceTime)
	defer cancel()
	unknown, announced := make(chan struct{}), make(chan error, 1)
	go func() { // Both calls wait for a request of the worker.
		if r.lease.isRegistered() {
			announced <- r.lease.sync(ctx)
		} else {
			close(unknown)
		}
	}()
	var err error
	select {
	case <-unknown: // No caller knows it.
		return nil
	case err = <-announced:
	case <-ctx.Done():
		err = fmt.Errorf("%w: the drain has not been confirmed in time", ErrUnavailable)
	}
	time.Sleep(r.drainTime)
	if r.lease.isDrained.Load() { // The worker may have got through meanwhile.
		return nil
	}
	return err
}

func (r *Registration) currentStatus() status {
	r.mu.Lock()
	defer r.mu.Unlock()
	return r.status
}

func (r *Registration) setStatus(next status) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.status == next || r.status.state == stateDraining {
		return
	}
	r.status = next
	select {
	case r.changed <- struct{}{}:
	default:
	}
}

func (r *Registration) step(ctx context.Context) error {
	idle := time.NewTimer(r.lease.idleTime())
	defer idle.Stop()
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-r.changed:
	case <-idle.C:
	}
	if !r.lease.isRegistered() { // Close needs the answer, or the instance would stay until it expires.
		ctx = context.WithoutCancel(ctx)
	}
	return r.lease.sync(ctx)
}
