package cluster

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// failureHandler keeps what must be done about running failures until the applications concerned have no other job. Where several
// strategies meet in one application the most restricting one wins: stop the application, restart it, restart a process.
type failureHandler struct {
	stop, restart []*application
	processes     []*proc
	// open are the failures that were added and whose jobs have not ended.
	open []*proc
}

func (h *failureHandler) busy() bool { return len(h.stop)+len(h.restart)+len(h.processes) > 0 }

// waits reports whether something is to be done about an application when its jobs have ended.
func (h *failureHandler) waits(app *application) bool {
	return slices.Contains(h.stop, app) || slices.Contains(h.restart, app) ||
		slices.ContainsFunc(h.processes, func(p *proc) bool { return p.app == app })
}

func (h *failureHandler) addStop(app *application) {
	h.stop = appendNew(h.stop, app)
	h.restart = slices.DeleteFunc(h.restart, func(a *application) bool { return a == app })
	h.processes = slices.DeleteFunc(h.processes, func(p *proc) bool { return p.app == app })
}

func (h *failureHandler) addRestart(app *application) {
	if slices.Contains(h.stop, app) {
		return
	}
	h.restart = appendNew(h.restart, app)
	// the restart of the application brings the processes of its start sequence back
	h.processes = slices.DeleteFunc(h.processes, func(p *proc) bool {
		return p.app == app && p.rules.StartSequence > 0
	})
}

func (h *failureHandler) addProcess(p *proc) {
	if slices.Contains(h.stop, p.app) || slices.Contains(h.restart, p.app) && p.rules.StartSequence > 0 {
		return
	}
	h.processes = appendNew(h.processes, p)
}

// add takes a failed process over, by its own strategy. When the whole application is down, restarting one process after the other
// would ignore the start sequence: the strategy is promoted to RESTART_APPLICATION.
func (h *failureHandler) add(p *proc) {
	h.open = appendNew(h.open, p)
	switch p.rules.RunningFailure {
	case rules.RunningFailureStopApplication:
		h.addStop(p.app)
	case rules.RunningFailureRestartApplication:
		h.addRestart(p.app)
	case rules.RunningFailureRestartProcess:
		if p.app.state == ApplicationStopped && p.app.rules.Managed && p.rules.StartSequence > 0 {
			h.addRestart(p.app)
		} else {
			h.addProcess(p)
		}
	}
}

// lostNames returns the failed processes that something is still to be done about.
func (c *Core) lostNames() (names []process.Namespec) {
	add := func(p *proc) {
		if p.rules.RunningFailure != rules.RunningFailureContinue {
			names = append(names, p.ns)
		}
	}
	for _, l := range c.lost {
		if l.failed {
			add(l.proc)
		}
	}
	for _, p := range c.failures.open {
		add(p)
	}
	return distinct(names)
}

// loss is a process that is missing, and that no Master has taken care of yet.
type loss struct {
	proc   *proc
	at     time.Time // when this node has noticed
	failed bool      // it was lost with its node or crashed: its strategy tells what to do
	owed   bool      // it was about to be started
	change uint64    // later ones than this only come when it has been started since
}

// lose keeps a failed process for the Master, whoever that is going to be.
func (c *Core) lose(p *proc) { c.keep(loss{proc: p, failed: true}) }

// owe keeps a start for the Master, of a process or an application that may be unknown by now.
func (c *Core) owe(ns process.Namespec) {
	p := c.find(ns)
	if app := c.byApp[ns.Group]; app != nil && ns.Process == "" {
		p = app.rest
	}
	if p != nil {
		c.keep(loss{proc: p, owed: true})
	}
}

func (c *Core) keep(l loss) {
	l.at, l.change = c.now, l.proc.changes()+2+2*uint64(len(l.proc.running))
	if i := slices.IndexFunc(c.lost, func(old loss) bool { return old.proc == l.proc }); i >= 0 {
		l.failed = l.failed || c.lost[i].failed
		l.owed = l.owed || c.lost[i].owed
		c.lost[i] = l
		return
	}
	c.lost = append(c.lost, l)
}

