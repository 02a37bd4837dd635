package cluster

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// A restart with ControlReplicas.Soak soaks every new child, including that of a spare. The soak is that of changed
// secrets (see replica_restart_soak.go), but the Core times it. Each program begins with a single replica, and
// continues within its budget once that replica has passed.

// childSoak is the soak of one replica in such a restart.
type childSoak struct {
	soakRun
	end time.Time
}

// advanceChildSoaks begins, watches and ends the soaks of the new children, and halts the restart if one has failed.
func (r *replicaRestart) advanceChildSoaks(targets []*restartTarget, state *requestState) {
	if r.control.Soak == 0 {
		return
	}
	for _, t := range targets {
		if l := t.layout; l.view.IsService() {
			if l.spare != nil && r.spares.stages[l.name] != 0 {
				r.beginChildSoak(l, l.spare.replica, true)
			}
			if !t.isOld {
				r.beginChildSoak(l, t.replica, t.isOrdered)
			}
		}
	}
	s := r.scheduler
	r.childSoaks = slices.DeleteFunc(r.childSoaks, func(c *childSoak) bool {
		if c.isSoaking() {
			l := s.layoutOf(c.soak.Program)
			if l == nil {
				return true
			}
			r.watchSoak(l, &c.soakRun, c.hasEndedAsBefore)
		}
		return c.soak == nil
	})
	for _, c := range r.childSoaks {
		c.hasPassed = c.hasPassed || c.isSoaking() && !c.end.After(s.core.currentTime())
		switch {
		case c.hasPassed:
			state.steps++
		case c.isSoaking():
			s.wake(s.layoutOf(c.soak.Program).program, c.end)
			state.isWaiting = true
			state.awaitsSoak = true
		default:
			r.haltReason = cmp.Or(r.haltReason, fmt.Sprintf("%s has failed its soak: %s", c.describeSubject(), c.failure))
		}
	}
}

// beginChildSoak begins the soak of a replica that has become RUNNING, unless it has one. isOwn is true if this restart
// has caused the start.
func (r *replicaRestart) beginChildSoak(l *layout, subject *replica, isOwn bool) {
	if r.haltReason != "" || r.childSoakOf(l.name, subject) != nil || !subject.holder().isReady() {
		return
	}
	s := r.scheduler
	c := &childSoak{end: s.core.currentTime().Add(r.control.Soak)}
	c.begin(s, l, subject)
	if info := subject.holder().info; isOwn && info.Repairs > 0 {
		c.failure = "its node has had to start it again; see supervisorctl crash " + shellword.Quote(l.name.String())
	}
	r.childSoaks = append(r.childSoaks, c)
}

// childSoakOf returns the soak of a replica, or nil.
func (r *replicaRestart) childSoakOf(program process.Namespec, subject *replica) *childSoak {
	for _, c := range r.childSoaks {
		if c.subject == subject.id() && c.soak.Program == program {
			return c
		}
	}
	return nil
}

// needsFirstChildSoak reports whether the restart soaks each child, and no child of the program has passed yet.
func (r *replicaRestart) needsFirstChildSoak(l *layout) bool {
	hasPassed := func(c *childSoak) bool { return c.hasPassed && c.soak.Program == l.name }
	return r.control.Soak > 0 && !slices.ContainsFunc(r.childSoaks, hasPassed)
}

// compareStarts orders two old children by the time of their starts.
func compareStarts(a, b *restartTarget) int { return cmp.Compare(a.view.Info.Start, b.view.Info.Start) }
