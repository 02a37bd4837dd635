package nodetest

import (
	"slices"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// observedState is the history of a process, as derived from the events of the Supervisor.
type observedState struct {
	state          process.State
	since          time.Time
	startedAt      time.Time // startedAt is the time of the last transition to STARTING.
	runningSince   time.Time // runningSince is the time of the last transition to RUNNING.
	leftRunningAt  time.Time // leftRunningAt is the time at which the process last left RUNNING.
	failures       int       // failures counts consecutive failed starts.
	unplannedExits int       // unplannedExits counts exits and failed starts that no user requested.
	needs          []process.Dependency
	// formerNeeds maps each dependency that an update has removed to the last start that used it. Such a
	// dependency keeps running.
	formerNeeds map[string]time.Time

	restartedForVersion int // restartedForVersion is the file version that caused the last restart.
}

// recordInitialStates records the process states at the start of a daemon, which publishes no events for
// adopted children.
func (n *node) recordInitialStates(all []supervisor.Process) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range all {
		n.observed[p.Info.Namespec()] = &observedState{
			state:     p.Info.State,
			since:     time.Now(),
			startedAt: time.Now(),
			needs:     p.Spec.Dependencies,
		}
	}
}

// observe receives the events of the Supervisor. Each state change must arrive exactly once and in order, even
// across upgrades.
func (i *generation) observe(ev event.Event) {
	n := i.node
	if i.ctx.Err() != nil {
		return
	}
	switch ev := ev.(type) {
	case event.Tick:
		go i.state.Retry()
	case event.GroupRemoved:
		for _, ns := range n.users.members(ev.Group, nil) {
			n.users.renew(ns)
		}
		n.recordRemoval(func(ns process.Namespec) bool { return ns.Group == ev.Group })
	case event.ProcessAdded:
		n.users.renew(ev.Info.Namespec())
	case event.ProcessRemoved:
		n.users.renew(ev.Info.Namespec())
		n.recordRemoval(func(ns process.Namespec) bool { return ns == ev.Info.Namespec() })
	case event.StateChanged:
		i.checkStateChange(ev)
	}
}

// recordRemoval resets the history of removed processes. A new process with the same name begins in STOPPED.
func (n *node) recordRemoval(which func(process.Namespec) bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for ns, h := range n.observed {
		if which(ns) {
			h.state = process.Stopped
			h.unplannedExits = 0
		}
	}
}

