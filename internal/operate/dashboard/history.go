package dashboard

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	records "github.com/supvisors/supvisors/internal/state/history"
)

// These constants limit the size of the history.
const (
	maxMoments   = 5000
	maxRecorded  = 500 // per node; see history.dropRecorded
	maxSequences = 10  // per application
	minPruned    = 100 // see history.forgetRemoved
)

// history records what happened between cluster Views: timeline events, start and stop sequences, and the time
// of each state change. It is guarded by Dashboard.mu.
type history struct {
	core    []string // core_identifiers as configured
	hasView bool     // set once the first View has been processed
	read    uint64   // cursor for cluster.View.UnreadFacts
	nodes   map[string]nodePast
	apps    map[string]appPast
	starts  map[process.Namespec]int
	// lastNodes holds the nodes of the previous View.
	lastNodes []*cluster.InstanceView
	// crashed holds the processes whose last exit was unexpected. An automatic restart does not clear the
	// entry, but a requested stop or start does.
	crashed map[process.Namespec]bool
	// lastExits describes the last exit of each process, which its node forgets at the next start.
	lastExits map[process.Namespec]string
	// pruneAt is the total size of the three maps above at which removed processes are next dropped from them.
	pruneAt int

	moments   []Moment
	next      uint64
	sequences map[string][]*Sequence
	open      map[string]*openSequence // sequences in progress, by application
}

type nodePast struct {
	state cluster.InstanceState
	since float64
}

type appPast struct {
	state cluster.ApplicationState
	since float64
}

func newHistory(core []string) *history {
	return &history{
		core:      core,
		nodes:     map[string]nodePast{},
		apps:      map[string]appPast{},
		starts:    map[process.Namespec]int{},
		crashed:   map[process.Namespec]bool{},
		lastExits: map[process.Namespec]string{},
		moments:   []Moment{},
		next:      1,
		sequences: map[string][]*Sequence{},
		open:      map[string]*openSequence{},
	}
}

// snapshotMoments is the number of timeline events that a snapshot includes.
const snapshotMoments = 200

// latest returns the last n timeline events, oldest first.
func (h *history) latest(n int) []Moment {
	return slices.Clone(h.moments[max(0, len(h.moments)-n):])
}

// additions holds the entries that one View added to the history or changed.
type additions struct {
	moments   []Moment
	sequences []*Sequence // changed sequences, shared with the history
}

// addEvent assigns m an ID and appends it to the timeline and, if n is not nil, to n.
func (h *history) addEvent(n *additions, m Moment) {
	m.ID = h.next
	h.next++
	if m.ID%maxRecorded == 0 {
		h.dropRecorded()
	}
	if len(h.moments) >= maxMoments {
		h.moments = slices.Delete(h.moments, 0, maxMoments/10)
	}
	h.moments = append(h.moments, m)
	if n != nil {
		n.moments = append(n.moments, m)
	}
}

// dropRecorded keeps only the latest of the events that each node also has in its persistent history. The timeline
// needs these copies only while that node is down, to show what happened there last.
func (h *history) dropRecorded() {
	remaining := map[string]int{}
	for i := range h.moments {
		if m := &h.moments[i]; m.recorded {
			remaining[m.Node]++
		}
	}
	h.moments = slices.DeleteFunc(h.moments, func(m Moment) bool {
		if !m.recorded || remaining[m.Node] <= maxRecorded {
			return false
		}
		remaining[m.Node]--
		return true
	})
}

// update records the changes since the previous View. For the first View it only records the initial states.
func (h *history) update(v *cluster.View, now float64) (n additions) {
	t := &historyUpdate{history: h, added: &n, view: v, now: now}
	facts := v.UnreadFacts(&h.read)
	h.recordNodeStates(v, now)
	if !h.hasView {
		h.hasView = true
		for _, app := range v.Applications {
			h.apps[app.Name] = appPast{state: withoutJobs(app).State, since: now}
		}
		return n
	}
	touched := map[string]bool{}
	for _, f := range facts {
		t.recordFact(f)
		touched[f.Process.Group] = true
	}
	for _, name := range slices.Sorted(maps.Keys(touched)) {
		if app := v.Application(name); app != nil {
			t.recordApplication(app)
		}
	}
	t.closeSequences()
	h.forgetRemoved(v)
	return n
}

// recordNodeStates records since when each node has its state. It reads only the nodes that have changed.
func (h *history) recordNodeStates(v *cluster.View, now float64) {
	for at, i := range v.Instances {
		if at < len(h.lastNodes) && h.lastNodes[at] == i {
			continue
		}
		if past, known := h.nodes[i.Identifier]; !known || past.state != i.State {
			h.nodes[i.Identifier] = nodePast{state: i.State, since: now}
		}
	}
	h.lastNodes = v.Instances
}

