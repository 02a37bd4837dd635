package clustertest

import (
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// This file simulates how a node replaces its spared replicas later. It follows spared.go in internal/apps/deploy.

// sparedRetryPause stands for the daemon's tick, which paces the attempts.
const sparedRetryPause = time.Second

// outdatedSpared returns the spared replicas that still lack the version in use.
func (d *appDriver) outdatedSpared() []*child {
	outdated, _ := divide(d.spared, func(ch *child) bool {
		return slices.Contains(d.procs, ch) && ch.info.Replica.Version != d.inUse.Number
	})
	return outdated
}

// findDueSpared returns a spared replica that should be replaced now, or nil.
func (d *appDriver) findDueSpared() *child {
	for _, ch := range d.outdatedSpared() {
		p := d.core.View().Program(ch.programName())
		if p == nil {
			continue
		}
		for _, r := range p.Replicas {
			r.IsSpared = r.Name == ch.info.Namespec() && r.Nick == d.label // Simulated nodes do not publish this.
			if p.IsReplacementDue(r) {
				return ch
			}
		}
	}
	return nil
}

func (d *appDriver) retrySpared() {
	if d.rollouts != nil && d.w.now >= d.nextSparedRetry && d.findDueSpared() != nil {
		d.nextSparedRetry = d.w.now + sparedRetryPause
		d.dispatch(func(c *rollout.Core) { c.RetrySpared(d.story.subject) })
	}
}

// replaceSpared performs the task ReplaceSpared.
func (d *appDriver) replaceSpared(r *routine) {
	if ch := d.findDueSpared(); ch != nil {
		d.trial = &trial{isLenient: true}
		d.replaceReplicas(r, []*child{ch})
	}
}
