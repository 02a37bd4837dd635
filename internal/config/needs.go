package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/needs"
)

// maxCycles is how many cycles of one configuration are told.
const maxCycles = 10

// needsCheck finds mistakes in what the processes of a configuration need of each other.
type needsCheck struct {
	*loader
	specs []*process.Spec
	empty map[string]bool // by name: whether a program or group is configured, but has no processes
	wrong mistakes
}

// mistakes are those of groups that read well by themselves, by the name of the group.
type mistakes map[string][]Problem

func (m mistakes) add(group string, p Problem) {
	if !slices.Contains(m[group], p) { // all processes of a program have the same
		m[group] = append(m[group], p)
	}
}

// checkNeeds reports dependencies on names that do not exist, and processes that wait for each other.
func (l *loader) checkNeeds(groups []Group, wrong mistakes) {
	if len(l.needy) == 0 {
		return
	}
	n := needsCheck{loader: l, empty: map[string]bool{}, wrong: wrong}
	for _, g := range groups {
		n.specs = append(n.specs, g.Specs...)
	}
	graph := needs.New(n.specs)
	for i, spec := range n.specs {
		for _, need := range graph.Unknown[i] {
			n.unknown(spec, need)
		}
		for _, e := range graph.Needs(i) {
			if job := n.specs[e.To]; e.Exited && job.StartSecs > 0 && job.Ready.Kind == process.NoCheck {
				l.warn(n.problem(spec, e.Along,
					fmt.Sprintf("a start of %s that ends within startsecs=%d has failed: set startsecs=0 there",
						job.Program, job.StartSecs)))
			}
		}
	}
	n.cycles(graph)
}

// problem is one with depends_on or restart_with of a process.
func (n *needsCheck) problem(spec *process.Spec, along bool, text string) Problem {
	key := "depends_on"
	if along {
		key = "restart_with"
	}
	s := n.needy[spec]
	v, _ := s.lookup(key)
	return Problem{Pos: v.Pos, Section: s.in(key, v.Pos), Key: key, Text: text}
}

// unknown tells of a name that no process has. In a cluster another node may have it, and a group with mistakes or without processes has its names too.
func (n *needsCheck) unknown(spec *process.Spec, need process.Need) {
	if n.doc.Has(supvisorsSection) {
		n.warn(n.problem(spec, need.Along, fmt.Sprintf("%s is not known here, so another node must have it",
			need.Name)))
		return
	}
	name, _, _ := strings.Cut(need.Name, ":")
	if _, known := n.empty[name]; !known {
		n.empty[name] = n.isEmpty(name)
	}
	if !n.empty[name] {
		n.wrong.add(spec.Group, n.problem(spec, need.Along,
			fmt.Sprintf("there is no program, process or group %s%s", need.Name, n.meant(need.Name))))
	}
}

// meant returns how a group or a process is written that has the name, "" if none has.
func (n *needsCheck) meant(name string) string {
	for _, s := range n.specs {
		switch name {
		case s.Group:
			return ": write " + name + ":* for the processes of the group"
		case s.Name:
			return ": write " + s.Namespec().String() + " for the process"
		}
	}
	return ""
}

func (n *needsCheck) isEmpty(name string) bool {
	return !slices.ContainsFunc(n.specs, func(s *process.Spec) bool { return s.Program == name || s.Group == name }) &&
		slices.ContainsFunc(n.doc.Sections(), func(section string) bool {
			kind, own, _ := strings.Cut(section, ":")
			return strings.TrimSpace(own) == name && (kind == "group" || slices.Contains(kindNames[:], kind))
		})
}

// cycles tells of processes that wait for each other, at one of them. All their groups have the mistake.
func (n *needsCheck) cycles(graph *needs.Graph) {
	for range maxCycles {
		cycle := graph.Cycle()
		if cycle == nil {
			return
		}
		first := n.specs[cycle[0]]
		text := graph.Name(cycle[0])
		for _, i := range append(cycle[1:], cycle[0]) {
			text += " -> " + graph.Name(i)
		}
		next := cycle[1%len(cycle)]
		along := slices.ContainsFunc(graph.Needs(cycle[0]), func(e needs.Edge) bool { return e.To == next && e.Along })
		p := n.problem(first, along, "processes wait for each other: "+text)
		told := map[string]bool{} // programs
		for _, i := range cycle {
			n.wrong.add(n.specs[i].Group, p)
			told[n.specs[i].Program] = true
		}
		n.specs = slices.DeleteFunc(n.specs, func(s *process.Spec) bool { return told[s.Program] })
		graph = needs.New(n.specs)
	}
}