// forgetRemoved drops the processes that are not in the View. It waits until the maps have doubled, so that its cost
// for each change is constant.
func (h *history) forgetRemoved(v *cluster.View) {
	size := func() int { return len(h.starts) + len(h.crashed) + len(h.lastExits) }
	if size() < max(h.pruneAt, minPruned) {
		return
	}
	keepProcessesOf(v, h.starts)
	keepProcessesOf(v, h.crashed)
	keepProcessesOf(v, h.lastExits)
	h.pruneAt = 2 * size()
}

func keepProcessesOf[V any](v *cluster.View, m map[process.Namespec]V) {
	maps.DeleteFunc(m, func(ns process.Namespec, _ V) bool { return v.Process(ns) == nil })
}

// restoreProcess reconstructs the history of a process from before tracking began. The argument end is its last
// exit, or nil.
func (h *history) restoreProcess(is, end *cluster.ProcessInfo, starts int) {
	ns := is.Namespec()
	if starts > 0 {
		h.starts[ns] = starts
	}
	if end != nil {
		h.lastExits[ns] = describeExit(end)
	}
	if crashed(is) || is.State.IsRunning() && is.Restarts > 0 && end != nil && crashed(end) {
		h.crashed[ns] = true
	}
	app := h.apps[ns.Group]
	app.since = max(app.since, is.Start, is.Stop)
	h.apps[ns.Group] = app
}

// crashed reports whether a process has just exited unexpectedly.
func crashed(info *cluster.ProcessInfo) bool { return failed(info) || info.State == process.Backoff }

// historyUpdate holds the state of one call of history.update.
type historyUpdate struct {
	*history
	added *additions
	view  *cluster.View
	now   float64
}

func (t *historyUpdate) addMoment(m Moment) {
	m.Time = t.now
	t.addEvent(t.added, m)
}

// recordFact converts a cluster fact into timeline events.
func (t *historyUpdate) recordFact(f cluster.Fact) {
	m := Moment{Kind: "node", Level: "info", Node: f.Node.Identifier, Text: f.String(), transition: transitionOfFact(f)}
	if ns := f.Process; ns.Group != "" {
		m.App = ns.Group
		if ns.Process != "" {
			m.Kind, m.Process = "process", ns.String()
		}
	}
	switch f.Kind {
	case cluster.ParticipationChanged:
		m = t.describeParticipation(m, f)
	case cluster.AvailabilityChanged:
		if f.Availability != cluster.Serving {
			m.Level = "warn"
		}
		if n := t.view.Instance(m.Node); n != nil && f.Availability == cluster.Draining && n.Drain != nil {
			m.User, m.login = n.Drain.By, n.Drain.Login()
		}
	case cluster.NodeForgotten:
		delete(t.nodes, f.Node.Identifier)
		t.lastNodes = nil // The node may be back already, and then needs a new entry.
	case cluster.MasterChanged:
		// The loss of the Master is already reported as a change of the cluster state.
		if f.Node.Identifier == "" {
			return
		}
		m.Kind = "cluster"
		m.Text += fmt.Sprintf(", term %d", f.Term)
	case cluster.StateChanged:
		m.Kind, m.Level = "cluster", levelOf(f.Cluster)
	case cluster.ConflictBegan:
		m.Kind = "conflict"
		m.Level = "bad"
	case cluster.ConflictEnded:
		m.Kind = "conflict"
		m.Level = "good"
	case cluster.ApplicationAdded:
		m.Kind = "configuration"
	case cluster.ApplicationRemoved:
		m.Kind = "configuration"
		delete(t.apps, f.Process.Group)
		delete(t.sequences, f.Process.Group)
		delete(t.open, f.Process.Group)
	case cluster.ProcessForced:
		m.Level = "bad"
	case cluster.ProcessChanged:
		t.recordProcess(m, f)
		return
	}
	t.addMoment(m)
}

// describeParticipation completes the event for a node that joins or leaves the cluster.
func (t *historyUpdate) describeParticipation(m Moment, f cluster.Fact) Moment {
	m.User, m.login = f.DownReason.By.String(), f.DownReason.By.User
	switch {
	case f.DownReason.IsUnplanned():
		m.Level = "bad"
	case !f.DownReason.IsPlanned():
		m.Level = "good"
	}
	held := process.Names(f.DownReason.WasRunning)
	if len(held) > 0 {
		m.Text += "; it held " + strings.Join(held, ", ")
	}
	if f.DownReason.Kind == cluster.WasLost {
		m.loss = records.NewNodeLoss(held)
	}
	return m
}