func (c *Core) notLost(p *proc) {
	c.lost = slices.DeleteFunc(c.lost, func(l loss) bool { return l.proc == p })
}

// seenTo drops what was missing of a process that has been started since, wherever that was, and perhaps stopped again.
func (c *Core) seenTo(p *proc) {
	c.lost = slices.DeleteFunc(c.lost, func(l loss) bool { return l.proc == p && p.changes() > l.change })
}

// relieve drops the failures that the Master has dealt with: it was heard long enough after them, hears this node, and has
// them no more among its own.
func (c *Core) relieve() {
	m := c.masterNode()
	if len(c.lost) == 0 || m.modes.State != Operation || !c.stable() || !m.hears(c.self) {
		return
	}
	c.lost = slices.DeleteFunc(c.lost, func(l loss) bool {
		return m.tickAt.Sub(l.at) >= tickPeriod && !slices.Contains(m.modes.Lost, l.proc.ns) &&
			!slices.Contains(m.modes.Owed, l.proc.ns)
	})
}

// takeOverLost makes what the others know to be lost the matter of the new Master.
func (c *Core) takeOverLost() {
	for _, n := range c.runners() {
		for _, ns := range n.modes.Lost {
			if p := c.find(ns); p != nil {
				c.lose(p)
			}
		}
		for _, ns := range n.modes.Owed {
			c.owe(ns)
		}
	}
}

// repair hands the processes that were lost with a node, or during the election, to the failure handler (Master only).
func (c *Core) repair() {
	if c.endsLast() {
		return
	}
	lost := c.lost
	c.lost = nil
	for _, l := range lost {
		p := l.proc
		if p.frozen != nil || c.waitsForNode(p) {
			c.lost = append(c.lost, l)
			continue
		}
		if len(p.up()) > 0 || p == p.app.rest {
			continue // it came back meanwhile, or is the matter of the distribution
		}
		if l.failed {
			if c.endOnFailure(p) {
				return
			}
			c.log(Info, "process %s failed: %s", p.ns, p.rules.RunningFailure)
			c.failures.add(p)
		}
		if l.owed {
			c.failures.addProcess(p)
		}
	}
	c.runJobs()
}

// endOnFailure applies the strategies that concern all of Supvisors.
func (c *Core) endOnFailure(p *proc) bool {
	s := p.rules.RunningFailure
	if s != rules.RunningFailureRestart && s != rules.RunningFailureShutdown {
		return false
	}
	c.log(Warn, "process %s failed: %s", p.ns, s)
	if err := c.end(s == rules.RunningFailureRestart); err != nil {
		c.log(Warn, "process %s: %s", p.ns, err)
	}
	return true
}

// crashEvent applies the strategies of a process that crashed on a node that lives. Restarting the process alone is Supervisor's
// matter (autorestart). A process forced to FATAL never ran: nothing was running that could have failed. Who is not the Master keeps the
// crash, as the Master may be gone without anybody having noticed.
func (c *Core) crashEvent(p *proc, ran bool) {
	switch s := p.rules.RunningFailure; {
	case s == rules.RunningFailureContinue || s == rules.RunningFailureRestartProcess || c.state().closing():
	case !c.isMaster() || !c.state().working() || c.state() == Election:
		if ran && c.self.standing.member() {
			c.lose(p)
		}
	case !c.endOnFailure(p) && p.forced == nil:
		c.failures.add(p)
	}
}

// restartAlone gives the restarts that the cluster has taken over back to this node, or takes them again.
func (c *Core) restartAlone(alone bool) {
	for _, app := range c.apps {
		for _, p := range app.procs {
			switch {
			case p.infos[c.self] == nil || !p.rules.RunningFailure.WholeApplication():
			case alone:
				c.emit(EnableAutorestart{Namespec: p.ns})
			default:
				c.emit(DisableAutorestart{Namespec: p.ns})
			}
		}
	}
}

