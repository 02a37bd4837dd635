package plan

import "slices"

// A Tie says what a step means to the processes of one node that have depends_on=STEP(exited).
type Tie struct {
	// Nodes lists the IDs of the nodes whose runs count. It is empty if the step is not tied to the host of the node,
	// so that a success anywhere counts.
	Nodes []string
	// HasSucceeded is true if the step has succeeded on one of these nodes since that node started.
	HasSucceeded bool
	// Runner is the node on which the cluster runs the step when a process waits for it. It is nil if the step has
	// succeeded, or if it runs only when a user acts.
	Runner *Node
}

// FindTie returns the Tie of a step for the node with the given ID. A step is never tied to a host on which it may not
// run, because the processes of that host would wait forever.
func FindTie(app *Application, step *Process, nodes []Node, id string) (tie Tie) {
	if !app.isTiedStep(step) {
		return Tie{}
	}
	s := &appDecision{decision: newDecision(&Cluster{Nodes: nodes}, nil), app: app}
	n := s.nodes[id]
	home := s.findHome()
	if home == nil {
		home = s.nodes[step.LastNode]
	}
	if n == nil || !step.preparesHosts() && !home.sharesHostWith(n) {
		return Tie{}
	}
	for _, candidate := range step.Nodes {
		if m := s.nodes[candidate]; m == n || m.isUpOnHostOf(n) {
			tie.Nodes = append(tie.Nodes, m.ID)
			tie.HasSucceeded = tie.HasSucceeded || hasSucceededOn(step, m)
		}
	}
	// The first run of a step without a step_scope belongs to its start sequence.
	isRepeatable := step.isHostStep() || app.hasStartSequence() && step.IsDone
	wasInterrupted := step.isStoppedByUser() && !step.IsDone
	runner := s.findRunner(step, n)
	if tie.HasSucceeded || !isRepeatable || wasInterrupted || !runner.isAvailable() {
		return tie
	}
	if !slices.Contains(step.FailedOn, runner.ID) {
		tie.Runner = runner
	}
	return tie
}
