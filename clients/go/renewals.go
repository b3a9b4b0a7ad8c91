package concord

import (
	"fmt"
	"strconv"
	"sync"
	"time"
)

// renewals is the schedule of a lease. A waiting poll can have the server follow it, so that the instance needs no
// second connection. The lease renews itself whenever the server's confirmation stays away.
type renewals struct {
	name string // SERVICE/ID

	mu         sync.Mutex // is never held during a request, because polls must not wait for the lease
	generation int64
	interval   time.Duration
	due        time.Time
	patience   time.Duration // how late a confirmation may be
	isHeld     bool
}

// granted notes a renewal by the lease itself.
func (r *renewals) granted(generation int64, interval time.Duration) {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.generation, r.interval, r.due, r.patience = generation, interval, time.Now().Add(interval), 0
}

// timeLeft is the time until the lease must renew itself.
func (r *renewals) timeLeft() time.Duration {
	r.mu.Lock()
	defer r.mu.Unlock()
	return time.Until(r.due) + r.patience
}

// hold makes a poll renew the lease, unless another one does. Call release when the poll has ended.
func (r *renewals) hold(poll *call) (release func()) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.isHeld {
		return func() {}
	}
	r.isHeld, r.patience = true, r.interval/2
	generation, dueIn := r.generation, max(time.Until(r.due), 0)
	scheduled := time.Now().Add(dueIn)
	poll.query.Set("renew", r.name)
	poll.query.Set("generation", strconv.FormatInt(generation, 10))
	poll.query.Set("renewIn", fmt.Sprint(dueIn.Milliseconds(), "ms"))
	poll.onSpace = func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		// A confirmation that is read late says nothing about the present.
		scheduled = time.Now().Add(min(time.Until(scheduled), 0) + r.interval)
		if generation == r.generation && scheduled.After(r.due) {
			r.due = scheduled
		}
	}
	return func() {
		r.mu.Lock()
		defer r.mu.Unlock()
		r.isHeld = false
	}
}
