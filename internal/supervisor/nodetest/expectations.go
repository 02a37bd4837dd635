package nodetest

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// want is the state in which users expect a process to be.
type want int

const (
	configured want = iota // No user request overrides the configuration.
	up
	down
	either // The state is unpredictable, because requests overlapped or got no response.
	before // The request had no effect, so the previous expectation stays.
)

func (w want) String() string {
	return [...]string{"as configured", "up", "down", "either", "as before"}[w]
}

// users tracks the requests of the simulated users and the states that they expect.
type users struct {
	mu           sync.Mutex
	expectations map[process.Namespec]*expectation
	waiting      map[*request]bool // waiting holds the requests that have no response yet.

	// edited holds the programs whose section has changed since the daemon read it.
	edited map[string]bool
	// renumbered holds the programs whose process count may differ from the configuration file. Each value is
	// the changes counter at the time of the request.
	renumbered map[string]int
	// changes counts the edits of the file and the numprocs requests.
	changes int
	// updated is the value of changes that the last successful update covered.
	updated int
	// updating has one entry for each running update of a group.
	updating []string
}

type expectation struct {
	want
	since      time.Time // since is the time of the request that set want.
	inFlight   int       // inFlight counts the unfinished requests for the process.
	overlapped bool      // overlapped is true if the unfinished requests ran concurrently.
	operations int       // operations counts the starts, stops and restarts that the daemon is working on.
	// lastingStop is a stop that arrived during an update and is still the latest request, or nil. It overrides want.
	lastingStop *request
	// isStoppedByAll is true if want is down only because of "stop all".
	isStoppedByAll bool
	// mayBeStoppedByName is true if that "stop all" has followed a request with an unknown outcome.
	mayBeStoppedByName bool
}

// expectationFor returns the expectation for a process, and creates it if needed. The caller must hold mu.
func (u *users) expectationFor(ns process.Namespec) *expectation {
	if u.expectations[ns] == nil {
		u.expectations[ns] = &expectation{}
	}
	return u.expectations[ns]
}

// wanted returns the expected state of a process and the time of the request that caused it.
func (u *users) wanted(ns process.Namespec) (want, time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	w := u.expectationFor(ns)
	if w.lastingStop != nil {
		return down, w.lastingStop.sentAt
	}
	return w.want, w.since
}

// renumber records that a program's process count may differ from the configuration file.
func (u *users) renumber(program string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.changes++
	u.renumbered[program] = u.changes
}

// restoreNumber records that an update has reset a program to its configured process count. changes is the
// change counter at the start of the update. A later numprocs request may have overtaken the update, so it
// stays recorded.
func (u *users) restoreNumber(program string, changes int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.renumbered[program] <= changes {
		delete(u.renumbered, program)
	}
}

// changed returns the current change counter, which an update that starts at this moment will cover.
func (u *users) changed() int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.changes
}

// upToDate reports whether an update has succeeded since the last change.
func (u *users) upToDate() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.updated == u.changes
}

// members returns the processes of a group that have an expectation, after creating one for each active
// process.
func (u *users) members(group string, active []supervisor.Process) (all []process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.expectationFor(process.Namespec{Group: group, Process: group})
	for _, p := range active {
		u.expectationFor(p.Info.Namespec())
	}
	for ns := range u.expectations {
		if ns.Group == group {
			all = append(all, ns)
		}
	}
	return all
}

// renew resets the expectation for a process that was added or removed, because it does not carry over to a new
// process with the same name. Only a stop during an update does, if the update had already reached the group.
func (u *users) renew(ns process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	w := u.expectationFor(ns)
	isUpdating := slices.Contains(u.updating, ns.Group)
	if !isUpdating {
		w.lastingStop = nil
	}
	switch {
	case w.inFlight > 0 && (w.overlapped || w.operations > 0 || !isUpdating):
		w.want = either
		w.overlapped = true
	case w.lastingStop == nil:
		w.want = configured
	}
}

// begin records the start of a request for the given processes.
func (u *users) begin(concerned []process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, ns := range concerned {
		w := u.expectationFor(ns)
		w.inFlight++
		w.overlapped = w.overlapped || w.inFlight > 1
	}
}

