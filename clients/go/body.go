package concord

import (
	"errors"
	"io"
	"net/http"
	"sync"
)

// replayableBody gives the body of a request to one attempt after another.
type replayableBody struct {
	source io.ReadCloser
	reopen func() (io.ReadCloser, error) // nil for a stream, such as a file or a pipe
	isUsed bool
	loan   *loan // of a stream to the latest attempt
}

func (b *replayableBody) isEmpty() bool { return b.source == nil || b.source == http.NoBody }

func (b *replayableBody) next() (io.ReadCloser, error) {
	wasUsed := b.isUsed
	b.isUsed = true
	switch {
	case b.isEmpty(), b.reopen != nil && !wasUsed:
		return b.source, nil
	case b.reopen != nil:
		return b.reopen()
	case wasUsed && !b.loan.revoke():
		return nil, errors.New("concord: a part of the body is consumed, so no other instance can get the request")
	default:
		b.loan = &loan{source: b.source}
		return b.loan, nil
	}
}

// release follows the last attempt. A RoundTripper must see to it that the body is closed, whatever happens.
func (b *replayableBody) release() {
	switch {
	case b.loan != nil:
		b.loan.confirm()
	case !b.isUsed && !b.isEmpty():
		b.source.Close()
	}
}

// loan keeps a stream open when a transport closes it unread, which it does if it cannot connect. A transport may read
// and close from other goroutines, also after its RoundTrip has returned.
type loan struct {
	source io.ReadCloser

	mu       sync.Mutex
	isKept   bool // No other attempt gets the source, so Close closes it.
	isClosed bool
}

func (l *loan) Read(buffer []byte) (int, error) {
	l.mu.Lock()
	isClosed := l.isClosed
	l.isKept = l.isKept || !isClosed
	l.mu.Unlock()
	if isClosed {
		return 0, http.ErrBodyReadAfterClose
	}
	return l.source.Read(buffer)
}

func (l *loan) Close() error {
	l.mu.Lock()
	closesSource := l.isKept && !l.isClosed
	l.isClosed = true
	l.mu.Unlock()
	if closesSource {
		return l.source.Close()
	}
	return nil
}

// revoke takes the source back, and reports false if some of it may be read already.
func (l *loan) revoke() bool {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.isClosed = l.isClosed || !l.isKept
	return !l.isKept
}

// confirm leaves the source with this attempt, and makes up for a Close that was held back.
func (l *loan) confirm() {
	l.mu.Lock()
	closesSource := l.isClosed && !l.isKept
	l.isKept = true
	l.mu.Unlock()
	if closesSource {
		l.source.Close()
	}
}
