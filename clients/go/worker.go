package concord

import (
	"context"
	"errors"
	"math/rand/v2"
	"sync"
	"time"
)

// A frozen server is noticed after this time, plus the timeout.
const pollWait = 10 * time.Second

// worker repeats a step in a goroutine until it is closed, with a backoff after failures.
type worker struct {
	log    logger
	step   func(context.Context) error
	drain  func()       // optional; runs before the steps end, and may be called many times
	finish func() error // optional; runs once, after the last step

	busy  sync.Mutex // is held during a step, except while the step calls the program
	close func() error
}

// start runs a worker until it or the client is closed.
func (c *Client) start(w *worker) error {
	ctx, cancel := context.WithCancel(context.Background())
	w.close = sync.OnceValue(func() error {
		defer c.forget(w)
		if w.drain != nil {
			w.drain()
		}
		cancel()
		w.busy.Lock()
		defer w.busy.Unlock()
		if w.finish == nil {
			return nil
		}
		return w.finish()
	})
	if !c.remember(w) {
		defer c.transport.http.CloseIdleConnections()
		return errors.Join(ErrClosed, w.close())
	}
	go w.repeat(ctx)
	return nil
}

func (w *worker) repeat(ctx context.Context) {
	var backoff time.Duration
	for sleep(ctx, backoff/2+rand.N(backoff/2+1)) {
		err := w.stepOnce(ctx)
		switch {
		case ctx.Err() != nil:
			return
		case err != nil:
			if backoff == 0 {
				w.log().Warn("concord: retrying in the background", "error", err)
			}
			backoff = min(max(2*backoff, 200*time.Millisecond), 5*time.Second)
		case backoff > 0:
			w.log().Info("concord: connected again")
			backoff = 0
		}
	}
}

func (w *worker) stepOnce(ctx context.Context) error {
	w.busy.Lock()
	defer w.busy.Unlock()
	if err := ctx.Err(); err != nil {
		return err
	}
	return w.step(ctx)
}

// yield lets a step call code of the program. Close does not wait for that code, which may itself call Close, or wait
// for a lock of the caller of Close. So the step must check its context afterwards.
func (w *worker) yield(call func()) {
	w.busy.Unlock()
	defer w.busy.Lock()
	call()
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