// triggerFailures plans what the failure handler holds, except for applications that still have jobs.
func (c *Core) triggerFailures() {
	idle := func(app *application) bool { return c.starter.job(app) == nil && c.stopper.job(app) == nil }
	h := &c.failures
	h.stop = slices.DeleteFunc(h.stop, func(app *application) bool {
		if idle(app) {
			c.stopApplication(app, true, Cause{Why: ByFailure})
			return true
		}
		return false
	})
	h.restart = slices.DeleteFunc(h.restart, func(app *application) bool {
		if idle(app) {
			c.restartApplication(app, app.rules.StartingStrategy, Cause{Why: ByFailure})
			return true
		}
		return false
	})
	var ready []*proc
	h.processes = slices.DeleteFunc(h.processes, func(p *proc) bool {
		if idle(p.app) && len(p.up()) == 0 { // else a job of its application has brought it back meanwhile
			ready = append(ready, p)
		}
		return idle(p.app)
	})
	// several processes of one application go into one job
	for _, p := range ready {
		c.restartProcess(p, p.app.rules.StartingStrategy, p.args, true, Cause{Why: ByFailure})
	}
	h.open = slices.DeleteFunc(h.open, func(p *proc) bool { return idle(p.app) && !h.waits(p.app) })
}

func appendNew[T comparable](list []T, v T) []T {
	if slices.Contains(list, v) {
		return list
	}
	return append(list, v)
}

// distinct drops from a list, in place, what stands in it before. For long lists it is the quicker way than appendNew.
func distinct[T comparable](list []T) []T {
	if len(list) < 16 { // for which a map is the slower way
		kept := list[:0]
		for _, v := range list {
			kept = appendNew(kept, v)
		}
		return kept
	}
	seen := make(map[T]bool, len(list))
	return slices.DeleteFunc(list, func(v T) bool {
		again := seen[v]
		seen[v] = true
		return again
	})
}

// conciliateAll applies the strategy of the configuration to all conflicts (Master only).
func (c *Core) conciliateAll() {
	c.conciliated = c.conflicts()
	c.conciliatedAt = c.now
	c.conciliate(c.cfg.Conciliation)
}

// conciliate applies a strategy to the processes that are up on more than one node.
func (c *Core) conciliate(strategy rules.ConciliationStrategy) {
	for _, p := range c.conflicts() {
		c.log(Warn, "conflict of %s: %s", p.ns, strategy)
		switch strategy {
		case rules.ConciliationUser:
			c.endSurplus(p)
		case rules.Senicide: // the youngest stays
			c.keepOne(p, slices.MinFunc)
		case rules.Infanticide: // the oldest stays
			c.keepOne(p, slices.MaxFunc)
		case rules.ConciliationStop:
			c.stopProcess(p, nil, true, Cause{Why: ByConflict})
		case rules.ConciliationRestart:
			c.restartProcess(p, p.app.rules.StartingStrategy, p.args, true, Cause{Why: ByConflict})
		case rules.ConciliationRunningFailure:
			c.stopProcess(p, nil, true, Cause{Why: ByConflict})
			c.failures.add(p)
		}
	}
	c.runJobs()
}

// keepOne stops a process everywhere but on the node that choose takes by uptime. Where it is about to end it does not count.
func (c *Core) keepOne(p *proc, choose func([]*node, func(a, b *node) int) *node) {
	up := p.up()
	if len(up) < 2 {
		return
	}
	keep := choose(up, func(a, b *node) int { return cmp.Compare(c.uptime(p, a), c.uptime(p, b)) })
	c.stopProcess(p, slices.DeleteFunc(up, func(n *node) bool { return n == keep }), true, Cause{Why: ByConflict})
}

// uptime is how long a process is up on a node now, by the node's own clock.
func (c *Core) uptime(p *proc, n *node) float64 {
	info := *p.infos[n]
	if !n.tickAt.IsZero() {
		info.NowMono = max(info.NowMono, n.mono(c.now))
	}
	return info.Uptime()
}
