package cluster

import (
	"fmt"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/hlc"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// A prediction runs the real start logic on a copy of the Core and simulates the success of every start. There
// is no separate model that could diverge from the real behavior.

func (c *Core) testStartApplication(r TestStartApplication) ([]Prediction, error) {
	app, err := c.lookupManaged(r.Name)
	if err != nil {
		return nil, err
	}
	if stateOf(app.services()) != ApplicationStopped {
		return nil, fault(AlreadyStarted, "%s", r.Name)
	}
	// As in Supvisors, the assignment is made on the real Core, so that a later start uses the predicted nodes.
	c.assignNumbered(app)
	t := c.clone()
	t.simulateApplicationRequest(t.byApp[r.Name], r.Strategy)
	return t.predict(), nil
}

func (c *Core) testStartProcess(r TestStartProcess) ([]Prediction, error) {
	procs, err := c.lookupProcesses(r.Namespec)
	if err != nil {
		return nil, err
	}
	for _, p := range procs {
		if p.state.IsRunning() {
			return nil, fault(AlreadyStarted, "%s", p.ns)
		}
	}
	c.assignNumbered(procs[0].app)
	t := c.clone()
	t.simulateProcessRequest(procs, r.Strategy)
	return t.predict(), nil
}

// simulateApplicationRequest issues tickets on a copy of the Core, as if a user had asked to start the application.
func (c *Core) simulateApplicationRequest(app *application, strategy rules.StartingStrategy) {
	cause := Cause{Kind: ByRequest}
	c.recordApplicationRequest(app, IntentRun, false, cause)
	c.startApplication(app, strategy, cause)
}

// simulateProcessRequest is like simulateApplicationRequest for processes of the original Core.
func (c *Core) simulateProcessRequest(originals []*proc, strategy rules.StartingStrategy) {
	cause := Cause{Kind: ByRequest}
	procs := mapSlice(originals, func(p *proc) *proc { return c.find(p.ns) })
	c.recordProcessRequest(procs, IntentRun, cause)
	c.startProcesses(procs, strategy, "", cause)
}

// whatIf simulates a start on a copy of the Core in which the processes are stopped and the nodes in r.Down are
// down.
func (c *Core) whatIf(r WhatIf) ([]PredictedStart, error) {
	var app *application
	var procs []*proc
	for _, namespec := range r.Processes {
		list, err := c.lookupProcesses(namespec)
		if err != nil {
			return nil, err
		}
		procs = append(procs, list...)
	}
	if len(r.Processes) == 0 {
		var err error
		app, err = c.lookupManaged(r.Application)
		if err != nil {
			return nil, err
		}
		procs = app.procs
	}
	t := c.clone()
	for _, id := range r.Down {
		if n := t.byID[id]; n != nil {
			t.loseProcesses(n)
			n.state = InstanceStopped
		}
	}
	t.lost = nil
	t.running = nil
	for _, p := range procs {
		t.simulateStopped(t.find(p.ns))
	}
	var starts []PredictedStart
	t.onPlaced = func(start *ticket, rejected rejections) {
		starts = append(starts, t.describePlacement(start, rejected))
	}
	if app != nil {
		t.simulateApplicationRequest(t.byApp[app.name], r.Strategy)
	} else {
		t.simulateProcessRequest(procs, r.Strategy)
	}
	t.predict()
	for i, p := range starts {
		if q := t.find(p.Namespec); q.forced != nil {
			starts[i].State = q.displayState()
			starts[i].Reason = q.forced.Reason
		} else {
			starts[i].State = q.state
		}
	}
	return starts, nil
}

// simulateStopped marks a process as STOPPED on all nodes of a copied Core.
func (c *Core) simulateStopped(p *proc) {
	for _, n := range c.nodes {
		if info := p.infos[n]; info != nil && !info.State.IsStopped() {
			stopped := *info
			stopped.State = process.Stopped
			stopped.PID = 0
			c.setInfo(p, n, &stopped)
		}
	}
}

// describePlacement converts the outcome of one placement into a PredictedStart. If the application stays
// together, it includes the rejections from the earlier choice of the application's nodes.
func (c *Core) describePlacement(t *ticket, rejected rejections) PredictedStart {
	p, chosen := t.proc, t.node
	list := PredictedStart{Namespec: p.ns, Number: p.rules.StartSequence}
	if chosen != nil {
		list.Node = chosen.id.Identifier
	}
	allowed := c.possibleNodes(p)
	if home := p.app.startJob.home; home != nil {
		allowed = c.applicationNodes(p.app)
		rejected = slices.Concat(home.rejected, rejected)
	}
	requested := c.requestedLoads()
	if chosen != nil {
		requested[chosen] -= p.rules.ExpectedLoad // Show the load without the ticket's own reservation.
	}
	for _, n := range c.nodes {
		choice := NodeChoice{Node: n.id.Identifier, Load: n.load + requested[n]}
		i := slices.IndexFunc(rejected, func(r rejection) bool { return r.node == n })
		switch {
		case i >= 0:
			choice.Reason = rejected[i].reason
		case p.assigned != nil && !p.app.staysTogether() && n != p.assigned:
			choice.Reason = fmt.Sprintf("the rule %s ties it to %s", p.rules.Identifiers, p.assigned.id.Nick)
		case !slices.Contains(allowed, n):
			choice.Reason = "the rules do not allow it"
		}
		list.Choices = append(list.Choices, choice)
	}
	return list
}

// predict simulates the planned starts to completion and returns the outcome for each process, sorted by name.
func (c *Core) predict() []Prediction {
	tickets := slices.Collect(c.starter.tickets())
	c.runJobs()
	for len(c.effects) > 0 {
		effects := c.effects
		c.effects = nil
		for _, e := range effects {
			if send, ok := e.(Send); ok && send.Order.Action == StartProcess {
				c.simulateStart(send.Order)
			}
		}
	}
	list := make([]Prediction, len(tickets))
	for i, t := range tickets {
		p := t.proc
		list[i] = Prediction{Namespec: p.ns, State: p.displayState()}
		if p.forced != nil {
			list[i].Reason = p.forced.Reason
		} else if t.verdict.Remedy() != "" {
			list[i].Reason = t.verdict.String()
		}
		for _, n := range p.running {
			list[i].Identifiers = append(list[i].Identifiers, n.id.Identifier)
		}
		if p.state == process.Exited {
			list[i].Identifiers = []string{c.ranOn(p)}
		}
	}
	return list
}

// simulateStart feeds the Core the process events of a successful start.
func (c *Core) simulateStart(o Order) {
	p, n := c.find(o.Namespec), c.byID[o.To]
	states := []process.State{process.Starting, process.Running}
	if p.rules.WaitExit {
		states = append(states, process.Exited)
	}
	for _, s := range states {
		info := *p.infos[n]
		info.State = s
		info.Expected = true
		info.Change = p.changeCount() + 1
		info.Now = c.wallNow()
		info.Stop = 0
		c.handleProcessChange(n, &info)
		c.runJobs()
	}
}

// ranOn returns the identifier of the first node on which the process is EXITED, or "".
func (c *Core) ranOn(p *proc) string {
	for _, n := range c.nodes {
		if info := p.infos[n]; info != nil && info.State == process.Exited {
			return n.id.Identifier
		}
	}
	return ""
}

// clone returns a copy of the Core for a prediction. It copies nodes, applications, processes and records, but
// no jobs, requests or effects.
func (c *Core) clone() *Core {
	t := &Core{
		cfg:          c.cfg,
		now:          c.now,
		start:        c.start,
		wall:         c.wall,
		lastTickAt:   c.lastTickAt,
		seq:          c.seq,
		sharedModes:  c.sharedModes,
		isPrediction: true,
		byApp:        map[string]*application{},
	}
	t.cfg.Clock = new(hlc.Clock) // A prediction must not advance the real clock.
	t.cfg.Clock.Observe(c.cfg.Clock.Latest())
	t.initComponents()
	t.leaseVoters = c.leaseVoters
	t.participants = c.participants
	t.records.byName = maps.Clone(c.records.byName)
	t.assignments = maps.Clone(c.assignments)
	nodes := map[*node]*node{}
	for _, n := range c.nodes {
		m := *n
		m.forced = nil // The predicted start would clear the forced states.
		m.modes.dropWork()
		m.topologyVersion = &t.topologyVersion
		t.nodes = append(t.nodes, &m)
		t.byID[m.id.Identifier] = &m
		nodes[n] = &m
	}
	t.self = nodes[c.self]
	for _, app := range c.apps {
		a := *app
		a.procs = nil
		a.startJob = nil
		a.stopJob = nil
		a.description = nil
		for _, p := range app.procs {
			q := *p
			q.app = &a
			q.assigned = nodes[p.assigned]
			q.running = nil
			q.forced = nil
			q.ticket = nil
			q.description = nil
			for _, n := range p.running {
				q.running = append(q.running, nodes[n])
			}
			q.infos = make(map[*node]*ProcessInfo, len(p.infos))
			for n, info := range p.infos {
				q.infos[nodes[n]] = info // A ProcessInfo is immutable, so it can be shared.
			}
			a.procs = append(a.procs, &q)
		}
		t.apps = append(t.apps, &a)
		t.byApp[a.name] = &a
	}
	return t
}

// dropWork clears the work in progress of a node, because a prediction would wait for its end forever.
func (m *Modes) dropWork() {
	m.Tickets = nil
	m.PendingStarts = nil
	m.PendingStops = nil
	m.Jobs = nil
	m.Updating = nil
}
