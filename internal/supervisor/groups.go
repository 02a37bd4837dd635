package supervisor

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
)

// managed is one process with what it is run by.
type managed struct {
	*child.Actor
	spec          *process.Spec   // as configured
	running       *process.Spec   // as run: with the paths of log files called AUTO
	resident      atomic.Int64    // bytes at the last look of memory_restart
	tooLarge      atomic.Uint64   // how often it was restarted for them
	files         *filewatch.Task // nil unless it has restart_on_change
	member        *member         // nil unless it is an event listener
	aside         atomic.Bool     // its actor does not answer, and the end of the daemon does not wait for it
	resumes       bool            // it was made with a child, and goes on with Start
	planned       bool            // its schedule was shown by the image before, and begins with Start
	due           atomic.Pointer[due]
	gone          atomic.Bool  // what users want of its name is for another one, see dismiss
	stopRequested atomic.Bool  // a user or the cluster has stopped it, and it has not started since
	isService     atomic.Bool  // a Trial has expected it to stay RUNNING, so even an expected exit is a failure
	retiring      atomic.Int32 // how many updates are stopping it; meanwhile it is not started as a dependency
	groupPriority int
	obsolete      bool // to be removed from its group when it has stopped; of Supervisor.mu
}

func (m *managed) namespec() process.Namespec {
	return m.spec.Namespec()
}

// group is one active group. It is immutable: a group whose processes change is replaced.
type group struct {
	config     config.Group
	procs      []*managed   // in order of the configuration
	byPriority []*managed   // equal ones in order of the configuration
	byName     []*managed   // for find
	pool       *pool        // nil unless the group is an event listener pool
	socket     child.Socket // nil unless the group is one of FastCGI programs
	place      int          // in the order in which groups became active
}

// withProcs returns the group with other processes, given in order of the configuration.
func (g *group) withProcs(procs []*managed) *group {
	n := *g
	n.procs, n.byPriority, n.byName = procs, slices.Clone(procs), slices.Clone(procs)
	slices.SortStableFunc(n.byPriority, func(a, b *managed) int {
		return cmp.Compare(a.spec.Priority, b.spec.Priority)
	})
	slices.SortFunc(n.byName, func(a, b *managed) int { return strings.Compare(a.spec.Name, b.spec.Name) })
	n.config.Specs = make([]*process.Spec, len(procs))
	for i, m := range procs {
		n.config.Specs[i] = m.spec
	}
	return &n
}

// without returns the group without one of its processes.
func (g *group) without(m *managed) *group {
	return g.withProcs(slices.DeleteFunc(slices.Clone(g.procs), func(o *managed) bool { return o == m }))
}

// groups is the immutable set of all active groups. A change replaces it and costs about the same however many there are, so that an update
// may add thousands one by one; the lists of all are made when somebody asks for them.
type groups struct {
	buckets [buckets][]*group // by the hash of their name
	next    int               // place of the next group
	lists   func() *lists
	plan    func() *plan

	outdated chan struct{} // closed when another set has replaced this one
}

// buckets is how many buckets the set has, of which a change copies one.
const buckets = 251

// lists are the orders in which Supervisor goes through the groups.
type lists struct {
	added      []*group   // in the order in which they became active
	byPriority []*group   // equal ones in order of added
	lexical    []*managed // by group and name
}

func newGroups() *groups { return (&groups{}).changed() }

// changed completes a new set.
func (gs *groups) changed() *groups {
	gs.outdated = make(chan struct{})
	gs.lists = sync.OnceValue(gs.list)
	gs.plan = sync.OnceValue(func() *plan { return newPlan(gs.lexical()) })
	return gs
}

func (gs *groups) list() *lists {
	l := &lists{}
	for _, bucket := range gs.buckets {
		l.added = append(l.added, bucket...)
	}
	byName := slices.Clone(l.added)
	slices.SortFunc(byName, func(a, b *group) int { return strings.Compare(a.config.Name, b.config.Name) })
	for _, g := range byName {
		l.lexical = append(l.lexical, g.byName...)
	}
	slices.SortFunc(l.added, func(a, b *group) int { return cmp.Compare(a.place, b.place) })
	l.byPriority = slices.Clone(l.added)
	slices.SortStableFunc(l.byPriority, func(a, b *group) int {
		return cmp.Compare(a.config.Priority, b.config.Priority)
	})
	return l
}

func (gs *groups) added() []*group      { return gs.lists().added }
func (gs *groups) byPriority() []*group { return gs.lists().byPriority }
func (gs *groups) lexical() []*managed  { return gs.lists().lexical }

// bucket returns the index of the bucket that a name belongs to.
func bucket(name string) int {
	h := 0
	for i := range len(name) {
		h = (h*31 + int(name[i])) % buckets
	}
	return h
}

// with returns the set with other groups added, whose names are new.
func (gs *groups) with(more ...*group) *groups {
	n := *gs
	for _, g := range more {
		g.place = n.next
		n.next++
		at := &n.buckets[bucket(g.config.Name)]
		*at = append(slices.Clip(*at), g)
	}
	return n.changed()
}

// replacing returns the set with g in place of the group of its name.
func (gs *groups) replacing(g *group) *groups {
	n := *gs
	at := &n.buckets[bucket(g.config.Name)]
	*at = slices.Clone(*at)
	(*at)[slices.IndexFunc(*at, g.namesake)] = g
	return n.changed()
}

// without returns the set without the group of that name.
func (gs *groups) without(g *group) *groups {
	n := *gs
	at := &n.buckets[bucket(g.config.Name)]
	*at = slices.DeleteFunc(slices.Clone(*at), g.namesake)
	return n.changed()
}

func (g *group) namesake(o *group) bool { return o.config.Name == g.config.Name }

// all returns the processes by the priority of their group, then by their own.
func (gs *groups) all() []*managed { return inOrder(gs.byPriority()) }

func inOrder(list []*group) []*managed {
	var all []*managed
	for _, g := range list {
		all = append(all, g.byPriority...)
	}
	return all
}

// named returns the group of that name, or nil.
func (gs *groups) named(name string) *group {
	for _, g := range gs.buckets[bucket(name)] {
		if g.config.Name == name {
			return g
		}
	}
	return nil
}

// group returns the group of that name, or ErrBadName.
func (gs *groups) group(name string) (*group, error) {
	if g := gs.named(name); g != nil {
		return g, nil
	}
	return nil, fmt.Errorf("%s: %w", name, ErrBadName)
}

// find returns the process of that name, or ErrBadName.
func (gs *groups) find(ns process.Namespec) (*managed, error) {
	if g := gs.named(ns.Group); g != nil {
		i, found := slices.BinarySearchFunc(g.byName, ns.Process, func(m *managed, name string) int {
			return strings.Compare(m.spec.Name, name)
		})
		if found {
			return g.byName[i], nil
		}
	}
	return nil, fmt.Errorf("%s: %w", ns, ErrBadName)
}

// has reports whether m is active. Whoever has waited asks before a change: its group may have gone since, or have another of its name.
func (gs *groups) has(m *managed) bool {
	now, err := gs.find(m.namespec())
	return err == nil && now == m
}
