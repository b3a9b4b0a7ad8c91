package concord

import (
	"context"
	"fmt"
	"hash/crc32"
	"io"
	"os"
	"reflect"
	"sync"
	"sync/atomic"
	"time"
)

const questionTimeout = 2 * time.Second // The server waits no longer for an answer.

// question asks whether the service would accept settings that are not published.
type question struct {
	snapshot
	ID string
}

// reply answers a question.
type reply struct {
	ID       string `json:"id"`
	Accepted *bool  `json:"accepted,omitempty"` // nil if the service cannot tell
	Reason   string `json:"reason,omitempty"`
}

// respondent validates questions in a goroutine, because a validator that hangs must not hold up releases.
type respondent struct{ isBusy atomic.Bool }

// replyTo starts no second call of check while one hangs.
func (r *respondent) replyTo(ctx context.Context, q *question, check func(settings *node) error) *reply {
	if r.isBusy.Swap(true) {
		return &reply{ID: q.ID}
	}
	result := make(chan *reply, 1)
	go func() {
		err := check(q.tree())
		accepted := err == nil
		known := &reply{ID: q.ID, Accepted: &accepted}
		if err != nil {
			known.Reason = reasonOf(err)
		}
		r.isBusy.Store(false)
		result <- known
	}()
	ctx, cancel := context.WithTimeout(ctx, questionTimeout)
	defer cancel()
	select {
	case known := <-result:
		return known
	case <-ctx.Done():
		return &reply{ID: q.ID}
	}
}

// validatorOf identifies the code that validates a T. The server asks one instance for each such text.
func validatorOf[T any]() string {
	return fmt.Sprintf("%08x%08x", programChecksum(), crc32.ChecksumIEEE([]byte(reflect.TypeFor[T]().String())))
}

// programChecksum is 0 if the executable cannot be read. The build info would not do: many builds have no revision.
var programChecksum = sync.OnceValue(func() uint32 {
	path, err := os.Executable()
	if err != nil {
		return 0
	}
	file, err := os.Open(path)
	if err != nil {
		return 0
	}
	defer file.Close()
	checksum := crc32.NewIEEE()
	if _, err := io.Copy(checksum, file); err != nil {
		return 0
	}
	return checksum.Sum32()
})
