package concord

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"reflect"
	"runtime"
	"sync"
	"time"
)

// A frozen server is noticed after this time, plus the timeout.
const pollWait = 10 * time.Second

// worker repeats a step in a goroutine until it is closed, with a backoff after failures.
type worker struct {
	stop  func() error // cancels the step, and tells the servers
	done  chan struct{}
	limit time.Duration
}

// start runs step until the worker or the client is closed, and then finish. A cancelled step may still be running
// then, because its callback may be the caller of Close.
func (c *Client) start(log *slog.Logger, step func(context.Context) error, finish func() error) (*worker, error) {
	ctx, cancel := context.WithCancel(context.Background())
	w := &worker{done: make(chan struct{}), limit: c.callbackLimit}
	w.stop = sync.OnceValue(func() error {
		cancel()
		return finish()
	})

	c.mu.Lock()
	if c.closed {
		c.mu.Unlock()
		defer c.transport.http.CloseIdleConnections()
		return nil, errors.Join(ErrClosed, w.stop())
	}
	defer c.mu.Unlock()
	c.workers[w] = struct{}{}
	go func() {
		defer close(w.done)
		repeat(ctx, log, step)
		_ = w.stop() // Close reports the error. Until finish has ended, Client.Close must find the worker.
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.workers, w)
	}()
	return w, nil
}

func (w *worker) close() error { return errors.Join(w.stop(), w.wait()) }

// wait returns when the goroutine has ended. A callback does not wait: it would wait for itself, or for another
// callback that waits for it. The limit is for a callback that waits for the caller, for example for its lock.
func (w *worker) wait() error {
	if inWorker() {
		return nil
	}
	timer := time.NewTimer(w.limit)
	defer timer.Stop()
	select {
	case <-w.done:
		return nil
	case <-timer.C:
		return errors.New("concord: closed, but a callback is still running")
	}
}

// inWorker reports whether repeat is among the callers. Goroutines have no identity that could tell.
func inWorker() bool {
	name := runtime.FuncForPC(reflect.ValueOf(repeat).Pointer()).Name()
	for depth := 0; ; depth++ {
		pc, _, _, ok := runtime.Caller(depth)
		if !ok || runtime.FuncForPC(pc).Name() == name {
			return ok
		}
	}
}

func repeat(ctx context.Context, log *slog.Logger, step func(context.Context) error) {
	var backoff time.Duration
	for sleep(ctx, backoff/2+rand.N(backoff/2+1)) {
		err := step(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			if backoff == 0 {
				log.Warn("concord: retrying in the background", "error", err)
			}
			backoff = min(max(2*backoff, 200*time.Millisecond), 5*time.Second)
		case backoff > 0:
			log.Info("concord: connected again")
			backoff = 0
		}
	}
}

// sleep reports whether ctx is still live afterwards.
func sleep(ctx context.Context, duration time.Duration) bool {
	timer := time.NewTimer(duration)
	defer timer.Stop()
	select {
	case <-ctx.Done():
	case <-timer.C:
	}
	return ctx.Err() == nil
}
