package cluster

import "slices"

// RestartApplication restarts the replicas of an application only after its required steps have succeeded. Package
// control does the same for the command restart.

// delayedRestart is a RestartApplication request whose replicas wait for steps.
type delayedRestart struct {
	request ClientRequest
	part    ControlReplicas
	// others waits for the processes that are not replicas. It is nil if the client does not wait.
	others *pendingRequest
	steps  []*proc
	// changes holds the proc.changeCount of each step before the restart.
	changes []uint64
	// isDetached is true once no client waits for a reply.
	isDetached bool
}

// delayRestart begins a restart of an application with required steps and replicas. It reports whether the request is
// such a restart.
func (c *Core) delayRestart(ev ClientRequest) bool {
	r, isRestart := ev.Request.(RestartApplication)
	app := c.byApp[r.Name]
	if !isRestart || app == nil {
		return false
	}
	steps := matching(app.procs, func(p *proc) bool { return p.isStep() && p.rules.Required })
	part, hasReplicas := c.replicaPartOf(r)
	if len(steps) == 0 || !hasReplicas {
		return false
	}
	part.AcceptsUnsaved = true // The request is one of Supvisors.
	d := &delayedRestart{request: ev, part: part, steps: steps, changes: mapSlice(steps, (*proc).changeCount)}
	err := c.settings.checkWritable()
	if err == nil {
		d.others, _, err = c.dispatchRequest(r, ev.By)
	}
	if err != nil {
		c.emit(Reply{ID: ev.ID, Err: err})
		return true
	}
	if !r.Wait {
		d.isDetached = true
		c.emit(Reply{ID: ev.ID, Result: true})
	}
	c.delayedRestarts = append(c.delayedRestarts, d)
	return true
}

// resumeDelayedRestarts restarts the replicas whose steps have succeeded, and fails the requests whose steps have not.
func (c *Core) resumeDelayedRestarts() {
	c.delayedRestarts = slices.DeleteFunc(c.delayedRestarts, func(d *delayedRestart) bool {
		if isWorkingOn(d.steps[0].app, d.steps) {
			return false
		}
		var request *replicaRequest
		err := d.checkSteps()
		if err == nil {
			request, err = c.joinReplicas(d.part, d.request.By, d.others, nil)
		}
		if err == nil {
			request.isDetached = d.isDetached
			c.replicas.beginRequest(d.request, request)
		} else if !d.isDetached {
			c.emit(Reply{ID: d.request.ID, Err: err})
		}
		return true
	})
}

// checkSteps returns an error unless every step has succeeded since the restart began.
func (d *delayedRestart) checkSteps() error {
	for i, p := range d.steps {
		if !isFinishedState(p.displayState(), p.expected, false) || p.changeCount() == d.changes[i] {
			return fault(AbnormalTermination, "the replicas of %s were not restarted, because the required step %s has "+
				"not succeeded", p.app.name, p.ns)
		}
	}
	return nil
}
