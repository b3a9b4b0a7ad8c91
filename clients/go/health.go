package concord

import (
	"context"
	"fmt"
	"strings"
	"time"
	"unicode"
)

// State is the health of an instance.
type State string

// Only instances that are passing or have a warning get calls.
const (
	StateStarting State = "starting" // It is not ready yet.
	StatePassing  State = "passing"
	StateWarning  State = "warning" // It works, but needs attention.
	StateCritical State = "critical"

	stateDraining State = "draining"
)

func (s State) check() error {
	switch s {
	case StateStarting, StatePassing, StateWarning, StateCritical:
		return nil
	default:
		return fmt.Errorf("concord: the state %q is not starting, passing, warning or critical", s)
	}
}

const noteUnitsMax = 512 // The server refuses a note with more UTF-16 code units.

// status is what an instance says about itself.
type status struct {
	state State
	note  string
}

// newStatus makes the note a line that the server takes. Otherwise a long error would leave the instance passing.
func newStatus(state State, note string) status {
	var line strings.Builder
	units := 0
	for _, r := range note {
		if units++; r > 0xFFFF {
			units++
		}
		if units > noteUnitsMax {
			break
		}
		if unicode.IsControl(r) {
			r = ' '
		}
		line.WriteRune(r)
	}
	return status{state, line.String()}
}

// healthCheck calls a function of the program, which may hang or panic.
type healthCheck struct {
	call              func(context.Context) error
	interval, timeout time.Duration
	running           chan error // of a call that has outlasted its timeout
}

// watch passes on the result of a check after each interval, until ctx ends.
func (h *healthCheck) watch(ctx context.Context, report func(status)) {
	for sleep(ctx, h.interval) {
		if result := h.run(ctx); ctx.Err() == nil {
			report(result)
		}
	}
}

// run starts no second call while one hangs. It ignores a late result, or a slow instance would pass every other check.
func (h *healthCheck) run(ctx context.Context) status {
	late := status{StateCritical, "the health check has not ended in time"}
	if h.running != nil && len(h.running) == 0 {
		return late
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout)
	defer cancel()
	result := make(chan error, 1)
	h.running = result
	go func() { result <- recovered(func() error { return h.call(ctx) }) }()
	select {
	case err := <-h.running:
		h.running = nil
		if err != nil {
			return newStatus(StateCritical, err.Error())
		}
		return status{state: StatePassing}
	case <-ctx.Done():
		return late
	}
}
