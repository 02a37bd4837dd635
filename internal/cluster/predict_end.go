package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// WhatIfEnds predicts which processes stop or move if a node shuts down or restarts. The result is a []Move.
// The request changes nothing and is allowed in every state.
type WhatIfEnds struct {
	Node      string
	Returns   bool               // Returns is true if the node restarts.
	Autostart []process.Namespec // Autostart lists the processes that the node starts by itself after the restart.
}

func (WhatIfEnds) request() {}

// Move is the predicted change for one copy of a process: it stops on a node, starts on a node, or both.
type Move struct {
	Namespec process.Namespec
	From, To string // From and To are node identifiers. One of them may be empty.
	Reason   string // Reason says why the process is not restarted, or warns of a conflict. It may be empty.
}

// whatIfEnds simulates the shutdown of a node, and optionally its return, on a copy of the Core that acts as
// the Master.
func (c *Core) whatIfEnds(r WhatIfEnds) ([]Move, error) {
	t := c.clone()
	n := t.byID[r.Node]
	if n == nil {
		return nil, fault(BadName, "identifier=%s is unknown to Supvisors", r.Node)
	}
	var moves []Move
	for _, ns := range t.processesUpOn(n) {
		moves = append(moves, Move{Namespec: ns, From: r.Node})
	}
	wasMaster := t.masterNode() == n
	t.loseProcesses(n)
	n.state = InstanceStopped
	t.running = nil
	if others := t.runningNodes(); len(others) > 0 && t.state().isWorking() {
		if t.self == n {
			t.self = others[0]
		}
		t.self.modes.State = Operation
		t.self.modes.Master = t.self.id.Identifier
		// A new Master begins with DISTRIBUTION.
		if wasMaster {
			t.startApplications()
		}
		t.repairLosses()
		moves = t.simulateOrders(moves)
	}
	if r.Returns {
		moves = t.simulateReturn(n, r.Autostart, moves)
	}
	for i, m := range moves {
		if p := t.find(m.Namespec); m.To == "" && m.From == r.Node && p.isManaged() && len(p.running) == 0 {
			moves[i].Reason = "its running_failure_strategy is " + p.rules.RunningFailure.String()
			if p.forced != nil {
				moves[i].Reason = p.forced.Reason
			}
		}
	}
	c.placeEndedReplicas(moves, r)
	return moves, nil
}

// simulateReturn simulates the return of a node: the node starts its autostart processes, and then the Master
// starts the missing applications.
func (c *Core) simulateReturn(n *node, autostart []process.Namespec, moves []Move) []Move {
	n.state = InstanceRunning
	c.running = nil
	c.starter.recent = nil // The earlier starts are too old to count as double starts.
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.infos[n] == nil {
				continue
			}
			info := *p.infos[n]
			info.State = process.Stopped
			info.Expected = true
			info.SpawnErr = ""
			info.Start = 0
			info.Stop = 0
			info.SpawnErrKind = ""
			if slices.Contains(autostart, p.ns) && !info.Disabled {
				info.State = process.Running
				moves = addArrival(moves, p.ns, n.id.Identifier)
				if p.isManaged() && len(p.running) > 0 {
					noteDuplicate(moves, p, n)
				}
			}
			c.setInfo(p, n, &info)
		}
	}
	if c.state().isWorking() {
		c.markDueOn(n)
		c.startApplications()
		moves = c.simulateOrders(moves)
	}
	return moves
}

// noteDuplicate adds a warning to the moves of a process that runs elsewhere and also autostarts on n.
func noteDuplicate(moves []Move, p *proc, n *node) {
	for i, m := range moves {
		if m.Namespec != p.ns || m.To == "" {
			continue
		}
		moves[i].Reason = "it also starts on " + n.id.Nick
		if m.To == n.id.Identifier {
			moves[i].Reason = "it is up on " + p.running[0].id.Nick
		}
	}
}

// simulateOrders simulates the success of all start and stop orders of the Core, and appends the resulting
// moves.
func (c *Core) simulateOrders(moves []Move) []Move {
	c.runJobs()
	for len(c.effects) > 0 {
		effects := c.effects
		c.effects = nil
		for _, e := range effects {
			send, ok := e.(Send)
			switch {
			case !ok:
			case send.Order.Action == StartProcess:
				c.simulateStart(send.Order)
				moves = addArrival(moves, send.Order.Namespec, send.Order.To)
			case send.Order.Action == StopProcess:
				c.simulateStop(send.Order)
				moves = append(moves, Move{Namespec: send.Order.Namespec, From: send.Order.To})
			}
		}
	}
	return moves
}

// addArrival records the start of a process on a node. It completes an existing Move that stopped the same
// process, preferably on the same node, or else appends a new Move.
func addArrival(moves []Move, ns process.Namespec, node string) []Move {
	open := func(from string) int {
		return slices.IndexFunc(moves, func(m Move) bool {
			return m.Namespec == ns && m.To == "" && (from == "" || m.From == from)
		})
	}
	i := open(node)
	if i < 0 {
		i = open("")
	}
	if i < 0 {
		return append(moves, Move{Namespec: ns, To: node})
	}
	moves[i].To = node
	return moves
}

// simulateStop feeds the Core the process events of a successful stop that the cluster has ordered by itself. The
// events must say so, whoever has started the process, because only such a stop makes an application repeat its steps.
func (c *Core) simulateStop(o Order) {
	p, n := c.find(o.Namespec), c.byID[o.To]
	for _, s := range []process.State{process.Stopping, process.Stopped} {
		info := *p.infos[n]
		info.State = s
		info.PID = 0
		info.Origin = OriginCluster
		info.Change = p.changeCount() + 1
		info.Now = c.wallNow()
		info.Stop = info.Now
		c.handleProcessChange(n, &info)
		c.runJobs()
	}
}
