package cluster

import (
	"slices"

	"github.com/supvisors/supvisors/internal/process"
)

// WhatIfEnds predicts what becomes of processes when a node ends. The result is a []Move. Nothing is changed by it, and it may be asked in any state.
type WhatIfEnds struct {
	Node    string
	Returns bool               // it begins again
	Begins  []process.Namespec // the processes that it then starts by itself
}

func (WhatIfEnds) request() {}

// Move is what becomes of one copy of a process: it ends on a node, starts on a node, or both.
type Move struct {
	Namespec process.Namespec
	From, To string // identifiers, "" for none
	Reason   string // why it is not started again, or what speaks against its start; "" for none
}

// whatIfEnds plays the end of a node, and its return, on a copy of the Core that takes the part of the Master.
func (c *Core) whatIfEnds(r WhatIfEnds) ([]Move, error) {
	t := c.clone()
	n := t.byID[r.Node]
	if n == nil {
		return nil, fault(BadName, "identifier=%s is unknown to Supvisors", r.Node)
	}
	var moves []Move
	for _, ns := range t.held(n) {
		moves = append(moves, Move{Namespec: ns, From: r.Node})
	}
	wasMaster := t.masterNode() == n
	t.loseProcesses(n)
	n.state = InstanceStopped
	t.running = nil
	if others := t.runners(); len(others) > 0 && t.state().working() {
		if t.self == n {
			t.self = others[0]
		}
		t.self.modes.State = Operation
		t.self.modes.Master = t.self.id.Identifier
		if wasMaster { // the next one begins with a distribution
			t.startApplications()
		}
		t.repair()
		moves = t.play(moves)
	}
	if r.Returns {
		moves = t.comeBack(n, r.Begins, moves)
	}
	for i, m := range moves {
		if p := t.find(m.Namespec); m.To == "" && m.From == r.Node && p.app.rules.Managed && len(p.running) == 0 {
			moves[i].Reason = "its running_failure_strategy is " + p.rules.RunningFailure.String()
			if p.forced != nil {
				moves[i].Reason = p.forced.Reason
			}
		}
	}
	return moves, nil
}

// comeBack has a node start what it starts by itself, and the Master what is missing then.
func (c *Core) comeBack(n *node, begins []process.Namespec, moves []Move) []Move {
	n.state = InstanceRunning
	c.running = nil
	c.fresh = nil // by then, a start elsewhere is no double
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
			if slices.Contains(begins, p.ns) && !info.Disabled {
				info.State = process.Running
				moves = arrive(moves, p.ns, n.id.Identifier)
				if app.rules.Managed && len(p.running) > 0 {
					warn(moves, p, n)
				}
			}
			c.setInfo(p, n, &info)
		}
	}
	if c.state().working() {
		c.startApplications()
		moves = c.play(moves)
	}
	return moves
}

// warn notes that a process that was started elsewhere comes up on its node too.
func warn(moves []Move, p *proc, n *node) {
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

// play carries out the orders of this node, as if each of them succeeded, and adds what they do.
func (c *Core) play(moves []Move) []Move {
	c.runJobs()
	for len(c.effects) > 0 {
		effects := c.effects
		c.effects = nil
		for _, e := range effects {
			send, ok := e.(Send)
			switch {
			case !ok:
			case send.Order.Action == StartProcess:
				c.succeed(send.Order)
				moves = arrive(moves, send.Order.Namespec, send.Order.To)
			case send.Order.Action == StopProcess:
				c.halt(send.Order)
				moves = append(moves, Move{Namespec: send.Order.Namespec, From: send.Order.To})
			}
		}
	}
	return moves
}

// arrive notes the start of a process. It belongs to an end of the same process, on the same node if there is one.
func arrive(moves []Move, ns process.Namespec, node string) []Move {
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

// halt plays the end of a process that stops as it should.
func (c *Core) halt(o Order) {
	p, n := c.find(o.Namespec), c.byID[o.To]
	for _, s := range []process.State{process.Stopping, process.Stopped} {
		info := *p.infos[n]
		info.State, info.PID, info.Now = s, 0, c.wallNow()
		c.processEvent(n, &info)
		c.runJobs()
	}
}
