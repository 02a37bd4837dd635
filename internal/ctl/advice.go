package ctl

import (
	"context"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/lib/transit"
)

// An adviceLog records the events of the running command that call for a next step. Copies of the control share it.
// A nil log records nothing. The fields are read without the lock, after the command has ended.
type adviceLog struct {
	mu sync.Mutex
	// printedErr is the last error that the command has printed instead of returning it.
	printedErr error
	// failedStarts names the processes, groups or applications that did not start.
	failedStarts []string
	// updatedGroups names the groups that update has added or changed.
	updatedGroups []string
	// hasReloaded is set if the daemon has read its files again, and foundChanges if it has found a difference in them.
	hasReloaded, foundChanges bool
}

func (l *adviceLog) record(change func()) {
	if l != nil {
		l.mu.Lock()
		defer l.mu.Unlock()
		change()
	}
}

func (l *adviceLog) recordError(err error) {
	if err != nil {
		l.record(func() { l.printedErr = err })
	}
}

func (l *adviceLog) recordFailedStart(name string) {
	l.record(func() { l.failedStarts = append(l.failedStarts, name) })
}

func (l *adviceLog) recordReload(found changes) {
	l.record(func() {
		l.hasReloaded = true
		if len(found.added)+len(found.changed)+len(found.removed) > 0 {
			l.foundChanges = true
		}
	})
}

func (l *adviceLog) recordUpdate(found changes) {
	l.record(func() { l.updatedGroups = slices.Concat(l.updatedGroups, found.added, found.changed) })
}

// adviseNextSteps prints the advice that follows a command which has reached the daemon.
func (c *control) adviseNextSteps(ctx context.Context, in *invocation) {
	ctx, cancel := transit.WithTimeout(ctx, suggestionTimeout)
	defer cancel()
	if in.addAdvice != nil {
		in.addAdvice(ctx, c, in)
	}
	if c.advice != nil && !c.isUnreachable {
		c.adviseOnConfig(ctx, in)
		c.adviseWhy(ctx, in)
		c.adviseOnClusterRefusal(ctx, c.advice.printedErr)
	}
}
