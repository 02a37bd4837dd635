package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// refreshApplication derives the state and the operational status of an application from its processes.
func (c *Core) refreshApplication(a *application) {
	if c.isBatching {
		c.staleApps = appendNew(c.staleApps, a)
		return
	}
	c.touchApplication(a)
	if len(a.procs) == 0 {
		a.state = ApplicationDeleted
		return
	}
	a.state = stateOf(a.procs)
	a.major = false
	a.minor = false
	if a.rules.Formula != nil {
		c.evaluateFormula(a)
	} else {
		c.evaluateRequired(a)
	}
}

// stateOf returns the state of an application that consists of these processes.
func stateOf(procs []*proc) ApplicationState {
	state := ApplicationStopped
	for _, p := range procs {
		switch p.displayState() {
		case process.Stopping:
			return ApplicationStopping
		case process.Starting, process.Backoff:
			state = ApplicationStarting
		case process.Running:
			if state == ApplicationStopped {
				state = ApplicationRunning
			}
		}
	}
	return state
}

// services returns the processes of the application, except replicas and scheduled jobs outside the start sequence.
// A run of such a job does not mean that the application has been started.
func (a *application) services() []*proc {
	return matching(a.unreplicated(), func(p *proc) bool { return p.rules.StartSequence > 0 || !p.isJob() })
}

// hasFailed reports whether the process is FATAL, is UNKNOWN or has exited unexpectedly.
func (p *proc) hasFailed() bool {
	s := p.displayState()
	hasExitedUnexpectedly := s == process.Exited && !p.expected
	return s == process.Fatal || s == process.Unknown || hasExitedUnexpectedly
}

// isMinorFailure reports whether a managed process has failed. ApplicationView.addFailureOf covers the replicas.
func (p *proc) isMinorFailure() bool { return p.isManaged() && p.hasFailed() }

// evaluateRequired computes the status of an application without an operational_status formula. The failure of
// a required process is major. Any other failure is minor if the application is managed. A completed wait_exit
// program is not a failure, even if its node has restarted and reports it as STOPPED.
func (c *Core) evaluateRequired(a *application) {
	isActive := a.state != ApplicationStopped && !a.hasOnlyLeftovers()
	for _, p := range a.procs {
		isStopped := p.displayState() == process.Stopped || p.hasOnlyLeftovers()
		switch {
		case p.hasFailed() && p.rules.Required:
			a.major = true
		case p.isMinorFailure():
			a.minor = true
		case isStopped && p.rules.Required && isActive && !c.isDone(p):
			a.major = true
		}
	}
	if a.major {
		a.minor = false
	}
}

// evaluateFormula computes the status of an application from its operational_status formula. As in Supvisors, a
// formula that cannot be evaluated counts as a major failure.
func (c *Core) evaluateFormula(a *application) {
	names := make([]string, len(a.procs))
	for i, p := range a.procs {
		names[i] = p.ns.Process
	}
	ok, err := a.rules.Formula.Eval(names, func(name string) bool {
		p := a.find(name)
		return p.displayState().IsRunning() || isFinishedState(p.displayState(), p.expected, c.isDone(p))
	})
	text := ""
	if err != nil {
		text = err.Error()
	}
	if text != a.formulaError && text != "" {
		c.log(Warn, "application %s: operational_status: %s", a.name, text)
	}
	a.formulaError = text
	a.major = err != nil || !ok
	a.minor = !a.major && slices.ContainsFunc(a.procs, (*proc).isMinorFailure)
}

// isUp reports whether any process of the application is running, including those outside its start sequence.
// Replicas do not count.
func (a *application) isUp() bool {
	return slices.ContainsFunc(a.procs, func(p *proc) bool { return p.state.IsRunning() && !p.isReplica })
}

// staysTogether reports whether the rules keep all processes of the application on one node or host.
func (a *application) staysTogether() bool {
	return a.rules.Managed && a.rules.Distribution != rules.AllInstances
}

func (a *application) neverStarted() bool {
	return !slices.ContainsFunc(a.services(), func(p *proc) bool { return !p.neverStarted() })
}

// sequencedProcs returns the processes in the start sequence of the application.
func (a *application) sequencedProcs() []*proc {
	var list []*proc
	for _, p := range a.procs {
		if p.rules.StartSequence > 0 {
			list = append(list, p)
		}
	}
	return list
}
