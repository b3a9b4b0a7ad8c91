package concord

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"time"
)

const goodbyeTimeout = 500 * time.Millisecond // An outage must not delay the end of a service.

// follower feeds a subscription from long polls, reports to the server, and keeps the last known good file.
// After the start, only its worker uses it.
type follower[T any] struct {
	subscription *Subscription[T]
	transport    *transport
	log          logger
	view         view
	request      call
	file         *cacheFile
	yield        func(func()) // runs code of the program
	validator    string       // empty if the server should ask no questions
	reportsUsage bool
	respondent   respondent

	position  string
	base      patchBase
	retry     int64
	report    report
	first     *node
	applied   *snapshot
	hasWarned bool // that secrets are not saved
}

func newFollower[T any](client *Client, v view, s *Subscription[T]) (*follower[T], error) {
	f := &follower[T]{
		subscription: s,
		transport:    client.transport,
		log:          client.log.with("scope", v.scope),
		view:         v,
		request:      v.poll(),
		yield:        func(call func()) { call() },
		position:     "0",
	}
	f.request.query.Set("host", client.host)
	f.request.query.Set("workload", client.host)
	f.request.query.Set("pid", strconv.Itoa(os.Getpid()))
	f.request.query.Set("instance", fmt.Sprintf("%s-%d-%08x", client.host, os.Getpid(), rand.Uint32()))
	if v.cacheFile == "" {
		f.file = client.cache.file(v.key(), v.key())
		return f, nil
	}
	path, err := filepath.Abs(v.cacheFile)
	if err != nil {
		return nil, fmt.Errorf("concord: %w", err)
	}
	f.file = client.cache.fileAt(path, v.key())
	return f, nil
}

// begin gets the first settings, from a server or else from the file.
func (f *follower[T]) begin(ctx context.Context) error {
	var saved snapshot
	hasFile := f.file.load(&saved)
	if hasFile { // A member that is behind the file must not answer with older settings.
		f.position = strconv.FormatInt(saved.Revision, 10)
	}
	err := f.follow(ctx, 0)
	if f.applied != nil {
		return nil
	}
	if err == nil {
		err = fmt.Errorf("%w: the first answer has no settings", ErrUnavailable)
	}
	if hasFile && (errors.Is(err, ErrUnavailable) || errors.Is(err, ErrRejected)) {
		fileErr := f.apply(&saved)
		if fileErr == nil {
			if f.report.Rejected == nil {
				f.position = saved.position()
			}
			f.log().Warn("concord: starting with the last known good file", "release", saved.Release, "error", err)
			return nil
		}
		err = errors.Join(err, fileErr)
	}
	if f.report.Rejected != nil {
		if _, err := f.poll(ctx, 0); err != nil {
			f.log().Warn("concord: cannot report the rejection", "error", err)
		}
	}
	return err
}

// start follows releases in the background, until the subscription or the client is closed.
func (f *follower[T]) start(client *Client) error {
	w := &worker{log: f.log, step: f.step, finish: f.sayGoodbye}
	f.yield = w.yield
	f.subscription.close = func() error { return w.close() }
	return client.start(w)
}

func (f *follower[T]) step(ctx context.Context) error {
	err := f.follow(ctx, pollWait)
	if errors.Is(err, ErrRejected) {
		f.log().Warn("concord: keeping the settings; 'concord config instances' shows why", "error", err)
		return nil
	}
	return err
}

// poll sends the whole report each time, because it may reach another member.
func (f *follower[T]) poll(ctx context.Context, wait time.Duration) (*answer, error) {
	body := f.report
	f.report.Answer = nil
	if f.applied != nil {
		body.Applied = &verdict{Version: f.applied.Version, Release: f.applied.Release}
	}
	request := f.request.waiting(wait)
	request.body = body
	request.query.Set("from", f.position)
	if f.validator != "" {
		request.query.Set("validator", f.validator)
	}
	if body.Rejected != nil { // After a later retry, the answer has the settings again.
		request.query.Set("retry", strconv.FormatInt(f.retry, 10))
	}
	if f.base.version != "" {
		request.query.Set("base", f.base.version)
	}
	if held := f.transport.renewals.Load(); held != nil && wait > 0 {
		defer held.hold(&request)()
	}
	var a answer
	if err := f.transport.do(ctx, request, &a); err != nil {
		return nil, err
	}
	return &a, f.base.complete(&a)
}

// follow polls once, and takes the answer.
func (f *follower[T]) follow(ctx context.Context, wait time.Duration) error {
	a, err := f.poll(ctx, wait)
	if err != nil {
		return err
	}
	f.position = a.ID
	if a.Question != nil {
		f.report.Answer = f.respondent.replyTo(ctx, a.Question, func(settings *node) error {
			_, _, err := f.subscription.build(settings)
			return err
		})
	}
	switch {
	case f.applied != nil && f.applied.Version == a.Version:
		f.applied.Release, f.applied.Revision = a.Release, a.Revision
		f.subscription.release.Store(a.Release)
	case a.Settings == nil:
		return nil
	default:
		for _, problem := range a.Problems {
			f.log().Warn("concord: the release has a problem", "problem", problem)
		}
		if err := f.apply(&a.snapshot); err != nil {
			f.report.Rejected, f.retry = &verdict{a.Version, a.Release, reasonOf(errors.Unwrap(err))}, a.Retry
			return err
		}
	}
	f.report.Rejected = nil
	if a.Settings != nil {
		f.applied.Secrets = a.Secrets
	}
	// A staged release may still be taken back. And nothing may be written after Close.
	if !a.Staged && ctx.Err() == nil {
		f.save()
	}
	return nil
}

func (f *follower[T]) apply(next *snapshot) error {
	var usage *keyUsage
	var err error
	settings := next.tree()
	f.yield(func() { usage, err = f.subscription.apply(settings, next.Release) })
	if err != nil {
		return &rejection{f.view.scope, next.Release, err}
	}
	if f.applied == nil {
		f.first = settings
	}
	f.applied, f.report.Changed = next, changedKeys(f.first, settings)
	if f.reportsUsage {
		f.report.Usage = usage.trimmed()
	}
	return nil
}

func (f *follower[T]) save() {
	if f.file.path == "" {
		return
	}
	if !f.applied.mayHaveSecrets() || f.file.cache.savesSecrets {
		f.file.save(&savedSettings{f.file.header, *f.applied})
		return
	}
	f.file.remove() // It would start the service with outdated settings.
	if !f.hasWarned {
		f.hasWarned = true
		f.log().Warn("concord: settings that may have secrets are not saved, so a start during an outage will fail; " +
			"to save them unencrypted, set CONCORD_CACHE_SECRETS=true or use WithCacheSecrets")
	}
}

func (f *follower[T]) sayGoodbye() error {
	// The token source gets as much time as an endpoint.
	ctx, cancel := context.WithTimeout(context.Background(), goodbyeTimeout*time.Duration(f.transport.attempts()+1))
	defer cancel()
	goodbye := f.request
	goodbye.path, goodbye.timeout = f.view.path+"goodbye", goodbyeTimeout
	if err := f.transport.do(ctx, goodbye, nil); err != nil {
		f.log().Info("concord: no server has taken the goodbye", "error", err)
	}
	return nil
}
