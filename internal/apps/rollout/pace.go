package rollout

import "slices"

// This file decides when a node has its turn, in which it may replace the replicas that serve. Within a turn, the
// cluster's budget of unavailable replicas decides when each of them stops.

// Pace says how a roll-out may be faster than one turn after another. The zero value allows only Request.Parallel.
type Pace struct {
	// OverlapsSoaks is true if, after the canary, a node's turn ends when its soak begins.
	OverlapsSoaks bool `json:"overlaps_soaks,omitempty"`
	// Width is the number of nodes that may have their turn together after the canary, and in a rollback.
	Width int `json:"width,omitempty"`
	// EarlyNodes is the number of leading entries of Nodes that switch at once, to replace the replicas that are down
	// or to begin a Prelude.
	EarlyNodes int `json:"early_nodes,omitempty"`
	// ReturnsEarly is true if the nodes with replicas that are down also roll back at once.
	ReturnsEarly bool `json:"returns_early,omitempty"`
}

// SoakBegan records that the processes of the running Try task are ready and have passed their first checks.
func (c *Core) SoakBegan(subject Subject) {
	if task := c.tasks[subject]; task.Action == Try && task.Rollout.Pace.OverlapsSoaks {
		c.soaks[subject] = task.Rollout.ID
		c.notify(c.master)
	}
}

func (c *Core) hasBegunSoak(r *Rollout, node string) bool {
	if node == c.cfg.Self {
		return c.soaks[r.Subject] == r.ID
	}
	return c.updates[node].Soaks[r.Subject] == r.ID
}

// hasCanaryPassed reports whether a node has proved the version. If soaks overlap, a node that had nothing to soak
// proves nothing, so the next one becomes the canary.
func (c *Core) hasCanaryPassed(r *Rollout) bool {
	return slices.ContainsFunc(r.Nodes[:r.HealthyNodes], func(node string) bool {
		return r.TakesPart(node) && (!r.Pace.OverlapsSoaks || c.hasBegunSoak(r, node) || r.Soak == 0 && r.Checked > 0)
	})
}

// giveTurns gives the turn to as many further nodes as the pace allows.
func (c *Core) giveTurns(r *Rollout) {
	isProved := c.hasCanaryPassed(r)
	free := 1
	if r.IsAllAtOnce {
		free = len(r.Nodes)
	} else if isProved {
		free = max(1, r.Parallel, r.Pace.Width)
	}
	turns := r.countTurns()
	for _, node := range r.Nodes[r.HealthyNodes:turns] {
		isDone := !r.TakesPart(node) || c.reportOf(node, r.Subject).isCurrent(r)
		mayOverlap := isProved && c.hasBegunSoak(r, node)
		if !isDone && !mayOverlap {
			free--
		}
	}
	turns += max(0, min(free, c.limitTurnsBySpares(r)-turns))
	r.StartedNodes = max(turns, min(r.Pace.EarlyNodes, len(r.Nodes)))
	r.NodesAhead = r.StartedNodes - turns
}

// countTurns returns the number of leading entries of Nodes whose turn has come.
func (r *Rollout) countTurns() int { return max(r.StartedNodes-r.NodesAhead, r.HealthyNodes) }

// hasTurnToReturn reports whether it is a node's turn to roll back in the phase RollingBack. A single node rolls back
// first, because the previous version might fail to start.
func (r *Rollout) hasTurnToReturn(node string) bool {
	width := 1
	if r.RolledBackNodes > 0 && r.RollbackErrors == "" {
		width = max(1, r.Pace.Width)
	}
	return slices.Index(r.Nodes, node) >= r.StartedNodes-r.RolledBackNodes-width
}

// returnsEarly reports whether a node begins its rollback without waiting for its turn.
func (r *Rollout) returnsEarly(node string) bool {
	return r.Prelude.HasHandover() || slices.Contains(r.EarlyReturns, node)
}

// IsAheadOfTurn reports whether a node may replace only the replicas that are down.
func (r *Rollout) IsAheadOfTurn(node string) bool {
	if r.Phase == RollingBack {
		return r.returnsEarly(node) && !r.hasTurnToReturn(node)
	}
	return r.Phase == Changing && slices.Contains(r.Nodes[r.countTurns():r.StartedNodes], node)
}

// AwaitsReturn reports whether a node waits for its rollback, and ReturnEarly could end that wait.
func (r *Rollout) AwaitsReturn(node string) bool {
	return r.Pace.ReturnsEarly && r.Phase == RollingBack && slices.Contains(r.Nodes, node) && !r.isRollbackDue(node)
}

// ReturnEarly tells the Master that the nodes have replicas that are down. During a rollback, they then do not wait
// for their turn.
func (c *Core) ReturnEarly(subject Subject, nodes []string) {
	if c.rollouts[subject] == nil || !c.IsActiveMaster() {
		return
	}
	r := *c.rollouts[subject]
	for _, node := range nodes {
		if r.AwaitsReturn(node) {
			r.EarlyReturns = append(slices.Clip(r.EarlyReturns), node)
		}
	}
	c.merge(r)
}
