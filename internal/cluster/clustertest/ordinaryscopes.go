package clustertest

import (
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// ordinaryStep is the model of the step of Ordinary, as far as the invariants of its step_scope need one.
type ordinaryStep struct {
	scope rules.StepScope
	// nodes is the identifiers rule of the step.
	nodes string
	// requests counts the commands that ask for the step.
	requests int
	// isDone is true if the step has succeeded, and no command has asked for it since that run began.
	isDone bool
	// hasSucceeded is true once any run has succeeded. isAwaited is true from a command until web starts. A later run is
	// the cluster's repetition, even if the command has found no node for the step.
	hasSucceeded, isAwaited bool
}

func (s *ordinaryStep) noteRequest() {
	s.requests++
	s.isDone = false
	s.isAwaited = true
}

func (s *ordinaryStep) mayRunOn(n *Node) bool {
	return slices.Contains(strings.Split(s.nodes, ","), n.label)
}

// preparesOtherHost reports whether a run of the step may be meant for another host than that of n. That holds for the
// scope HOST, which checkScope covers. It also holds if the cluster repeats a step that is restricted to another node.
func (s *ordinaryStep) preparesOtherHost(n *Node) bool {
	isPinnedElsewhere := s.scope == rules.AutoScope && !strings.Contains(s.nodes, ",") && !s.mayRunOn(n)
	return s.scope == rules.HostScope || (isPinnedElsewhere && (s.isDone || s.hasSucceeded && !s.isAwaited))
}

func (ch *child) hasSucceeded() bool { return ch.info.State == process.Exited && ch.info.Expected }

// checkScope checks the start of a process against the step_scope.
func (r *ordinaryRun) checkScope(n *Node, ch *child) {
	step := &r.step
	switch ch.info.Name {
	case "migrate":
		if step.scope == rules.ClusterScope && step.isDone {
			r.violate("the migration runs again on %s, although no user has asked for it", n.label)
		}
		requests := step.requests
		n.afterInRun(ordinaryStepTime+10*time.Millisecond, func() {
			step.hasSucceeded = step.hasSucceeded || ch.hasSucceeded()
			step.isDone = step.isDone || ch.hasSucceeded() && requests == step.requests
		})
	case "web":
		step.isAwaited = step.isAwaited && len(r.nodesRunning("shop:migrate")) > 0
		isPrepared := n.find(process.ParseNamespec("shop:migrate")).hasSucceeded()
		if step.scope == rules.HostScope && step.mayRunOn(n) && !isPrepared {
			r.violate("web starts on %s, where the step has not succeeded", n.label)
		}
	}
}
