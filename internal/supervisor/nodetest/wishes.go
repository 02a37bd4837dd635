package nodetest

import (
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// want is what a program is to do as far as users know.
type want int

const (
	configured want = iota // nobody has asked for anything since it is as configured
	up
	down
	either // nobody can tell: requests crossed each other, or had no answer
	before // the request has changed nothing
)

func (w want) String() string {
	return [...]string{"as configured", "up", "down", "either", "as before"}[w]
}

// users know what they have asked for.
type users struct {
	mu      sync.Mutex
	wishes  map[process.Namespec]*wish
	waiting map[*request]bool // for an answer

	edited     map[string]bool // programs whose section has changed since it was read
	renumbered map[string]int  // programs that have another number of processes than the file says: changes at that time
	changes    int             // of the file and of numbers of processes
	updated    int             // those that the last update has made up for
}

type wish struct {
	want
	since  time.Time // when users asked for that
	asking int       // requests under way
	mixed  bool      // that cross each other
}

// of returns what is wanted of a program; mu is held.
func (u *users) of(ns process.Namespec) *wish {
	if u.wishes[ns] == nil {
		u.wishes[ns] = &wish{}
	}
	return u.wishes[ns]
}

// wanted returns what is wanted of a program, and since when.
func (u *users) wanted(ns process.Namespec) (want, time.Time) {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.of(ns).want, u.of(ns).since
}

// renumber notes that a program may have another number of processes than the file says.
func (u *users) renumber(program string) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.changes++
	u.renumbered[program] = u.changes
}

// restoreNumber notes that an update which began after so many changes has given a program the file's number of
// processes. A later change of that number may have overtaken the update, and so it still counts.
func (u *users) restoreNumber(program string, changes int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.renumbered[program] <= changes {
		delete(u.renumbered, program)
	}
}

// changed returns how many changes an update that begins now makes up for.
func (u *users) changed() int {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.changes
}

// upToDate reports whether an update has made the programs what the file says since the last change.
func (u *users) upToDate() bool {
	u.mu.Lock()
	defer u.mu.Unlock()
	return u.updated == u.changes
}

// members returns the processes of a group for which there are wishes, or may be soon.
func (u *users) members(group string, active []supervisor.Process) (all []process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.of(process.Namespec{Group: group, Process: group})
	for _, p := range active {
		u.of(p.Info.Namespec())
	}
	for ns := range u.wishes {
		if ns.Group == group {
			all = append(all, ns)
		}
	}
	return all
}

// renew notes that a process came or went: what was wanted of it does not count for another one of its name.
func (u *users) renew(ns process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	w := u.of(ns)
	w.want = configured
	if w.asking > 0 {
		w.want = either
		w.mixed = true
	}
}

// begin is that of a request which concerns some programs.
func (u *users) begin(concerned []process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, ns := range concerned {
		w := u.of(ns)
		w.asking++
		w.mixed = w.mixed || w.asking > 1
	}
}

// end is that of a request, after which the programs are wanted as it says.
func (u *users) end(r *request, concerned []process.Namespec, now func(process.Namespec) want) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for _, ns := range concerned {
		w := u.of(ns)
		if now := now(ns); now != before {
			w.want = now
			w.since = r.asked
		}
		if w.want == configured {
			u.edited[ns.Group] = false
		}
		if w.mixed {
			w.want = either
		}
		w.asking--
		if w.asking == 0 {
			w.mixed = false
		}
	}
}

// mayRun notes that a start of some processes may start what they need, whatever was wanted of that.
func (u *users) mayRun(s *supervisor.Supervisor, started []process.Namespec) {
	u.mu.Lock()
	defer u.mu.Unlock()
	all := s.Processes()
	for open := slices.Clone(started); len(open) > 0; open = open[1:] {
		i := slices.IndexFunc(all, func(p supervisor.Process) bool { return p.Info.Namespec() == open[0] })
		if i < 0 { // it was removed since
			continue
		}
		for _, need := range all[i].Spec.Needs {
			for _, p := range all {
				if ns := p.Info.Namespec(); ns.Group == need.Name {
					if w := u.of(ns); w.want != up {
						w.want = either
					}
					open = append(open, ns)
				}
			}
		}
	}
}

// booted forgets what does not last longer than the daemon. With leftovers=keep, what a killed one has left goes on.
func (n *node) booted() {
	kept := map[process.Namespec]bool{}
	for _, p := range n.all() {
		kept[p.of] = kept[p.of] || p.role == "" && n.story.has("leftovers=keep")
	}
	n.mu.Lock()
	file := n.file
	n.mu.Unlock()
	needed := map[string]bool{}
	for _, p := range file {
		needed[p.name] = n.needed(p.name)
	}
	n.users.mu.Lock()
	defer n.users.mu.Unlock()
	defer n.disk.lost.Store(false)
	defer clear(n.users.edited)
	for ns, w := range n.users.wishes {
		i := slices.IndexFunc(file, func(p program) bool { return p.name == ns.Group })
		scheduled := i >= 0 && slices.ContainsFunc(file[i].options, func(o string) bool {
			return strings.HasPrefix(o, "schedule=")
		})
		edited := n.users.edited[ns.Group] || n.disk.lost.Load()
		switch {
		case i < 0:
			w.want = configured
		case edited, w.want == down && needed[ns.Group]:
			w.want = either
		case scheduled && w.want == down && !n.story.has("restore_state=true") && file[i].has("autostart=true"):
			w.want = either // it runs at once, and not by its schedule
		case scheduled && w.want != up, !scheduled && n.story.has("restore_state=true"):
		case !kept[ns]:
			w.want = configured
		case w.want != up:
			w.want = either
		}
	}
}