func (i *generation) checkStateChange(ev event.StateChanged) {
	n := i.node
	ns := ev.Info.Namespec()
	now := ev.Info.State
	n.logf("daemon", "%s is %s", name(ns), now)
	n.mu.Lock()
	h := n.observed[ns]
	if h == nil {
		h = &observedState{state: ev.From}
		n.observed[ns] = h
	}
	last := h.state
	h.keepFormerNeeds(ev.Spec.Dependencies)
	h.state = now
	h.since = time.Now()
	h.needs = ev.Spec.Dependencies
	if last == process.Running {
		h.leftRunningAt = h.since
	}
	missing, again := "", false
	switch now {
	case process.Starting:
		h.startedAt = h.since
		if last.IsStopped() {
			h.failures = 0
		}
	case process.Backoff:
		h.failures++
		h.unplannedExits++
	case process.Exited:
		h.unplannedExits++
	case process.Stopping:
		again = n.isRepeatedRestart(ns, h, ev.Info.Cause)
		if ev.Info.Cause.Kind == caller.ReasonNotAlive || ev.Spec.Overlap == process.OverlapReplace {
			h.unplannedExits++
		}
	case process.Running:
		h.runningSince = h.since
		h.failures = 0
		missing = n.unmetDependency(h)
	}
	failures, falls := h.failures, h.unplannedExits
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
	if now != process.Fatal || i.isShuttingDown.Load() {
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
func (h *observedState) keepFormerNeeds(present []process.Dependency) {
	for _, need := range h.needs {
		if slices.Contains(present, need) {
			continue
		}
		if h.formerNeeds == nil {
			h.formerNeeds = map[string]time.Time{}
		}
		h.formerNeeds[need.Name] = h.startedAt
	}
}

// signalTime is the maximum latency of a signal. A stop sends two signals, and the published state changes only
// afterwards.
const signalTime = 100 * time.Microsecond

// unmetDependency returns a dependency that has not been RUNNING since the process began to start, or "". The
// caller must hold mu.
func (n *node) unmetDependency(h *observedState) string {
	for _, need := range h.needs {
		served := func(needed *observedState) bool {
			return needed.state == process.Running || !needed.leftRunningAt.Before(h.startedAt.Add(-2*signalTime))
		}
		if all := n.observedMatching(need); !need.Exited && len(all) > 0 && !slices.ContainsFunc(all, served) {
			return need.Name
		}
	}
	return ""
}

func (n *node) observedMatching(need process.Dependency) (all []*observedState) {
	for ns, h := range n.observed {
		if ns.Group == need.Name {
			all = append(all, h)
		}
	}
	return all
}

// reportDelay is how long the daemon may take to show that a child has started or exited.
const reportDelay = 3 * time.Second

// responseTimeout is how long the daemon may take to respond to a request that does not wait for completion.
const responseTimeout = 20 * time.Second

// checkInvariants checks the conditions that must always hold: requests get timely responses, and the reported
// pids match the simulated processes.
func (n *node) checkInvariants() {
	synctest.Wait()
	d := n.current()
	if d == nil {
		return
	}
	i := d.gate.servingGeneration()
	if i == nil {
		return
	}
	n.users.mu.Lock()
	for r := range n.users.waiting {
		if !r.wait && r.verb != "restart from a page" && time.Since(r.sentAt) > responseTimeout {
			n.violate("%s has no answer after %v to: %s", r.user, time.Since(r.sentAt), r)
		}
	}
	n.users.mu.Unlock()
	shown := map[process.Namespec]int{}
	for _, p := range i.sup.Processes() {
		shown[p.Info.Namespec()] = p.Info.PID
		if p.Info.PID == 0 {
			continue
		}
		// With killasgroup, a process counts as alive for as long as its process group is.
		if ended := min(n.endedFor(p.Info.PID), n.timeSinceLogHang(p.Info.Group)); ended > reportDelay {
			n.violate("%s is shown %s as %d, which has ended", name(p.Info.Namespec()), p.Info.State, p.Info.PID)
		}
	}
	for _, p := range n.all() {
		// Only active programs are checked, because other processes are leftovers of a killed daemon.
		if pid, active := shown[p.namespec]; active && p.role == "" && !p.begun.IsZero() &&
			min(time.Since(p.begun), n.timeSinceLogHang(p.namespec.Group)) > reportDelay && pid != p.pid {
			n.violate("%s runs as %d, and the daemon does not show it", p, p.pid)
		}
	}
}

// checkSettled checks the conditions that must hold after the node has been idle for a while.
func (n *node) checkSettled() {
	n.users.mu.Lock()
	for r := range n.users.waiting {
		n.violate("%s has no answer to: %s", r.user, r)
	}
	n.users.mu.Unlock()
	d := n.current()
	if d == nil || d.gate.servingGeneration() == nil {
		n.violate("the daemon does not answer")
		return
	}
	sup := d.gate.servingGeneration().sup
	all := sup.Processes()
	for _, p := range all {
		n.checkState(p.Info, p.Spec, sup.Book(p.Info.Namespec()).IsStoppedEverywhere())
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

// checkNumbers checks that an update has given each program the configured number of processes.
func (n *node) checkNumbers(all []supervisor.Process) {
	processes := map[string]int{}
	for _, p := range all {
		processes[p.Spec.Program]++
	}
	n.mu.Lock()
	file := n.file
	n.mu.Unlock()
	for _, p := range file {
		if wanted := max(1, p.number("numprocs")); processes[p.Name] != wanted {
			n.violate("%s has %d processes, and is to have %d", p.Name, processes[p.Name], wanted)
		}
	}
}

// transitionTimeout is how long a process may take to reach a stable state.
const transitionTimeout = 2 * time.Minute

// checkState checks that the state of a process matches its configuration and the requests of users. isStopped is
// the result of IsStoppedEverywhere.
func (n *node) checkState(info process.Info, spec *process.Spec, isStopped bool) {
	ns, state := info.Namespec(), info.State
	n.mu.Lock()
	var since time.Duration
	if h := n.observed[ns]; h != nil {
		since = time.Since(h.since)
	}
	n.mu.Unlock()
	want, asked := n.users.wanted(ns)
	if (want == up && isStopped || want == down && !isStopped) && !n.neededSince(ns.Group, asked) {
		n.violate("%s was to be %s, but IsStoppedEverywhere is %v", name(ns), want, isStopped)
	}
	if want == configured {
		want = down
		if spec.Autostart || spec.Schedule != "" {
			want = up
		}
	}
	waits := info.Needy
	switch {
	case state != process.Running && !state.IsStopped() && !waits && since > transitionTimeout:
		n.violate("%s is %s for %v", name(ns), state, since)
	case want == up && spec.Schedule != "":
		if info.NextRun.IsZero() || time.Until(info.NextRun) > time.Minute {
			n.violate("%s has no next run", name(ns))
		}
	case want == up && state == process.Stopped && spec.AliveAction != process.AliveStop,
		want == up && state == process.Exited && spec.Restarts(info.ExitStatus) && since > transitionTimeout:
		n.violate("%s is %s, and was to be up", name(ns), state)
	case want == down && (!state.IsStopped() || !info.NextRun.IsZero()) && !n.neededSince(ns.Group, asked):
		n.violate("%s is %s, and was to be down", name(ns), state)
	}
}

// isDependency reports whether any configured program depends on the named program.
func (n *node) isDependency(name string) bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return slices.ContainsFunc(n.file, func(p program) bool {
		return p.has("depends_on="+name) || p.has("restart_with="+name)
	})
}

// neededSince reports whether a direct or indirect dependent of the named program has started after the given
// time.
func (n *node) neededSince(name string, then time.Time) bool {
	n.mu.Lock()
	var users []string
	begun := false
	for ns, h := range n.observed {
		if slices.ContainsFunc(h.needs, func(need process.Dependency) bool { return need.Name == name }) {
			users = append(users, ns.Group)
			begun = begun || h.startedAt.After(then)
		}
		if at, wasNeeded := h.formerNeeds[name]; wasNeeded {
			users = append(users, ns.Group)
			begun = begun || at.After(then)
		}
	}
	n.mu.Unlock()
	return begun || slices.ContainsFunc(users, func(user string) bool { return n.neededSince(user, then) })
}

// checkOwner checks that a live process has not leaked: hooks end, removed programs stop, and killasgroup
// leaves no helpers.
func (n *node) checkOwner(p *proc) {
	switch age := time.Since(p.born); {
	case p.role != "" && p.role != "helper" && age > transitionTimeout:
		n.violate("%s (%d) runs for %v", p, p.pid, age)
	case p.role == "" && !slices.Contains(n.configured(), p.namespec.Group):
		n.violate("%s (%d) runs, and is not configured", p, p.pid)
	case p.role == "helper" && p.leader.killAsGroup:
		n.mu.Lock()
		left := p.leader.ended && time.Since(p.leader.died) > transitionTimeout
		told := p.leader.gotStopSignal
		n.mu.Unlock()
		if left && (told || n.running(p.namespec) != nil) {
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
