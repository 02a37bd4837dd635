package dependency

import (
	"cmp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// Graph is the immutable dependency graph of a set of processes. A process is identified by its index in the
// specs passed to New.
type Graph struct {
	specs        []*process.Spec
	dependencies [][]Edge // dependencies is indexed by process.
	dependents   [][]Edge // dependents holds the reverse edges, indexed by process.
	// Unknown lists the dependencies that match no process, by the index of the process that declares them.
	Unknown map[int][]process.Dependency
}

// Edge points to a dependency or a dependent of a process.
type Edge struct {
	To                  int
	Exited, RestartWith bool
}

// New builds the graph by resolving the dependency names in specs.
func New(specs []*process.Spec) *Graph {
	g := &Graph{
		specs:        specs,
		dependencies: make([][]Edge, len(specs)),
		dependents:   make([][]Edge, len(specs)),
		Unknown:      map[int][]process.Dependency{},
	}
	var names map[string][]int
	for i, s := range specs {
		for _, need := range s.Dependencies {
			if names == nil { // Build the index lazily, because most configurations have no dependencies.
				names = indexByName(specs)
			}
			found := names[need.Name]
			if len(found) == 0 {
				g.Unknown[i] = append(g.Unknown[i], need)
			}
			for _, to := range found {
				// One replica that goes down restarts no dependent, because another replica may still be RUNNING.
				restartWith := need.RestartWith && specs[to].Replica == nil
				g.dependencies[i] = append(g.dependencies[i], Edge{
					To:          to,
					Exited:      need.Exited,
					RestartWith: restartWith,
				})
				g.dependents[to] = append(g.dependents[to], Edge{
					To:          i,
					Exited:      need.Exited,
					RestartWith: restartWith,
				})
			}
		}
	}
	return g
}

// indexByName maps each name that a dependency may use to the matching processes. A program name takes
// precedence over a process of the same name.
func indexByName(specs []*process.Spec) map[string][]int {
	names := map[string][]int{}
	for i, s := range specs {
		if !s.IsInApp() { // The programs of an app are known only as APP:PROGRAM.
			names[s.Program] = append(names[s.Program], i)
		}
		names[s.Group+":*"] = append(names[s.Group+":*"], i)
		names[s.Group+":"+s.Name] = []int{i}
		if s.Replica != nil && s.Name != s.Program {
			names[s.Group+":"+s.Program] = append(names[s.Group+":"+s.Program], i)
		}
	}
	for i, s := range specs {
		if _, taken := names[s.Name]; !taken && s.Group == s.Name {
			names[s.Name] = []int{i}
		}
	}
	return names
}

// Dependencies returns the direct dependencies of process i.
func (g *Graph) Dependencies(i int) []Edge { return g.dependencies[i] }

// Dependents returns the processes that depend directly on process i.
func (g *Graph) Dependents(i int) []Edge { return g.dependents[i] }

// Cycle returns a dependency cycle, or nil if there is none. Each process depends on the next, and the last
// depends on the first.
func (g *Graph) Cycle() []int {
	const entered, left = 1, 2
	seen := make([]int, len(g.specs))
	var path []int
	var visit func(int) []int
	visit = func(i int) []int {
		switch seen[i] {
		case left:
			return nil
		case entered:
			return slices.Clone(path[slices.Index(path, i):])
		}
		seen[i] = entered
		path = append(path, i)
		for _, e := range g.dependencies[i] {
			if cycle := visit(e.To); cycle != nil {
				return cycle
			}
		}
		path = path[:len(path)-1]
		seen[i] = left
		return nil
	}
	for i := range g.specs {
		if cycle := visit(i); cycle != nil {
			return cycle
		}
	}
	return nil
}

// Status is the part of a process's status that matters to its dependents.
type Status struct {
	State       process.State
	Expected    bool   // Expected is true if an EXITED process had an expected exit status.
	WillRestart bool   // WillRestart is true if an EXITED process will restart automatically.
	BlockedBy   string // BlockedBy names the dependency that blocks a STARTING process until a user acts.
	// Runs identifies the RUNNING children of the process, or of all replicas of a program. It is empty unless the
	// status comes from the cluster, and may be empty for a dependency without restart_with.
	Runs process.NameList
}

// StatusFunc returns the current status of process i.
type StatusFunc func(i int) Status

// satisfies reports whether the status satisfies a dependency: an expected exit if exited is true, and RUNNING
// otherwise.
func (s Status) satisfies(exited bool) bool {
	if exited {
		return s.State == process.Exited && s.Expected
	}
	return s.State == process.Running
}

// Missing collects the unsatisfied dependencies of a process. The zero value is an empty list.
type Missing struct {
	list  []string
	names []string
	// BlockedBy is the first direct or indirect dependency that will not become ready without user action.
	BlockedBy string
	// HasEnded is true if one of the missing processes has ended by itself, and not because it was stopped.
	HasEnded bool
	// HasUnknown is true if one of the dependencies matches no known process.
	HasUnknown bool
	// Runs has Status.Runs of the satisfied dependencies by name.
	Runs map[string]process.NameList
}

// String returns a comma-separated list such as "db (BACKOFF), cache (STOPPED)".
func (m *Missing) String() string { return strings.Join(m.list, ", ") }

// Names returns the names of the missing dependencies.
func (m *Missing) Names() process.NameList { return process.NewNameList(m.names...) }

// Add adds the named dependency to the list, unless its status s already satisfies it.
func (m *Missing) Add(name string, exited bool, s Status) {
	if s.satisfies(exited) {
		if s.Runs != "" && !exited {
			if m.Runs == nil {
				m.Runs = map[string]process.NameList{}
			}
			m.Runs[name] = s.Runs
		}
		return
	}
	blockedBy := s.BlockedBy
	switch {
	case s.State.IsStopped() && !s.WillRestart:
		blockedBy = name
	// The dependency reports that it is blocked by itself, which is stale information from a dependency cycle.
	// Drop the name so that it does not circulate forever.
	case blockedBy == name:
		blockedBy = ""
	}
	m.HasEnded = m.HasEnded || s.State == process.Exited || s.State == process.Backoff || s.State == process.Fatal
	m.add(name, name+" ("+s.State.String()+")", blockedBy)
}

// AddUnknown adds a dependency that matches no known process.
func (m *Missing) AddUnknown(need process.Dependency) {
	m.HasUnknown = true
	m.add(need.Name, need.String()+" (unknown)", need.Name)
}

// AddPending adds a dependency on a program whose replicas the Master has yet to start.
func (m *Missing) AddPending(need process.Dependency) {
	m.add(need.Name, need.String()+" (PENDING)", "")
}

func (m *Missing) add(name, text, blockedBy string) {
	if !slices.Contains(m.list, text) { // A process may be listed both by its name and through its group.
		m.list = append(m.list, text)
		m.names = append(m.names, name)
	}
	m.BlockedBy = cmp.Or(m.BlockedBy, blockedBy)
}

// Name returns the short name of a process.
func (g *Graph) Name(i int) string {
	s := g.specs[i]
	return s.Namespec().String()
}

// ToStart returns the direct and indirect dependencies that must be started for process i, in start order. It
// omits those that are already starting or running, or have exited as required. It also omits replicas, which
// only the Master starts.
func (g *Graph) ToStart(i int, statusOf StatusFunc) []int {
	var list []int
	seen := map[int]bool{i: true}
	var visit func(int)
	visit = func(i int) {
		for _, e := range g.dependencies[i] {
			now := statusOf(e.To)
			if seen[e.To] || g.specs[e.To].Replica != nil || now.State == process.Running || now.satisfies(e.Exited) {
				continue
			}
			seen[e.To] = true
			visit(e.To)
			if !now.State.IsRunning() {
				list = append(list, e.To)
			}
		}
	}
	visit(i)
	return list
}

// WithDependents returns the given processes and all their direct and indirect dependents.
func (g *Graph) WithDependents(list []int) []int {
	all := slices.Clone(list)
	seen := map[int]bool{}
	for _, i := range list {
		seen[i] = true
	}
	for next := 0; next < len(all); next++ {
		for _, e := range g.dependents[all[next]] {
			if !seen[e.To] {
				seen[e.To] = true
				all = append(all, e.To)
			}
		}
	}
	return all
}
