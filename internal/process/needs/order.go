// Package needs decides which processes start before which, and which stop before which (depends_on, restart_with). It is pure: a Graph is made of
// specs, and asked with a look at the processes as they are.
package needs

import (
	"cmp"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// Graph knows which processes need which. Processes are named by their index in the specs. It is never changed.
type Graph struct {
	specs []*process.Spec
	needs [][]Edge // by process
	users [][]Edge // by process: who needs it
	// Unknown are the needs that no process fits, by the process that has them.
	Unknown map[int][]process.Need
}

// Edge is a process that another one needs, or is needed by.
type Edge struct {
	To            int
	Exited, Along bool
}

// New resolves the names of all needs.
func New(specs []*process.Spec) *Graph {
	g := &Graph{
		specs:   specs,
		needs:   make([][]Edge, len(specs)),
		users:   make([][]Edge, len(specs)),
		Unknown: map[int][]process.Need{},
	}
	var names map[string][]int
	for i, s := range specs {
		for _, need := range s.Needs {
			if names == nil { // most configurations have no needs
				names = namesOf(specs)
			}
			found := names[need.Name]
			if len(found) == 0 {
				g.Unknown[i] = append(g.Unknown[i], need)
			}
			for _, to := range found {
				g.needs[i] = append(g.needs[i], Edge{To: to, Exited: need.Exited, Along: need.Along})
				g.users[to] = append(g.users[to], Edge{To: i, Exited: need.Exited, Along: need.Along})
			}
		}
	}
	return g
}

// namesOf returns the processes by all names that a need may have. A program is meant before a process of that name.
func namesOf(specs []*process.Spec) map[string][]int {
	names := map[string][]int{}
	for i, s := range specs {
		names[s.Program] = append(names[s.Program], i)
		names[s.Group+":*"] = append(names[s.Group+":*"], i)
		names[s.Group+":"+s.Name] = []int{i}
	}
	for i, s := range specs {
		if _, taken := names[s.Name]; !taken && s.Group == s.Name {
			names[s.Name] = []int{i}
		}
	}
	return names
}

// Needs returns what a process needs.
func (g *Graph) Needs(i int) []Edge { return g.needs[i] }

// Users returns the direct dependents of a process.
func (g *Graph) Users(i int) []Edge { return g.users[i] }

// Cycle returns processes that wait for each other, each for the next and the last for the first; nil when there are none.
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
		for _, e := range g.needs[i] {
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

// Status is how a process is, as far as others that need it are concerned.
type Status struct {
	State    process.State
	Expected bool   // EXITED: with an expected exit status
	Returns  bool   // EXITED: it will be started again by itself
	Culprit  string // STARTING: what it waits for and will not get there by itself
}

// Look returns a process as it is now.
type Look func(i int) Status

// met reports whether a need is fulfilled.
func (s Status) met(exited bool) bool {
	if exited {
		return s.State == process.Exited && s.Expected
	}
	return s.State == process.Running
}

// Missing is what a process waits for. The zero value is nothing.
type Missing struct {
	list  []string
	names []string
	// Culprit is the first, here or further down, that will not get there unless a user acts.
	Culprit string
	// HasEnded is true if one of the missing processes has ended by itself, and not because it was stopped.
	HasEnded bool
}

// String returns "db (BACKOFF)", with commas between several.
func (m *Missing) String() string { return strings.Join(m.list, ", ") }

// Names returns the names of the missing dependencies.
func (m *Missing) Names() process.NameList { return process.NewNameList(m.names...) }

// Add adds a process, unless it is as it must be: RUNNING, or with exited at its expected end.
func (m *Missing) Add(name string, exited bool, s Status) {
	if s.met(exited) {
		return
	}
	culprit := s.Culprit
	switch {
	case s.State.IsStopped() && !s.Returns:
		culprit = name
	case culprit == name: // it waits for one that waits for it and has not heard of its start: in a circle, such news would go round and round
		culprit = ""
	}
	m.HasEnded = m.HasEnded || s.State == process.Exited || s.State == process.Backoff || s.State == process.Fatal
	m.add(name, name+" ("+s.State.String()+")", culprit)
}

// AddUnknown adds a dependency that matches no known process.
func (m *Missing) AddUnknown(need process.Need) {
	m.add(need.Name, need.String()+" (unknown)", need.Name)
}

func (m *Missing) add(name, text, culprit string) {
	if !slices.Contains(m.list, text) { // it may be needed as a process and by its group
		m.list = append(m.list, text)
		m.names = append(m.names, name)
	}
	m.Culprit = cmp.Or(m.Culprit, culprit)
}

// Name returns the short name of a process.
func (g *Graph) Name(i int) string {
	s := g.specs[i]
	return s.Namespec().String()
}

// ToStart returns what else is to be started for a process: all that it needs, here or further down, that neither is up nor has done its job; what is
// needed first comes first.
func (g *Graph) ToStart(i int, look Look) []int {
	var list []int
	seen := map[int]bool{i: true}
	var visit func(int)
	visit = func(i int) {
		for _, e := range g.needs[i] {
			now := look(e.To)
			if seen[e.To] || now.State == process.Running || now.met(e.Exited) {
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

// WithUsers returns the processes and all their direct and indirect dependents.
func (g *Graph) WithUsers(list []int) []int {
	all := slices.Clone(list)
	seen := map[int]bool{}
	for _, i := range list {
		seen[i] = true
	}
	for next := 0; next < len(all); next++ {
		for _, e := range g.users[all[next]] {
			if !seen[e.To] {
				seen[e.To] = true
				all = append(all, e.To)
			}
		}
	}
	return all
}
