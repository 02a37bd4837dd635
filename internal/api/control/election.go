package control

import (
	"context"
	"errors"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/legacy"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// electionTimeout is how long a command waits for the end of an election and of the distribution that follows it.
	electionTimeout = 30 * time.Second
	// longWait is the time after which a user would wonder what the command is doing.
	longWait = 2 * time.Second
	// electionPause is the time between two attempts. Supvisors' API has no method that waits for a state.
	electionPause = 200 * time.Millisecond
)

// ElectionWaiter lets one command wait out the states ELECTION and DISTRIBUTION, through which the cluster passes
// whenever a node joins. After one wait has timed out, the command does not wait again. A nil ElectionWaiter never
// waits. It is safe for concurrent use.
type ElectionWaiter struct {
	// OnLongWait, if not nil, is called once when a wait has lasted for longWait.
	OnLongWait func(limit time.Duration)

	hasTimedOut atomic.Bool
	noticeOnce  sync.Once
}

// Retry repeats a call while one of the two states refuses it, and returns the last error. A refused call has had no
// effect.
func (w *ElectionWaiter) Retry(ctx context.Context, call func() error) (err error) {
	w.waitWhile(ctx, func() bool {
		err = call()
		return isRefusedForNow(err)
	})
	return err
}

// Wrap returns a function that makes each call with Retry.
func (w *ElectionWaiter) Wrap(call CallFunc) CallFunc {
	return func(ctx context.Context, node, method string, out any, args ...any) error {
		return w.Retry(ctx, func() error { return call(ctx, node, method, out, args...) })
	}
}

// waitWhile calls mustWait at least once, and again until it returns false or the time is up.
func (w *ElectionWaiter) waitWhile(ctx context.Context, mustWait func() bool) {
	began := time.Now()
	for mustWait() && w != nil {
		if time.Since(began) >= longWait && w.OnLongWait != nil {
			w.noticeOnce.Do(func() { w.OnLongWait(electionTimeout) })
		}
		if time.Since(began) >= electionTimeout {
			w.hasTimedOut.Store(true)
		}
		if w.hasTimedOut.Load() || !wakeup.Sleep(ctx, electionPause) {
			return
		}
	}
}

func isRefusedForNow(err error) bool {
	fault, isFault := errors.AsType[*rpc.Fault](err)
	if !isFault || fault.Code != rpc.BadSupvisorsState {
		return false
	}
	state := legacy.RefusingState(fault.Text)
	return state == "ELECTION" || state == "DISTRIBUTION"
}

// awaitLocations waits for the end of an election that would make the operation reject a process, or restart a group
// without its sequence. An operation on chosen nodes or on unmanaged processes needs no Master, and does not wait.
func (o *operation) awaitLocations(ctx context.Context, verb ops.Verb, words []string) {
	needsMaster := func(l Location) bool {
		return l.Doubt != "" && slices.ContainsFunc(words, func(word string) bool {
			isGroupRestart := verb == ops.Restart && IsSelection(word)
			isLocalStop := verb == ops.Stop && word == "all"
			isAffected := len(l.Running) == 0 || isGroupRestart
			return Selects(word, shortName(l.Group, l.Name)) && !isLocalStop && isAffected
		})
	}
	if o.node != "" || len(o.locations.Names(needsMaster)) == 0 {
		return
	}
	o.elections.waitWhile(ctx, func() bool {
		// The state is read first, so that the locations are never older than the end of the election.
		isElecting := o.isElecting(ctx)
		return o.relocate(ctx) && isElecting && len(o.locations.Names(needsMaster)) > 0
	})
}

func (o *operation) isElecting(ctx context.Context) bool {
	var server struct {
		State string `xmlrpc:"fsm_statename"`
	}
	err := o.call(ctx, "supvisors.get_supvisors_state", &server)
	return err == nil && server.State == "ELECTION"
}
