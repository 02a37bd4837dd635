package nodetest

import (
	"slices"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// heard is what observers know of a process.
type heard struct {
	state    process.State
	since    time.Time
	begun    time.Time // the last start
	served   time.Time // when it left RUNNING last
	failures int       // starts in a row that went wrong
	falls    int       // how often it has ended, or was not started, without anybody's wish
	needs    []process.Need
	// formerNeeds has the last start with each dependency that an update has taken away. Nothing stops that dependency.
	formerNeeds map[string]time.Time

	refreshed int // the version of its file for which it was restarted
}

// see notes how processes are at the start of a daemon, which tells no change of those that it has found.
func (n *node) see(all []supervisor.Process) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range all {
		n.heard[p.Info.Namespec()] = &heard{
			state: p.Info.State,
			since: time.Now(),
			begun: time.Now(),
			needs: p.Spec.Needs,
		}
	}
}

// observe is told of events. Observers hear each change of a process once and in order, also across upgrades.
func (i *image) observe(ev event.Event) {
	n := i.node
	if i.ctx.Err() != nil {
		return
	}
	switch ev := ev.(type) {
	case event.Tick:
		go i.state.Retry()
	case event.GroupRemoved:
		n.removed(func(ns process.Namespec) bool { return ns.Group == ev.Group })
	case event.ProcessAdded:
		n.users.renew(ev.Info.Namespec())
	case event.ProcessRemoved:
		n.users.renew(ev.Info.Namespec())
		n.removed(func(ns process.Namespec) bool { return ns == ev.Info.Namespec() })
	case event.StateChanged:
		i.changed(ev)
	}
}

// removed notes that processes are gone. One of the same name begins STOPPED.
func (n *node) removed(which func(process.Namespec) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for ns, h := range n.heard {
		if which(ns) {
			h.state = process.Stopped
			h.falls = 0
		}
	}
}

func (i *image) changed(ev event.StateChanged) {
	n := i.node
	ns := ev.Info.Namespec()
	now := ev.Info.State
	n.tell("daemon", "%s is %s", name(ns), now)
	n.mu.Lock()
	h := n.heard[ns]
	if h == nil {
		h = &heard{state: ev.From}
		n.heard[ns] = h
	}
	last := h.state
	h.keepFormerNeeds(ev.Spec.Needs)
	h.state = now
	h.since = time.Now()
	h.needs = ev.Spec.Needs
	if last == process.Running {
		h.served = h.since
	}
	missing, again := "", false
	switch now {
	case process.Starting:
		h.begun = h.since
		if last.IsStopped() {
			h.failures = 0
		}
	case process.Backoff:
		h.failures++
		h.falls++
	case process.Exited:
		h.falls++
	case process.Stopping:
		again = n.refreshed(ns, h, ev.Info.Cause)
		if ev.Info.Cause.Kind == caller.ReasonNotAlive || ev.Spec.Overlap == process.OverlapReplace {
			h.falls++
		}
	case process.Running:
		h.failures = 0
		missing = n.missing(h)
	}
	failures, falls := h.failures, h.falls
	n.mu.Unlock()
	if last != ev.From {
		n.violate("%s is told to go from %s to %s, and was %s", name(ns), ev.From, now, last)
	}
	if again {
		n.violate("%s is restarted twice for one change of its file", name(ns))
	}
	if missing != "" {
		n.violate("%s was started before %s runs", name(ns), missing)
	}
	if now != process.Fatal || i.ends.Load() {
		return
	}
	if limit := ev.Spec.RestartLimit.Count; ev.Info.SpawnErrKind == process.SpawnErrRestartLimit {
		if falls < limit {
			n.violate("%s is FATAL by restart_limit=%d, and has ended %d times by itself", name(ns), limit, falls)
		}
	} else if tries := ev.Spec.StartRetries + 1; failures < tries {
		n.violate("%s is FATAL after %d of %d tries", name(ns), failures, tries)
	}
}

// keepFormerNeeds remembers the dependencies of the last start that are not among the present ones.
func (h *heard) keepFormerNeeds(present []process.Need) {
	for _, need := range h.needs {
		if slices.Contains(present, need) {
			continue
		}
		if h.formerNeeds == nil {
			h.formerNeeds = map[string]time.Time{}
		}
		h.formerNeeds[need.Name] = h.begun
	}
}

// signalTime is how long a signal may take. A stop sends two, and until then the process is shown as it was.
const signalTime = 100 * time.Microsecond

// missing returns what a process needs that did not run since its start began. The caller holds mu, as for what follows.
func (n *node) missing(h *heard) string {
	for _, need := range h.needs {
		served := func(needed *heard) bool {
			return needed.state == process.Running || !needed.served.Before(h.begun.Add(-2*signalTime))
		}
		if all := n.named(need); !need.Exited && len(all) > 0 && !slices.ContainsFunc(all, served) {
			return need.Name
		}
	}
	return ""
}

func (n *node) named(need process.Need) (all []*heard) {
	for ns, h := range n.heard {
		if ns.Group == need.Name {
			all = append(all, h)
		}
	}
	return all
}

// notice is how long the daemon may take to show what has happened.
const notice = 3 * time.Second

// soon is how long a user waits who wants to know only that something has begun.
const soon = 20 * time.Second

