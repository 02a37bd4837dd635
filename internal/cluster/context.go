package cluster

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// application is a group of processes with the rules that the rules file gives it.
type application struct {
	name  string
	rules rules.Application // Managed is false when no rules file knows it
	procs []*proc           // sorted by name
	rest  *proc             // stands for those that a distribution has yet to start

	state        ApplicationState
	major, minor bool
	formulaError string           // last evaluation error, logged once
	view         *ApplicationView // nil when it is out of date
}

// proc is one process of the cluster: what each node says about it, and what follows from that.
type proc struct {
	app   *application
	ns    process.Namespec
	rules rules.Program
	infos map[*node]*ProcessInfo
	// assigned is the node that a # or @ rule gave to this process, nil before it was decided or without such a rule.
	assigned *node
	// frozen is why the cluster must not start it, nil if it may. overtaken is set until the jobs end that its application had at the loss.
	frozen    *Frozen
	overtaken bool
	failover  failover
	round     uint64 // the last in which it was owed

	// derived by refresh
	state    process.State
	expected bool
	running  []*node      // where it is up, in configuration order; STOPPING counts
	conflict bool         // as the facts tell it
	forced   *Forced      // the state to show instead, nil for none
	args     string       // extra arguments, as last told
	heard    time.Time    // when it was last heard of, or forced
	view     *ProcessView // nil when it is out of date

	// overlapSince is when this node first saw several live copies under QUORUM. It is zero while there is at most one.
	overlapSince time.Time
	// duplicates are the nodes that have confirmed such a copy since then. It is nil unless there are at least two.
	duplicates []*node
}

// shown is the state that clients see.
func (p *proc) shown() process.State {
	if p.forced != nil {
		return p.forced.State
	}
	return p.state
}

func (p *proc) runsOn(n *node) bool { return p.state.IsRunning() && slices.Contains(p.running, n) }

// restarting reports whether a node stops the process in order to start it again.
func (p *proc) restarting() bool {
	return slices.ContainsFunc(p.running, func(n *node) bool { return p.infos[n].restarting() })
}

// up returns the nodes where the process is up and not about to end.
func (p *proc) up() []*node {
	return slices.DeleteFunc(slices.Clone(p.running), func(n *node) bool { return !p.infos[n].State.IsRunning() })
}

// program returns the program of the process as a node tells it; all nodes are supposed to agree.
func (p *proc) info() *ProcessInfo {
	var best *ProcessInfo
	var rank int
	for n, info := range p.infos {
		if best == nil || n.rank < rank {
			best = info
			rank = n.rank
		}
	}
	return best
}

func (c *Core) find(ns process.Namespec) *proc {
	app := c.byApp[ns.Group]
	if app == nil {
		return nil
	}
	return app.find(ns.Process)
}

func (a *application) find(name string) *proc {
	i, ok := slices.BinarySearchFunc(a.procs, name, func(p *proc, name string) int {
		return cmp.Compare(p.ns.Process, name)
	})
	if !ok {
		return nil
	}
	return a.procs[i]
}

// storeProcess keeps what a node says about a process, and creates the process and its application with their rules.
func (c *Core) storeProcess(n *node, info *ProcessInfo) *proc {
	app := c.byApp[info.Group]
	if app == nil {
		app = &application{name: info.Group, rules: c.cfg.Rules.Application(info.Group, c.cfg.Starting)}
		app.rest = &proc{app: app, ns: process.Namespec{Group: app.name}}
		c.byApp[info.Group] = app
		c.apps = insertSorted(c.apps, app, func(a *application) string { return a.name })
		c.record(Fact{Kind: ApplicationAdded, Process: app.rest.ns})
	}
	p := app.find(info.Name)
	if p == nil {
		p = &proc{app: app, ns: info.Namespec(), infos: map[*node]*ProcessInfo{}, expected: true, heard: c.now}
		p.rules = c.cfg.Rules.Program(app.name, info.Name)
		c.hasFreezeRule = c.hasFreezeRule || p.rules.Partition == rules.Freeze
		app.procs = insertSorted(app.procs, p, func(p *proc) string { return p.ns.Process })
	}
	if n == c.self && p.infos[n] == nil && c.self.standing.member() && p.rules.RunningFailure.WholeApplication() {
		c.emit(DisableAutorestart{Namespec: p.ns})
	}
	c.setInfo(p, n, info)
	return p
}

