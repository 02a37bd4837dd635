package leases

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// StopJobs implements child.Leases and service.Owners.
func (p *Part) StopJobs(ctx context.Context, names []process.Namespec) error {
	requests := p.requestSchedules(names, true)
	// A lease is long enough for an election of the voters.
	ctx, cancel := context.WithTimeout(ctx, p.lease)
	defer cancel()
	for p.NoMajority() == "" && ctx.Err() == nil {
		nextTurn := p.nextTurn()
		if isCommitted(p.view.Load(), requests) {
			return nil
		}
		select {
		case <-nextTurn:
		case <-ctx.Done():
		}
	}
	why := cmp.Or(p.NoMajority(), "the voters have not confirmed the stop")
	return rpc.NewFault(rpc.Failed, "the job is stopped only on "+p.base.NodeName()+", because "+why+
		". The other nodes keep running it until they hear of the stop; or stop it on one of them")
}

// ResumeJobs implements child.Leases and service.Owners.
func (p *Part) ResumeJobs(names []process.Namespec) { p.requestSchedules(names, false) }

// WithdrawStops implements child.Leases.
func (p *Part) WithdrawStops(names []process.Namespec) {
	histories := p.histories.get()
	p.ResumeJobs(slices.DeleteFunc(slices.Clone(names), func(ns process.Namespec) bool {
		state := histories[ns.String()].Schedule
		return !state.Stopped || state.Node != p.base.NodeName()
	}))
}

// requestSchedules records a user's stop or start of jobs on the disk, and has the driver pass it on.
func (p *Part) requestSchedules(names []process.Namespec, stopped bool) lease.Histories {
	requests := lease.Histories{}
	p.mu.Lock() // Two requests must not get the same clock.
	known := p.histories.get()
	for _, ns := range names {
		clock := max(time.Now().UnixMicro(), known[ns.String()].Schedule.Clock+1)
		state := lease.ScheduleState{Stopped: stopped, Clock: clock, Node: p.base.NodeName()}
		requests[ns.String()] = lease.History{Schedule: state}
	}
	p.histories.add(requests)
	p.mu.Unlock()
	p.nudge()
	for _, ns := range names {
		p.base.Supervisor.CheckLease(ns)
	}
	_ = p.base.InTime(p.histories.save) // The state folder reports a disk that does not answer.
	return requests
}

// nextTurn returns a channel that is closed when the driver has published its next view.
func (p *Part) nextTurn() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.turned == nil {
		p.turned = make(chan struct{})
	}
	return p.turned
}

// isCommitted reports whether a majority has the requests, or later ones. The view may be nil.
func isCommitted(v *lease.View, requests lease.Histories) bool {
	for name, h := range requests {
		if v == nil || h.Schedule.Supersedes(v.Committed[name].Schedule) {
			return false
		}
	}
	return true
}