// look checks what must hold at every moment: what is shown is true.
func (n *node) look() {
	synctest.Wait()
	d := n.current()
	if d == nil {
		return
	}
	i := d.door.answers()
	if i == nil {
		return
	}
	n.users.mu.Lock()
	for r := range n.users.waiting {
		if !r.wait && r.verb != "restart from a page" && time.Since(r.asked) > soon {
			n.violate("%s has no answer after %v to: %s", r.user, time.Since(r.asked), r)
		}
	}
	n.users.mu.Unlock()
	shown := map[process.Namespec]int{}
	for _, p := range i.sup.Processes() {
		shown[p.Info.Namespec()] = p.Info.PID
		if p.Info.PID == 0 {
			continue
		}
		if ended := min(n.endedFor(p.Info.PID), n.flowing(p.Info.Group)); ended > notice { // with killasgroup, a process lasts as long as its group
			n.violate("%s is shown %s as %d, which has ended", name(p.Info.Namespec()), p.Info.State, p.Info.PID)
		}
	}
	for _, p := range n.all() {
		if pid, active := shown[p.of]; active && p.role == "" && !p.begun.IsZero() &&
			min(time.Since(p.begun), n.flowing(p.of.Group)) > notice && pid != p.pid { // others were left by a daemon that was killed
			n.violate("%s runs as %d, and the daemon does not show it", p, p.pid)
		}
	}
}

// checkRest checks what must hold when nothing has happened for a while.
func (n *node) checkRest() {
	n.users.mu.Lock()
	for r := range n.users.waiting {
		n.violate("%s has no answer to: %s", r.user, r)
	}
	n.users.mu.Unlock()
	d := n.current()
	if d == nil || d.door.answers() == nil {
		n.violate("the daemon does not answer")
		return
	}
	all := d.door.answers().sup.Processes()
	for _, p := range all {
		n.checkState(p.Info, p.Spec)
		n.checkFresh(p.Info, p.Spec)
		n.checkLogged(p.Info)
	}
	n.checkNumbers(all)
	n.checkLogs()
	for _, p := range n.all() {
		n.checkOwner(p)
	}
	n.disk.mu.Lock()
	defer n.disk.mu.Unlock()
	for pid, r := range n.disk.records {
		if len(n.group(r.proc)) == 0 {
			n.violate("the next daemon would look for %s (%d), which has ended", r.proc, pid)
			return
		}
	}
}

// checkNumbers checks that an update has given each program as many processes as the file says.
func (n *node) checkNumbers(all []supervisor.Process) {
	processes := map[string]int{}
	for _, p := range all {
		processes[p.Spec.Program]++
	}
	n.mu.Lock()
	file := n.file
	n.mu.Unlock()
	for _, p := range file {
		if wanted := max(1, p.number("numprocs")); processes[p.name] != wanted {
			n.violate("%s has %d processes, and is to have %d", p.name, processes[p.name], wanted)
		}
	}
}

// longest is how long a process may be on its way to a lasting state.
const longest = 2 * time.Minute

// checkState checks that a process is as its configuration and its users want it.
func (n *node) checkState(info process.Info, spec *process.Spec) {
	ns, state := info.Namespec(), info.State
	n.mu.Lock()
	var since time.Duration
	if h := n.heard[ns]; h != nil {
		since = time.Since(h.since)
	}
	n.mu.Unlock()
	want, asked := n.users.wanted(ns)
	if want == configured {
		want = down
		if spec.Autostart || spec.Schedule != "" {
			want = up
		}
	}
	waits := info.Needy
	switch {
	case state != process.Running && !state.IsStopped() && !waits && since > longest:
		n.violate("%s is %s for %v", name(ns), state, since)
	case want == up && spec.Schedule != "":
		if info.NextRun.IsZero() || time.Until(info.NextRun) > time.Minute {
			n.violate("%s has no next run", name(ns))
		}
	case want == up && state == process.Stopped && spec.AliveAction != process.AliveStop,
		want == up && state == process.Exited && spec.Restarts(info.ExitStatus) && since > longest:
		n.violate("%s is %s, and was to be up", name(ns), state)
	case want == down && (!state.IsStopped() || !info.NextRun.IsZero()) && !n.neededSince(ns.Group, asked):
		n.violate("%s is %s, and was to be down", name(ns), state)
	}
}

// needed reports whether another program of the configuration needs one.
func (n *node) needed(name string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.file, func(p program) bool {
		return p.has("depends_on="+name) || p.has("restart_with="+name)
	})
}

// neededSince reports whether a program has been started since then that needs this one.
func (n *node) neededSince(name string, then time.Time) bool {
	n.mu.Lock()
	var users []string
	begun := false
	for ns, h := range n.heard {
		if slices.ContainsFunc(h.needs, func(need process.Need) bool { return need.Name == name }) {
			users = append(users, ns.Group)
			begun = begun || h.begun.After(then)
		}
		if at, wasNeeded := h.formerNeeds[name]; wasNeeded {
			users = append(users, ns.Group)
			begun = begun || at.After(then)
		}
	}
	n.mu.Unlock()
	return begun || slices.ContainsFunc(users, func(user string) bool { return n.neededSince(user, then) })
}

// checkOwner checks that a process is there for a reason.
func (n *node) checkOwner(p *proc) {
	switch age := time.Since(p.born); {
	case p.role != "" && p.role != "helper" && age > longest:
		n.violate("%s (%d) runs for %v", p, p.pid, age)
	case p.role == "" && !slices.Contains(n.configured(), p.of.Group):
		n.violate("%s (%d) runs, and is not configured", p, p.pid)
	case p.role == "helper" && p.leader.whole:
		n.mu.Lock()
		left := p.leader.ended && time.Since(p.leader.died) > longest
		told := p.leader.told
		n.mu.Unlock()
		if left && (told || n.running(p.of) != nil) {
			n.violate("%s (%d) is left by the stop of its program, which has killasgroup", p, p.pid)
		}
	}
}

// checkEnd checks what must hold when the daemon has ended.
func (n *node) checkEnd() {
	n.checkLogs()
	for _, p := range n.all() {
		n.violate("%s (%d) still runs when the daemon has ended", p, p.pid)
	}
}
