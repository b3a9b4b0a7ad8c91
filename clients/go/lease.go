package concord

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strconv"
	"sync"
	"sync/atomic"
	"time"
)

// The server has removed the registration. After "superseded", in contrast, a newer process has the id, and keeps it.
var goneCodes = []string{"expired", "unknown_instance", "unknown_service"}

// lease is the entry of an instance in the registry.
type lease struct {
	transport *transport
	path      string
	body      registrationBody
	status    func() status // what the entry should say now
	renewals  renewals
	isDrained atomic.Bool // A server has confirmed the drain.

	mu         sync.Mutex // is held during requests, so that the server gets the states in their order
	generation int64      // 0 while it is not registered
	reported   status     // zero if the server's state is not known
	interval   time.Duration
}

type registrationBody struct {
	Instance
	Reason     string `json:"reason,omitempty"`
	TTLSeconds int    `json:"ttlSeconds"`
}

type stateBody struct {
	State      State  `json:"state"`
	Reason     string `json:"reason,omitempty"`
	Generation int64  `json:"generation"`
}

// idleTime returns how long there is nothing to send, unless the status changes.
func (l *lease) idleTime() time.Duration {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.generation == 0 || l.reported != l.status() {
		return 0
	}
	return l.renewals.timeLeft()
}

// sync registers the instance, or renews it if that is due and reports its status if that has changed.
func (l *lease) sync(ctx context.Context) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.generation == 0 {
		return l.register(ctx)
	}
	var err error
	if l.renewals.timeLeft() <= 0 {
		err = l.renew(ctx)
	}
	if err == nil {
		err = l.report(ctx)
	}
	if hasCode(err, goneCodes...) {
		l.generation = 0
		return nil
	}
	return err
}

func (l *lease) isRegistered() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.generation != 0
}

func (l *lease) register(ctx context.Context) error {
	body, current := l.body, l.status()
	body.State, body.Reason = current.state, current.note
	if err := l.extend(ctx, call{method: http.MethodPut, path: l.path, body: body}); err != nil {
		return err
	}
	l.confirm(current)
	return nil
}

func (l *lease) renew(ctx context.Context) error {
	return l.extend(ctx, call{method: http.MethodPost, path: l.path + "/renew", query: l.query(), timeout: l.timeout()})
}

// extend sends a request whose answer begins a new time to live.
func (l *lease) extend(ctx context.Context, request call) error {
	var granted struct{ Generation, TTLSeconds int64 }
	if err := l.transport.do(ctx, request, &granted); err != nil {
		return err
	}
	l.generation = cmp.Or(l.generation, granted.Generation)
	l.interval = time.Duration(max(granted.TTLSeconds, 1)) * time.Second / 3
	l.renewals.granted(l.generation, l.interval)
	l.transport.renewals.CompareAndSwap(nil, &l.renewals)
	return nil
}

func (l *lease) report(ctx context.Context) error {
	current := l.status()
	if current == l.reported { // A repeated "passing" would end the drain of an operator.
		return nil
	}
	l.reported = status{} // A request that fails may still have been applied.
	body := stateBody{current.state, current.note, l.generation}
	request := call{method: http.MethodPut, path: l.path + "/state", body: body, timeout: l.timeout()}
	if err := l.transport.do(ctx, request, nil); err != nil {
		return err
	}
	l.confirm(current)
	return nil
}

func (l *lease) confirm(reported status) {
	l.reported = reported
	l.isDrained.Store(reported.state == stateDraining)
}

func (l *lease) deregister() error {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.transport.renewals.CompareAndSwap(&l.renewals, nil)
	if l.generation == 0 {
		return nil
	}
	request := call{method: http.MethodDelete, path: l.path, query: l.query(), timeout: l.timeout()}
	err := l.transport.do(context.Background(), request, nil)
	if hasCode(err, goneCodes...) || hasCode(err, "superseded") {
		return nil
	}
	return err
}

// timeout leaves time for another member after a frozen one, before the instance expires.
func (l *lease) timeout() time.Duration { return min(l.interval, l.transport.timeout) }

func (l *lease) query() url.Values {
	return url.Values{"generation": {strconv.FormatInt(l.generation, 10)}}
}