// localRules applies other rules to all that is known. Jobs that are under way go on with the nodes that they have chosen.
func (c *Core) localRules(set *rules.Set) {
	c.cfg.Rules = set
	c.log(Info, "the rules files were read again")
	for _, app := range c.apps {
		app.rules = set.Application(app.name, c.cfg.Starting)
		app.formulaError = ""
		for _, p := range app.procs {
			c.setRules(p, set.Program(app.name, p.ns.Process))
		}
	}
}

// setRules applies other rules to a process. An autorestart that was taken from its node stays so until its group is added anew.
func (c *Core) setRules(p *proc, r rules.Program) {
	c.unload(p) // by the former load
	if was, is := p.rules.Identifiers, r.Identifiers; was.At != is.At || was.Hash != is.Hash ||
		!slices.Equal(was.Names, is.Names) {
		p.assigned = nil
	}
	if p.infos[c.self] != nil && c.self.standing.member() && r.RunningFailure.WholeApplication() &&
		!p.rules.RunningFailure.WholeApplication() {
		c.emit(DisableAutorestart{Namespec: p.ns})
	}
	p.rules = r
	c.hasFreezeRule = c.hasFreezeRule || r.Partition == rules.Freeze
	c.refresh(p)
}

// setInfo replaces what a node says about a process, nil for nothing any more, and keeps the counts of the node.
func (c *Core) setInfo(p *proc, n *node, info *ProcessInfo) {
	if info != nil {
		info.fillLegacyKinds()
	}
	old := p.infos[n]
	c.recordProcess(p, n, old, info)
	c.trackFailover(p, n, old, info)
	if old != nil {
		n.sum -= old.sum()
		if old.crashed() {
			n.crashes--
		}
	}
	if info == nil {
		delete(p.infos, n)
	} else {
		p.infos[n] = info
		n.sum += info.sum()
		if info.crashed() {
			n.crashes++
		}
	}
	c.touchNode(n)
	if old == nil && p.isOnlyAnotherPlace(info) {
		c.touchProcess(p)
	} else {
		c.refresh(p)
	}
	c.seenTo(p)
}

// isOnlyAnotherPlace reports whether the first info of a node leaves the derived state of a known process as it is. A launch of N nodes brings
// N such infos for each process, and refresh looks at all nodes.
func (p *proc) isOnlyAnotherPlace(info *ProcessInfo) bool {
	return len(p.infos) > 1 && info != nil && neverStarted(info) && info.ExtraArgs == p.args &&
		info.Expected == p.expected
}

// processEvent applies a change of a process on a node, and lets jobs and strategies react to it.
func (c *Core) processEvent(n *node, info *ProcessInfo) {
	p := c.find(info.Namespec())
	known := p != nil && p.infos[n] != nil
	before := &ProcessInfo{}
	if known {
		before = p.infos[n]
	}
	p = c.storeProcess(n, info)
	if known && before.State == info.State {
		if before.Needy || info.Needy { // its deadline depends on that
			c.jobEvent(p, n)
		}
		if n.endsWithNode(before, info) {
			c.loseAtEnd(p)
		}
		return
	}
	p.heard = c.now
	c.withdraw(p)
	if info.State.IsRunning() && !before.State.IsRunning() {
		c.notLost(p) // whoever has started it
		c.notDone(p)
	}
	if c.jobEvent(p, n) {
		return // a starting failure, which has strategies of its own
	}
	switch {
	case n.endsWithNode(before, info):
		c.loseAtEnd(p)
	case info.hasFailedTakeoverCheck(): // Nothing has run; see failOver.
	case info.crashed() && len(p.running) == 0:
		c.crashEvent(p, before.State == process.Running)
	}
}

func (c *Core) loseAtEnd(p *proc) {
	if len(p.up()) == 0 && !c.state().closing() {
		c.lose(p)
	}
}

