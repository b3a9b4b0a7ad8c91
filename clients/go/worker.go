package concord

import (
	"context"
	"errors"
	"log/slog"
	"math/rand/v2"
	"sync"
	"time"
)

// A frozen server is noticed after this time, plus the timeout.
const pollWait = 10 * time.Second

// worker repeats a step in a goroutine until it is closed, with a backoff after failures.
type worker struct {
	close func() error
}

// start runs step until the worker or the client is closed, and then finish.
func (c *Client) start(log *slog.Logger, step func(context.Context) error, finish func() error) (*worker, error) {
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	w := &worker{}
	w.close = sync.OnceValue(func() error {
		cancel()
		<-done
		err := finish()
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.workers, w)
		return err
	})

	c.mu.Lock()
	if c.workers == nil {
		c.mu.Unlock()
		close(done)
		defer c.transport.http.CloseIdleConnections()
		return nil, errors.Join(ErrClosed, w.close())
	}
	defer c.mu.Unlock()
	c.workers[w] = struct{}{}
	go func() {
		defer close(done)
		repeat(ctx, log, step)
	}()
	return w, nil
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