// levelOf returns the severity of the event for the cluster entering state s.
func levelOf(s cluster.State) string {
	switch s {
	case cluster.Operation:
		return "good"
	case cluster.Conciliation:
		return "bad"
	case cluster.Election, cluster.Restarting, cluster.ShuttingDown:
		return "warn"
	}
	return "info"
}

// recordApplication records when an application changed state, and updates its start or stop sequence.
func (t *historyUpdate) recordApplication(is *cluster.ApplicationView) {
	is = withoutJobs(is)
	was, known := t.apps[is.Name]
	if !known || was.state != is.State {
		t.apps[is.Name] = appPast{state: is.State, since: t.now}
	}
	if known {
		t.recordSequence(was.state, is)
	}
}

// recordProcess records a change of a process on a node.
func (t *historyUpdate) recordProcess(about Moment, f cluster.Fact) {
	was, is := f.Was, f.Is
	// If a node leaves as planned, the node's own event already lists its processes.
	if n := t.view.Instance(f.Node.Identifier); is == nil || n != nil && n.DownReason.IsPlanned() {
		return
	}
	if was != nil && was.Disabled != is.Disabled {
		word := "enabled"
		if is.Disabled {
			word = "disabled"
		}
		m := about
		m.Text = fmt.Sprintf("%s is %s on %s", m.Process, word, f.Node.Nick)
		t.addMoment(m)
	}
	if was != nil && was.State == is.State && was.PID == is.PID {
		t.recordHealth(about, f)
		return
	}
	if is.State == process.Running {
		t.starts[f.Process]++
	}
	if is.State == process.Exited || is.State == process.Backoff {
		t.lastExits[f.Process] = describeExit(is)
	}
	switch {
	case crashed(is):
		t.crashed[f.Process] = true
	case is.State == process.Stopping, is.State == process.Starting && !mayAutoRestart(was):
		delete(t.crashed, f.Process)
	}
	flapped := was != nil && was.FlappingUntil > 0
	if is.FlappingUntil > 0 && !flapped {
		m := about
		m.Level = "bad"
		m.Text = fmt.Sprintf("%s is FLAPPING on %s: it was restarted automatically %d times", m.Process, f.Node.Nick,
			is.Restarts)
		t.addMoment(m)
	}
	// For a flapping process, record only the exits and not each start.
	if !flapped || is.State != process.Starting && is.State != process.Running {
		t.addMoment(describeStateChange(about, is))
	}
}

// recordHealth records that a running process became unhealthy or healthy again.
func (t *historyUpdate) recordHealth(m Moment, f cluster.Fact) {
	if (f.Was.Unhealthy != "") == (f.Is.Unhealthy != "") {
		return
	}
	m.recorded = true
	m.Level, m.Text = "good", fmt.Sprintf("%s is healthy again on %s", m.Process, f.Node.Nick)
	if f.Is.Unhealthy != "" {
		m.Level, m.Text = "bad", fmt.Sprintf("%s is unhealthy on %s: %s", m.Process, f.Node.Nick, f.Is.Unhealthy)
	}
	t.addMoment(m)
}

// mayAutoRestart reports whether the supervisor may restart the process automatically from this state.
func mayAutoRestart(info *cluster.ProcessInfo) bool {
	return info != nil && (info.State == process.Backoff || info.State == process.Exited && !info.Expected)
}

// describeStateChange completes the event for a process that entered a new state.
func describeStateChange(m Moment, info *cluster.ProcessInfo) Moment {
	// A process that was lost with its node still names the user who started it.
	if info.SpawnErrKind != process.SpawnErrNodeLost {
		m.User = info.By
		m.login = info.ByLogin
	}
	m.recorded = true
	switch info.State {
	case process.Running:
		m.Level = "good"
	case process.Backoff:
		m.Level = "warn"
	case process.Fatal, process.Unknown:
		m.Level = "bad"
	case process.Exited:
		if !info.Expected {
			m.Level = "bad"
		}
	}
	var reason []string
	for _, text := range []string{spawnErr(info), howEnded(info)} {
		if text != "" && info.State != process.Running && info.State != process.Starting &&
			info.State != process.Stopping {
			reason = append(reason, text)
		}
	}
	if len(reason) > 0 {
		m.Text += ": " + strings.Join(reason, "; ")
	} else if info.PID > 0 {
		m.Text += fmt.Sprintf(", pid %d", info.PID)
	}
	return m
}