// end records the completion of a request, and sets the expected state of each process to the result of now.
func (u *users) end(r *request, concerned []process.Namespec, now func(process.Namespec) want) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, ns := range concerned {
		w := u.expectationFor(ns)
		outcome := now(ns)
		if w.lastingStop == r && outcome != down {
			w.lastingStop = nil
		}
		if outcome != before {
			w.isStoppedByAll = outcome == down && r.target == "all" && (w.want != down || w.isStoppedByAll)
			w.mayBeStoppedByName = w.isStoppedByAll && (w.want == either || w.want == down && w.mayBeStoppedByName)
			w.want = outcome
			w.since = r.sentAt
		}
		if w.want == configured {
			u.edited[ns.Group] = false
		}
		if w.overlapped {
			w.want = either
		}
		w.inFlight--
		if w.inFlight == 0 {
			w.overlapped = false
		}
	}
}

// endForNewMembers records the end of an update for the processes of its groups that were not known when it began.
// As for the known processes, their state is unpredictable if a request has overlapped the update.
func (u *users) endForNewMembers(groups []string, known []process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for ns, w := range u.expectations {
		isRequested := w.inFlight > 0 || w.want != configured
		if isRequested && slices.Contains(groups, ns.Group) && !slices.Contains(known, ns) {
			w.want = either
			w.overlapped = w.inFlight > 0
		}
	}
}

// mayRun records that starting some processes may also start their dependencies, even if users had stopped
// those.
func (u *users) mayRun(s *supervisor.Supervisor, started []process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	all := s.Processes()
	for open := slices.Clone(started); len(open) > 0; open = open[1:] {
		i := slices.IndexFunc(all, func(p supervisor.Process) bool { return p.Info.Namespec() == open[0] })
		if i < 0 { // The process has been removed in the meantime.
			continue
		}
		for _, need := range all[i].Spec.Dependencies {
			for _, p := range all {
				if ns := p.Info.Namespec(); ns.Group == need.Name {
					w := u.expectationFor(ns)
					w.lastingStop = nil
					if w.want != up {
						w.want = either
					}
					open = append(open, ns)
				}
			}
		}
	}
}

// resetExpectations drops the expectations that do not survive a daemon restart. With leftovers=keep, the
// children of a killed daemon keep running.
func (n *node) resetExpectations() {
	kept := map[process.Namespec]bool{}
	for _, p := range n.all() {
		kept[p.namespec] = kept[p.namespec] || p.role == "" && n.scenario.has("leftovers=keep")
	}
	n.mu.Lock()
	file := n.file
	n.mu.Unlock()
	needed := map[string]bool{}
	for _, p := range file {
		needed[p.Name] = n.isDependency(p.Name)
	}
	n.users.mu.Lock()
	defer n.users.mu.Unlock()
	defer n.disk.lost.Store(false)
	defer clear(n.users.edited)
	if n.disk.lost.Load() && n.scenario.has("restore_state=true") {
		n.users.changes++ // The full disk may still hold a process count that an update has reset.
	}
	for ns, isKept := range kept {
		if isKept {
			n.users.expectationFor(ns)
		}
	}
	for ns, w := range n.users.expectations {
		w.lastingStop = nil
		i := slices.IndexFunc(file, func(p program) bool { return p.Name == ns.Group })
		scheduled := i >= 0 && slices.ContainsFunc(file[i].Options, func(o string) bool {
			return strings.HasPrefix(o, "schedule=")
		})
		edited := n.users.edited[ns.Group] || n.disk.lost.Load()
		switch {
		case i < 0:
			w.want = configured
		case edited, w.want == down && needed[ns.Group]:
			w.want = either
		case scheduled && w.want == down && w.isStoppedByAll && !n.scenario.has("restore_state=true"):
			w.want = configured
			if w.mayBeStoppedByName || kept[ns] {
				w.want = either
			}
		case scheduled && w.want == down && !n.scenario.has("restore_state=true") && file[i].has("autostart=true"):
			w.want = either // Autostart runs the job once, although its schedule is stopped.
		case kept[ns] && !scheduled && w.want == configured:
			// A process that was started as a dependency is kept even if its dependent is gone.
			if file[i].has("autostart=false") {
				w.want = either
			}
		case scheduled && w.want != up, !scheduled && n.scenario.has("restore_state=true"):
		case !kept[ns]:
			w.want = configured
		case w.want != up:
			w.want = either
		}
	}
}
