package leases

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rpc"
)

// StopJobs implements child.Leases and api.Owners.
func (p *Part) StopJobs(ctx context.Context, names []process.Namespec) error {
	requests := p.requestSchedules(names, scheduleRequest{isStop: true, isStopOfAll: supervisor.IsStopOfAll(ctx)})
	// One lease duration is long enough for the voters to elect a leader.
	ctx, cancel := context.WithTimeout(ctx, p.duration())
	defer cancel()
	for p.NoMajority() == "" && ctx.Err() == nil {
		stepDone := p.nextStep()
		if isCommitted(p.view.Load(), requests) {
			return nil
		}
		select {
		case <-stepDone:
		case <-ctx.Done():
		}
	}
	reason := cmp.Or(p.NoMajority(), "the voters have not confirmed the stop")
	return rpc.NewFault(rpc.Failed, "the job is stopped only on "+p.deps.Cluster.Nick()+", because "+reason+
		". The other nodes keep running it until they learn of the stop; or stop it on one of them")
}

// ResumeJobs implements child.Leases and api.Owners.
func (p *Part) ResumeJobs(names []process.Namespec) { p.requestSchedules(names, scheduleRequest{}) }

// WithdrawStops implements child.Leases.
func (p *Part) WithdrawStops(names []process.Namespec) {
	histories := p.histories.get()
	p.ResumeJobs(slices.DeleteFunc(slices.Clone(names), func(ns process.Namespec) bool {
		state := histories[ns.String()].Schedule
		return !state.Stopped || state.Node != p.deps.Cluster.Nick()
	}))
}

// scheduleRequest is a user's request for the schedules of jobs. The zero value resumes them.
type scheduleRequest struct{ isStop, isStopOfAll bool }

// requestSchedules persists a user's request to stop or resume scheduled jobs, and wakes the driver to
// replicate it.
func (p *Part) requestSchedules(names []process.Namespec, request scheduleRequest) lease.Histories {
	requests := lease.Histories{}
	p.mu.Lock() // The lock keeps two requests from getting the same timestamp.
	known := p.histories.get()
	for _, ns := range names {
		before := known[ns.String()].Schedule
		clock := max(time.Now().UnixMicro(), before.Clock+1)
		state := lease.ScheduleState{Stopped: request.isStop, Clock: clock, Node: p.deps.Cluster.Nick()}
		isStoppedByName := before.Stopped && before.StoppedByAllOn == ""
		if request.isStopOfAll && !isStoppedByName {
			state.StoppedByAllOn = before.StoppedByAllOn.With(state.Node)
		}
		requests[ns.String()] = lease.History{Schedule: state}
	}
	p.histories.add(requests)
	p.mu.Unlock()
	p.wakeLoop()
	for _, ns := range names {
		p.deps.supervisor.CheckLease(ns)
	}
	_ = statedir.AwaitDisk(p.deps.State, p.histories.save) // The state folder itself reports an unresponsive disk.
	return requests
}

// nextStep returns a channel that is closed when the driver has published its next view.
func (p *Part) nextStep() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.stepDone == nil {
		p.stepDone = make(chan struct{})
	}
	return p.stepDone
}

// isCommitted reports whether a majority of the voters has stored the requests, or newer requests for the same
// jobs. v may be nil.
func isCommitted(v *lease.View, requests lease.Histories) bool {
	for name, h := range requests {
		if v == nil || h.Schedule.Supersedes(v.Committed[name].Schedule) {
			return false
		}
	}
	return true
}