// replaceProcesses makes what a node reports all there is of that node. Jobs see the changes as if each had come as an event.
func (c *Core) replaceProcesses(n *node, infos []ProcessInfo) {
	seen := make(map[process.Namespec]bool, len(infos))
	fresh := n.state == InstanceChecking
	for i := range infos {
		info := infos[i]
		seen[info.Namespec()] = true
		if fresh {
			p := c.find(info.Namespec())
			moved := p != nil && p.infos[n] != nil && p.infos[n].State != info.State
			p = c.storeProcess(n, &info)
			if moved { // a node that fell silent has gone on with what it was told
				c.jobEvent(p, n)
			}
			p.heard = c.now
			if info.State != process.Stopped {
				c.withdraw(p) // STOPPED is what every process begins with, and no news
			}
			continue
		}
		c.processEvent(n, &info)
	}
	for _, ns := range c.unseen(n, seen) {
		c.removeProcess(n, ns)
	}
}

// mono is what the monotonic clock of a node shows at a time of this one, as far as its ticks tell.
func (n *node) mono(at time.Time) float64 { return n.clock + seconds(at.Sub(n.clockAt)) }

// setTick takes a tick over. One that has waited for this node to go on tells nothing about the clock of its sender: it does not come at its time.
func (n *node) setTick(t Tick, at time.Time, first bool) {
	pause := at.Sub(n.tickAt)
	if punctual := pause > tickPeriod/2 && pause < tickPeriod*3/2; first || punctual || t.Mono > n.mono(at) {
		n.clock = t.Mono
		n.clockAt = at
	}
	n.tick = t
	n.tickAt = at
}

// removeProcess forgets what a node said about a process; the last one takes the process and its application away.
func (c *Core) removeProcess(n *node, ns process.Namespec) {
	p := c.find(ns)
	if p == nil || p.infos[n] == nil {
		return
	}
	c.setInfo(p, n, nil)
	c.loseCommands(func(cmd *command) bool { return cmd.proc == p && cmd.node == n })
	if len(p.infos) > 0 {
		return
	}
	app := p.app
	c.unload(p)
	app.procs = without(app.procs, p)
	c.dropProcess(p)
	if len(app.procs) == 0 {
		c.dropApplication(app)
	}
	c.refreshApplication(app)
}

// loseProcesses derives what the loss of a node does to its processes: those that were up there are FATAL there. What it was about to start
// is left to the Master.
func (c *Core) loseProcesses(n *node) {
	n.muted = ""
	for _, ns := range n.modes.Owed {
		c.owe(ns)
	}
	for _, app := range c.apps {
		for _, p := range app.procs {
			c.loseProcess(p, n)
		}
	}
}

func (c *Core) loseProcess(p *proc, n *node) {
	info := p.infos[n]
	if info.down() {
		return
	}
	ran := p.runsOn(n) || info.restarting()
	gone := *info
	gone.State = process.Fatal
	gone.PID = 0
	gone.Expected = false
	gone.Returns = false
	gone.SpawnErr = n.lostText()
	gone.SpawnErrKind = process.SpawnErrNodeLost
	gone.Change = p.changes() + 1
	p.heard = c.now
	c.setInfo(p, n, &gone)
	// where it is about to end does not count: a duplicate may be on its way down while the one to keep is lost
	if ran && len(p.up()) == 0 {
		c.lose(p)
	}
}

// lostText is the error of the processes that were up on a node when it was lost.
func (n *node) lostText() string { return "Supervisor " + n.id.Identifier + " lost" }

// lostWithNode reports whether a process was up on a node that is still lost. The node replaces that error when it returns.
func (p *proc) lostWithNode() bool {
	for _, info := range p.infos {
		if info.State == process.Fatal && info.SpawnErrKind == process.SpawnErrNodeLost {
			return true
		}
	}
	return false
}

// changes is how often the state of a process has changed, as far as is known.
func (p *proc) changes() (n uint64) {
	for _, info := range p.infos {
		n = max(n, info.Change)
	}
	return n
}

// later reports whether a node told of a process after another one did. What was never started is no news.
func (p *ProcessInfo) later(q *ProcessInfo) bool {
	switch {
	case neverStarted(p) != neverStarted(q):
		return neverStarted(q)
	case p.Change != q.Change && p.Change > 0 && q.Change > 0:
		return p.Change > q.Change
	}
	return p.Now > q.Now
}

