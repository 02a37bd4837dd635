package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// This file has what only release 0.7 needs or sends. The next release deletes it.

// release07Budget is the part of a BudgetReport without which release 0.7 takes a node for one of an older release.
// It would then choose other voters than that node, start no spares, send it no data, and repeat its manual tasks.
// The values of each peer are handed over too, because release 0.7 restores them after a downgrade.
type release07Budget struct {
	KnowsCalls     bool `json:"knows_calls,omitempty"`
	KnowsSpares    bool `json:"knows_spares,omitempty"`
	KnowsDataMarks bool `json:"knows_data_marks,omitempty"`
	Protocol       int  `json:"protocol,omitempty"`
}

func newRelease07Budget() release07Budget {
	return release07Budget{KnowsCalls: true, KnowsSpares: true, KnowsDataMarks: true, Protocol: PreviousProtocol}
}

// release07Delta is the part of a Delta that this release never sends.
type release07Delta struct {
	// Ended replaces Delta.Process for a process that is stopping or stopped while its node shuts down.
	Ended *ProcessInfo `json:"ended,omitempty"`
	// Release 0.7 declares these fields, but does not send them either.
	Instance       *SeenInstance      `json:"instance,omitempty"`
	ResolvedStarts []process.Namespec `json:"paid,omitempty"`
}

// convertFromRelease07 gives a received Delta the form in which this release sends it.
func (d *Delta) convertFromRelease07() {
	if d.Ended != nil {
		d.Process = d.Ended
	}
}

// release07Replicas is the part of a ReplicaReport that this release never sends.
type release07Replicas struct {
	// WantsRepeat, in a Delta, asks all peers to publish their whole Budget, AppSummary, Ingress and DataMarks again.
	WantsRepeat bool `json:"wants_repeat,omitempty"`
}

// repeatForRelease07 publishes the local reports again if a peer has asked for them. Release 0.7 does so when it lacks
// the report to which a change applies.
func (s *replicaScheduler) repeatForRelease07(r *ReplicaReport) {
	if !r.WantsRepeat {
		return
	}
	s.claims.isUnpublished = true
	s.settings.adoption.published = nil
	own := s.replicaReport(s.self)
	if own.Ingress != nil {
		programs := matching(own.Programs, func(p process.ReplicatedProgram) bool { return p.HasDomain })
		s.core.share(Delta{Replicas: &ReplicaReport{Ingress: own.Ingress, Programs: programs}})
	}
	if own.DataMarks != nil {
		s.core.share(Delta{Replicas: &ReplicaReport{DataMarks: own.DataMarks}})
	}
}

// The remaining types have the members that release 0.7 writes for older releases, or merely declares. It needs none
// of them from this release, which neither sets nor reads them.

type release07FailedSpare struct {
	Version int `json:"version,omitempty"`
}

type release07Saved struct {
	HasNewCapacity bool `json:"returned,omitempty"`
}

type release07SavedProcess struct {
	Overtaken bool `json:"overtaken,omitempty"`
}

type release07SavedJob struct {
	Kept   bool   `json:"kept,omitempty"`
	Urgent bool   `json:"urgent,omitempty"`
	OnlyOn string `json:"only_on,omitempty"`
}

type release07StepRun struct {
	Node string `json:"node,omitempty"`
}

type release07SavedCommand struct {
	Strategy   rules.StartingStrategy `json:"strategy,omitempty"`
	IgnoreExit bool                   `json:"ignore_exit,omitempty"`
	Args       string                 `json:"args,omitempty"`
	OnlyOn     string                 `json:"only_on,omitempty"`
	Prepares   bool                   `json:"prepares,omitempty"`
}

type release07SavedRestart struct {
	Strategy    rules.StartingStrategy `json:"strategy,omitempty"`
	Args        string                 `json:"args,omitempty"`
	IsSequenced bool                   `json:"sequenced,omitempty"`
	OnlyOn      string                 `json:"only_on,omitempty"`
}

// completesCopyFrom07 reports whether old is a copy of r that a node with release 0.7 has passed on without the fields
// that it does not know.
func (r Record) completesCopyFrom07(old Record) bool {
	stripped := r
	stripped.LastStop = 0
	stripped.StopOfAll = ""
	stripped.HasLeftStopOfAll = false
	stripped.HasSucceeded = false
	return r != old && stripped == old
}

// mayHideStopOfAll reports whether a node runs release 0.7, which does not say whether a "stop all" holds there.
func (m *Modes) mayHideStopOfAll() bool { return m.Protocol == PreviousProtocol }

// grantsNoSteps reports whether a Master runs release 0.7, which knows no StepClaim. Nodes then order steps without one.
func (m *Modes) grantsNoSteps() bool { return m.Protocol == PreviousProtocol }

// hasNodeThatDoubles reports whether a connected node runs release 0.7, which expects a spare in each drain. All nodes
// must agree on that spare. It is harmless, because it runs on another node, and so uses other data.
func (s *replicaScheduler) hasNodeThatDoubles() bool {
	return slices.ContainsFunc(s.nodes, func(n *node) bool {
		return s.isConnected(n) && n.modes.Protocol == PreviousProtocol
	})
}

// explainNoSpare07 returns the reason why a change has no spare. A Master with release 0.7 also speaks of moving files
// if a program needs sole access to its data, because that is how this release keeps it from planning a spare.
func explainNoSpare07(reason string) string {
	if reason == "the app stops while its files move to shared" {
		return "the app's data needs the old process to stop first"
	}
	return reason
}
