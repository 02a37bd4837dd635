package leases

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// StopJobs implements child.Leases and api.Owners.
func (p *Part) StopJobs(ctx context.Context, cmd intent.Command, names []process.Namespec) error {
	stop := scheduleRequest{isStop: true, isStopOfAll: cmd.IsStopOfAll(), mayBeginUpdate: cmd.Via != intent.ByName}
	requests := p.requestSchedules(names, stop)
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
	histories, view := p.histories.get(), p.deps.Cluster.View()
	isElsewhere := func(at cluster.ProcessAt) bool { return at.Identifier != view.Self.Identifier }
	var withdrawn []process.Namespec
	p.mu.Lock()
	for _, ns := range names {
		state, job := histories[ns.String()].Schedule, view.Process(ns)
		wasLastSection := job == nil || !slices.ContainsFunc(job.Infos, isElsewhere)
		isLocalStop := state.Stopped && state.Node == p.deps.Cluster.Nick()
		if isLocalStop && (wasLastSection || p.tentativeStops[ns].covers(state)) {
			withdrawn = append(withdrawn, ns)
		}
		delete(p.tentativeStops, ns)
	}
	p.mu.Unlock()
	p.ResumeJobs(withdrawn)
}

// A tentativeStop is a stop of several processes that has paused a job, and may be the beginning of an update.
type tentativeStop struct {
	clock int64 // clock is that of the stop's lease.ScheduleState.
	until time.Time
}

// covers reports whether the stop is the one in force, and is recent enough for an update.
func (t tentativeStop) covers(state lease.ScheduleState) bool {
	return t.clock == state.Clock && time.Now().Before(t.until)
}

// noteTentativeStop lets WithdrawStops undo the stop of a local job. The caller must hold p.mu.
func (p *Part) noteTentativeStop(ns process.Namespec, state lease.ScheduleState) {
	if job, err := p.deps.supervisor.Process(ns); err == nil {
		until := time.Now().Add(job.Spec.StopTimeout() + cluster.RemovalTimeout)
		p.tentativeStops[ns] = tentativeStop{clock: state.Clock, until: until}
	}
}

// Book implements child.Leases.
func (p *Part) Book(name process.Namespec) intent.Book {
	state := p.histories.get()[name.String()].Schedule
	r := intent.Record{Name: name, Version: state.Version()}
	switch {
	case state.Stopped:
		r.Want = intent.Stop
	case state.Clock != 0:
		r.Want = intent.Run
	}
	if state.StoppedByAllOn != "" {
		r.Via = intent.ByAll
		r.IsStopOfAllHere = state.StoppedByAllOn.Has(p.deps.Cluster.Nick())
	}
	return intent.Book{r}
}

// scheduleRequest is a user's request for the schedules of jobs. The zero value resumes them.
type scheduleRequest struct{ isStop, isStopOfAll, mayBeginUpdate bool }

// requestSchedules persists a user's request to stop or resume scheduled jobs, and wakes the driver to
// replicate it.
func (p *Part) requestSchedules(names []process.Namespec, request scheduleRequest) lease.Histories {
	requests := lease.Histories{}
	outlastsRun := p.deps.Config.Supervisord.RestoreState
	p.mu.Lock() // The lock keeps two requests from getting the same timestamp.
	known := p.histories.get()
	for _, ns := range names {
		before := known[ns.String()].Schedule
		clock := max(time.Now().UnixMicro(), before.Clock+1)
		state := lease.ScheduleState{Stopped: request.isStop, Clock: clock, Node: p.deps.Cluster.Nick()}
		isStoppedByName := before.Stopped && before.StoppedByAllOn == ""
		if request.isStopOfAll && !isStoppedByName {
			state.StoppedByAllOn = p.deps.Cluster.View().AddStopOfAll(before.StoppedByAllOn, outlastsRun)
		}
		if request.mayBeginUpdate && (!before.Stopped || p.tentativeStops[ns].covers(before)) {
			p.noteTentativeStop(ns, state)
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

// releaseStopsOfAll resumes the jobs whose "stop all" has ended. It needs a majority, so that a node that is cut off
// does not take the others for lost. The new state supersedes only the stop, so a user's later request still wins.
func (d *driver) releaseStopsOfAll(v *lease.View, view *cluster.View) {
	if !v.Majority || !v.Joined {
		return
	}
	for name, h := range d.histories.get() {
		stop := h.Schedule
		if stop.StoppedByAllOn == "" || !view.ShouldResumeJob(process.ParseNamespec(name), stop.StoppedByAllOn) {
			continue
		}
		d.deps.Cluster.Log.Info("the job should run again, because the daemon that got the command stop all has ended",
			"process", name)
		resumed := lease.ScheduleState{Clock: stop.Clock + 1, Node: d.deps.Cluster.Nick()}
		d.histories.add(lease.Histories{name: {Schedule: resumed}})
		d.wakeLoop()
	}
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