// refresh derives the state of a process from what the nodes say about it.
func (c *Core) refresh(p *proc) {
	if p == nil {
		return
	}
	c.unload(p)
	var last *ProcessInfo
	for _, n := range c.nodes {
		info := p.infos[n]
		if info == nil {
			continue
		}
		if info.State.IsRunning() || info.State == process.Stopping {
			p.running = append(p.running, n)
		}
		if last == nil || info.later(last) {
			last = info
		}
	}
	c.noteDone(p, last)
	if last != nil && last.ExtraArgs != p.args {
		p.args = last.ExtraArgs
		if own := p.infos[c.self]; own != nil && own != last {
			c.emit(UseArgs{Namespec: p.ns, Args: p.args})
		}
	}
	switch {
	case len(p.running) > 0:
		p.state = c.busiest(p)
		p.expected = true
	case last != nil:
		p.state = last.State
		p.expected = last.Expected
	}
	if p.state.IsRunning() {
		for _, n := range p.running {
			n.load += p.rules.ExpectedLoad
			n.processes++
			c.touchNode(n)
		}
	}
	forced := p.forced
	p.forced = c.findForced(p)
	c.recordForced(p, forced)
	c.refreshDuplicates(p)
	c.recordConflict(p)
	c.touchProcess(p)
	c.refreshApplication(p.app)
}

// unload takes a process out of the load of the nodes where it is up.
func (c *Core) unload(p *proc) {
	if p.state.IsRunning() {
		for _, n := range p.running {
			n.load -= p.rules.ExpectedLoad
			n.processes--
			c.touchNode(n)
		}
	}
	p.running = nil
}

func (p *proc) neverStarted() bool {
	for _, info := range p.infos {
		if !neverStarted(info) {
			return false
		}
	}
	return true
}

func neverStarted(info *ProcessInfo) bool {
	return info.State == process.Stopped && info.Stop == 0
}

// busiest is the state to show for a process that is up on one or several nodes, in Supvisors' order of precedence.
func (c *Core) busiest(p *proc) process.State {
	for _, s := range []process.State{process.Running, process.Backoff, process.Starting} {
		for _, n := range p.running {
			if p.infos[n].State == s {
				return s
			}
		}
	}
	return process.Stopping
}

// mergeForced puts a forced state into a list that holds at most one for each process.
func mergeForced(list []Forced, f Forced) []Forced {
	list = slices.DeleteFunc(slices.Clone(list), func(g Forced) bool { return g.Namespec == f.Namespec })
	if f.State == process.Unknown {
		return list
	}
	return append(list, f)
}

// findForced returns the newest forced state that any node in touch shows for a process.
func (c *Core) findForced(p *proc) *Forced {
	var found *Forced
	for _, n := range c.nodes {
		for i := range n.forced {
			if f := &n.forced[i]; f.Namespec == p.ns && (found == nil || f.Since > found.Since) {
				found = f
			}
		}
	}
	if found == nil {
		return nil
	}
	f := *found
	return &f
}

// force shows a state for a process until it is heard of again. In the reason, what we know follows Supvisors' words and "; ".
func (c *Core) force(p *proc, state process.State, reason string) {
	f := Forced{Namespec: p.ns, State: state, Since: c.wallNow()}
	f.Reason, f.Detail, _ = strings.Cut(reason, "; ")
	c.self.forced = mergeForced(c.self.forced, f)
	c.share(Delta{Forced: &f})
	p.heard = c.now
	c.log(Info, "process %s is %s (real: %s): %s", p.ns, state, p.state, cmp.Or(f.Reason, f.Detail))
	c.refresh(p)
}

// withdraw takes back what this node forced on a process.
func (c *Core) withdraw(p *proc) {
	if !slices.ContainsFunc(c.self.forced, func(f Forced) bool { return f.Namespec == p.ns }) {
		return
	}
	f := Forced{Namespec: p.ns, State: process.Unknown}
	c.self.forced = mergeForced(c.self.forced, f)
	c.share(Delta{Forced: &f})
	c.refresh(p)
}

// refreshForced derives again what depends on the forced states of a node whose whole list was replaced.
func (c *Core) refreshForced(n *node) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			if p.forced != nil || slices.ContainsFunc(n.forced, func(f Forced) bool { return f.Namespec == p.ns }) {
				c.refresh(p)
			}
		}
	}
}

func insertSorted[T any](list []T, v T, key func(T) string) []T {
	i, _ := slices.BinarySearchFunc(list, key(v), func(e T, k string) int { return cmp.Compare(key(e), k) })
	return slices.Insert(list, i, v)
}
