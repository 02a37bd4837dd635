package cluster

import "slices"

// PausedNodes returns the identifiers of the running nodes on which the schedule of a job waits for a user's start. It
// returns nil for a process that is no job.
func (v *View) PausedNodes(p *ProcessView) (nodes []string) {
	if !p.RunsOnSchedule() {
		return nil
	}
	program, replicas := v.FindReplicas(p.Namespec)
	for _, at := range p.Infos {
		// A replica also lacks a next run while its node catches up with a roll-out.
		isStoppedHere := func(r ReplicaView) bool {
			return r.IsStopped && (r.Identifier == at.Identifier || !program.Options.IsOnAllNodes)
		}
		isStopped := at.Info.NextRun == 0 && (program == nil || slices.ContainsFunc(replicas, isStoppedHere))
		if isStopped && v.maySchedule(at) {
			nodes = append(nodes, at.Identifier)
		}
	}
	return nodes
}

// IsPaused reports whether p is a job that is paused, and has an active schedule on no node.
func (v *View) IsPaused(p *ProcessView) bool {
	isActive := func(at ProcessAt) bool { return at.Info.NextRun != 0 && v.maySchedule(at) }
	return len(v.PausedNodes(p)) > 0 && !slices.ContainsFunc(p.Infos, isActive)
}

// maySchedule reports whether a copy is an enabled job on a running node.
func (v *View) maySchedule(at ProcessAt) bool {
	n := v.Instance(at.Identifier)
	return at.Info.Job && !at.Info.Disabled && n != nil && n.State == InstanceRunning
}
