package cluster

import (
	"cmp"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// Supvisors' requests to start, stop and restart processes and applications also work for replicas. Their strategy
// applies only to the other processes of the application.

// replicaPartOf returns what one of Supvisors' requests means for replicas, and false if it concerns none.
func (c *Core) replicaPartOf(request Request) (ControlReplicas, bool) {
	part := func(verb ReplicaVerb, namespec string, wait bool) (ControlReplicas, bool) {
		name := process.ParseNamespec(namespec)
		hasReplicas := len(c.replicas.programsNamed(name)) > 0
		return ControlReplicas{Verb: verb, Names: []process.Namespec{name}, Wait: wait}, hasReplicas
	}
	switch r := request.(type) {
	case StartApplication:
		if !r.SkipsReplicas {
			start, hasReplicas := part(VerbStart, r.Name+":*", r.Wait)
			start.skipsTasks = true
			return start, hasReplicas
		}
	case StopApplication:
		return part(VerbStop, r.Name+":*", r.Wait)
	case RestartApplication:
		restart, hasReplicas := part(VerbRestart, r.Name+":*", r.Wait)
		restart.respectsLocks = true
		restart.skipsTasks = true
		return restart, hasReplicas
	case StartProcesses:
		start, hasReplicas := part(VerbStart, r.Namespec, r.Wait)
		start.skipsTasks = r.SkipsTasks
		return start, hasReplicas
	case RestartProcesses:
		restart, hasReplicas := part(VerbRestart, r.Namespec, r.Wait)
		name := restart.Names[0]
		isJob := func(p *program) bool { return p.view.Options.IsJob }
		restart.InTurn = !name.WholeGroup() && !slices.ContainsFunc(c.replicas.programsNamed(name), isJob)
		return restart, hasReplicas
	case StopProcesses:
		return part(VerbStop, r.Namespec, r.Wait)
	case RestartSequence:
		start := ControlReplicas{Verb: VerbStart, Names: c.replicas.degradedServices(), Wait: r.Wait, skipsStopped: true}
		return start, len(start.Names) > 0 && c.settings.checkWritable() == nil
	}
	return ControlReplicas{}, false
}

// degradedServices returns the names of the degraded programs, except for jobs, manual tasks and those that a
// roll-out is changing.
func (s *replicaScheduler) degradedServices() (names []process.Namespec) {
	for _, p := range s.programViews() {
		if p.IsDegraded() && p.IsService() && !p.IsRollingOut {
			names = append(names, p.Name)
		}
	}
	return names
}

// selectsUnreplicated reports whether a name that selects replicas selects other processes too.
func (c *Core) selectsUnreplicated(name process.Namespec) bool {
	app := c.byApp[name.Group]
	return name.WholeGroup() && app != nil && len(app.unreplicated()) > 0
}

func hasExtraArgs(request Request) bool {
	switch r := request.(type) {
	case StartProcesses:
		return r.ExtraArgs != ""
	case RestartProcesses:
		return r.ExtraArgs != ""
	}
	return false
}

// requestWithReplicas carries out one of Supvisors' requests for the replicas in part, and for the other processes
// that the request names. The result is true.
func (c *Core) requestWithReplicas(r Request, part ControlReplicas, by caller.Caller) (*replicaRequest, error) {
	if hasExtraArgs(r) {
		return nil, fault(BadParameters, "replicas take no extra arguments: change the command of their program")
	}
	if err := c.settings.checkWritable(); err != nil {
		return nil, err
	}
	var others *pendingRequest
	var results []error
	if _, isSequence := r.(RestartSequence); isSequence || c.selectsUnreplicated(part.Names[0]) {
		var err error
		c.replicas.opening = &part
		others, _, err = c.dispatchRequest(r, by)
		c.replicas.opening = nil
		c.shareRecords() // The holders of the replicas must know of the stops of their dependents first.
		if isSequence && hasReason(err, AbnormalTermination) {
			err = nil // Only the replicas need a start.
		}
		if err != nil && !hasReason(err, AlreadyStarted, NotRunning) {
			return nil, err
		}
		results = append(results, err)
	}
	return c.joinReplicas(part, by, others, results)
}

// joinReplicas returns a request for the replicas in part, which also waits for others unless that is nil. results
// holds the errors that the request for the other processes has had at once.
func (c *Core) joinReplicas(
	part ControlReplicas, by caller.Caller, others *pendingRequest, results []error,
) (*replicaRequest, error) {
	request, err := c.replicas.requestControl(part, by)
	if err != nil {
		return nil, err
	}
	advanceReplicas := request.advance
	request.advance = func() requestState {
		state := advanceReplicas()
		combined := combineErrors(append(slices.Clip(results), CombineOutcomes(state.result.([]ReplicaOutcome))))
		var othersErr error
		if others != nil {
			_, othersErr = others.result()
			if !others.done() {
				// Jobs have deadlines of their own.
				state.isWaiting = true
				state.needs = max(state.needs, c.now.Sub(request.progressAt))
			}
		}
		state.result = true
		state.err = cmp.Or(state.err, othersErr, combined)
		return state
	}
	return request, nil
}

// unreplicated returns the processes of the application that are not replicas.
func (a *application) unreplicated() []*proc {
	return matching(a.procs, func(p *proc) bool { return !p.isReplica })
}

// isManaged reports whether the rules files decide where the process runs.
func (p *proc) isManaged() bool { return p.app.rules.Managed && !p.isReplica }

// updateReplicaRules gives a process the right rules when it becomes a replica or ceases to be one. The rules files
// do not apply to a replica, so it has no start sequence, load or failure strategy.
func (c *Core) updateReplicaRules(p *proc, info *ProcessInfo) {
	wasReplica := p.isReplica
	p.isReplica = info.IsReplica
	switch {
	case info.IsReplica && (!wasReplica || info.Replica.IsExclusive != (p.rules.Partition == rules.Quorum)):
		r := rules.Program{Identifiers: rules.Identifiers{All: true}, RunningFailure: rules.RunningFailureContinue}
		if info.Replica.IsExclusive {
			r.Partition = rules.Quorum
		}
		c.setRules(p, r)
	case wasReplica && !info.IsReplica:
		c.setRules(p, c.cfg.Rules.Program(p.ns.Group, p.ns.Process))
	}
}
