package agreement

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/process"
)

// inbox holds start commands and stop reasons until the history has processed them. They arrive separately from
// the process events, so timestamps determine the order between the two.
type inbox struct {
	// wake is signaled after a command was added to starts.
	wake chan struct{}

	mu     sync.Mutex
	starts []start
	// applied counts the leading elements of starts that were processed but are not published yet.
	applied int
	// causes has the reasons for imminent stops. A key without a process name stands for the whole group.
	causes map[process.Namespec]cause
}

// start is a command of the cluster to start a process. id becomes the ID of the agreement, if the command
// creates one.
type start struct {
	at    time.Time
	id    string
	order cluster.Order
}

// cause is the reason why a process or an application stops.
type cause struct {
	at     time.Time
	reason int
	text   string
	// earlyReason, if not zero, replaces reason while the application has not completely started.
	earlyReason int
	// willRestart is true if the application restarts on this node at once, so that its agreement continues.
	willRestart bool
}

func newInbox() inbox {
	return inbox{wake: make(chan struct{}, 1), causes: map[process.Namespec]cause{}}
}

// Ordered records a command of the cluster that this node is about to execute. It does not block.
func (h *History) Ordered(o cluster.Order) {
	now := time.Now()
	switch {
	case o.Action.Stops():
		h.inbox.stop(o.Namespec, causeOfOrder(o, now))
	case o.Action.Starts():
		h.inbox.start(start{at: now, id: h.newID(o.Namespec.Group), order: o})
	}
}

// causeOfOrder returns the stop reason for a stop command of the cluster.
func causeOfOrder(o cluster.Order, now time.Time) cause {
	c := cause{at: now, reason: Requested, text: o.Cause.String()}
	switch o.Cause.Kind {
	case cluster.ByDrain:
		c.reason = Unconfigured
	case cluster.ByFailure:
		c.earlyReason = DependencyFailed
	}
	return c
}

// Because records why the processes of an application are about to be stopped. reason is one of the reason
// codes of this package, and text is optional detail. The reason applies until the application has stopped or
// starts again. Because does not block.
func (h *History) Because(group string, reason int, text string) {
	h.inbox.stop(process.Namespec{Group: group}, cause{at: time.Now(), reason: reason, text: text})
}

// Restarting records that an application is about to be restarted on this node, so that its agreement
// continues. It does not block.
func (h *History) Restarting(group string) {
	h.inbox.stop(process.Namespec{Group: group}, cause{at: time.Now(), reason: UserRequested, willRestart: true})
}

// newID returns the identifier of a new agreement.
func (h *History) newID(group string) string {
	self := h.cfg.Node()
	sum := sha256.New()
	for _, text := range []string{self.Org, group, self.ID, rand.Text()} {
		sum.Write([]byte(text + "\x00"))
	}
	return hex.EncodeToString(sum.Sum(nil))
}

func (a *inbox) stop(ns process.Namespec, c cause) {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.causes[ns] = c
}

func (a *inbox) start(s start) {
	a.mu.Lock()
	a.starts = append(a.starts, s)
	a.mu.Unlock()
	wakeup.Send(a.wake)
}

// next returns the oldest unprocessed start command, if due returns true for it.
func (a *inbox) next(due func(start) bool) (start, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.applied == len(a.starts) || !due(a.starts[a.applied]) {
		return start{}, false
	}
	a.applied++
	return a.starts[a.applied-1], true
}

// dropApplied removes the start commands whose effects have been published.
func (a *inbox) dropApplied() {
	a.mu.Lock()
	defer a.mu.Unlock()
	a.starts = slices.Delete(a.starts, 0, a.applied)
	a.applied = 0
}

// pendingAgreementID returns the agreement ID of an unpublished start command for the group.
func (a *inbox) pendingAgreementID(group string) (string, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, s := range a.starts {
		if s.order.Namespec.Group == group {
			return s.id, true
		}
	}
	return "", false
}

// causeOf returns the recorded reason why a process stopped at the time stop; the zero time means now. A reason
// recorded for the whole group since start takes precedence over a reason for the process.
func (a *inbox) causeOf(ns process.Namespec, start, stop time.Time) (cause, bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if c, found := a.causes[process.Namespec{Group: ns.Group}]; found && !c.at.Before(start) &&
		(stop.IsZero() || !c.at.After(stop)) {
		return c, true
	}
	c, found := a.causes[ns]
	return c, found && (stop.IsZero() || !c.at.After(stop))
}

// forget drops the stop reason of a process or group, unless it was recorded after until.
func (a *inbox) forget(ns process.Namespec, until time.Time) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.causes[ns].at.After(until) {
		delete(a.causes, ns)
	}
}

// before reports whether the start command preceded a state change, and so may have caused it. Changes without
// a timestamp of their own are dated by the start of the process.
func (s start) before(c process.Change) bool {
	at := c.Info.Start
	if (c.Info.State.IsStopped() || c.Info.State == process.Backoff) && c.Info.Stop.After(at) {
		at = c.Info.Stop
	}
	return !s.at.After(at)
}
