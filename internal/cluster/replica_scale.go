package cluster

import (
	"slices"
	"strconv"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// Scale sets the number of replicas of programs. If one count is invalid, nothing changes. The result is a
// []ScaleOutcome, and comes when the replicas are RUNNING and the surplus ones are gone, or cannot get there.
type Scale struct{ Counts []ReplicaCount }

func (Scale) request() {}

// ReplicaCount is the number of replicas that a user wants for a program.
type ReplicaCount struct {
	Program process.Namespec
	Count   int
	// IsDefault returns to the count of the configuration. Count is then ignored.
	IsDefault bool
}

// ScaleOutcome is the result of a Scale request for one program.
type ScaleOutcome struct {
	Program process.Namespec
	// Before and Count are the number of replicas before and after the request.
	Before, Count int
	Running       int
	// Failures lists the replicas that are not RUNNING, and the surplus replicas that have not stopped.
	Failures []ReplicaView
}

func (s *replicaScheduler) requestScale(r Scale) (*replicaRequest, error) {
	request := &replicaRequest{}
	counts := map[*program]int{}
	var outcomes []ScaleOutcome
	for _, wanted := range r.Counts {
		l := s.layoutOf(wanted.Program)
		if err := checkScale(l, wanted); err != nil {
			return nil, err
		}
		if _, isRepeated := counts[l.program]; isRepeated {
			return nil, fault(BadParameters, "%s is named twice", l.name)
		}
		if wanted.IsDefault {
			wanted.Count = l.definition.Count
		}
		counts[l.program] = wanted.Count
		outcomes = append(outcomes, ScaleOutcome{Program: l.name, Before: l.options.Count, Count: wanted.Count})
		request.records = append(request.records, s.scaleRecords(l, wanted)...)
	}
	for _, o := range outcomes {
		if err := s.checkPorts(s.layoutOf(o.Program), counts); err != nil && o.Count > o.Before {
			return nil, err
		}
	}
	request.advance = func() requestState { return s.advanceScale(slices.Clone(outcomes)) }
	return request, nil
}

// checkScale returns an error if a program cannot get the wanted count. The layout is nil for an unknown program.
func checkScale(l *layout, wanted ReplicaCount) error {
	switch {
	case l == nil:
		return fault(BadName, "%s is not a program with replicas", wanted.Program)
	case l.options.IsJob:
		return fault(NotApplicable, "%s is a job, which has no count: use start or stop", l.name)
	case l.options.IsOnAllNodes:
		return fault(NotApplicable, "%s has replicas=all: change that option, or use start or stop", l.name)
	case !wanted.IsDefault && (wanted.Count < 0 || wanted.Count > process.MaxReplicas):
		return fault(BadParameters, "the count of %s must be from 0 to %d", l.name, process.MaxReplicas)
	case l.plan != nil && !l.plan.IsCommitted:
		return fault(NotApplicable, "a roll-out is changing %s: scale it when the roll-out has ended", l.name)
	}
	return nil
}

// scaleRecords returns the settings for a new count. A replica that is removed or added loses an earlier stop.
func (s *replicaScheduler) scaleRecords(l *layout, wanted ReplicaCount) []settings.Record {
	records := []settings.Record{{
		Key:        l.key(settings.Count),
		Value:      strconv.Itoa(wanted.Count),
		IsRemoved:  wanted.IsDefault,
		Configured: l.definition.Count,
	}}
	for index := min(wanted.Count, l.options.Count); index < max(wanted.Count, l.options.Count); index++ {
		if old, ok := s.settings.current.Get(runKey(l.name, indexSuffix(index))); ok {
			records = append(records, settings.Record{Key: old.Key, IsRemoved: true})
		}
	}
	return records
}

// advanceScale completes the outcomes with the current state of their programs.
func (s *replicaScheduler) advanceScale(outcomes []ScaleOutcome) requestState {
	state := requestState{result: outcomes}
	for i := range outcomes {
		o := &outcomes[i]
		l := s.layoutOf(o.Program)
		if l != nil && l.plan != nil { // A roll-out may have begun after the request.
			state.isWaiting = true
			state.err = fault(Failed, "the count of %s is stored, and applies when its roll-out has ended", o.Program)
			continue
		}
		if l == nil || l.options.Count != o.Count {
			state.err = fault(Failed, "another change has replaced the count of %s while this command waited: "+
				"check the replica count with supervisorctl apps", o.Program)
			continue
		}
		o.Running = l.view.Running
		state.steps += o.Running*len(s.nodes) + max(0, o.Before-len(l.view.Surplus))
		for _, r := range slices.Concat(l.view.RegularReplicas(), l.view.Surplus) {
			if r.IsRunningTask { // Even a surplus replica finishes its run.
				continue
			}
			// Scaling does not start a manual task, so its replicas are not expected to run.
			if r.Progress != ReplicaReady && !(l.isManualTask && r.Index < o.Count) {
				o.Failures = append(o.Failures, r)
			}
			switch {
			case !s.mayStillChange(r):
			case o.Count < o.Before && r.Index < o.Count && r.Info != nil:
				// The command has lowered the count, so it has not caused the start of this replica. The command
				// therefore waits for at most one start attempt.
				state.isWaiting = true
				state.needs = max(state.needs, r.Info.startTime()-requestTimeout)
			default:
				state.await(r)
			}
		}
	}
	return state
}
