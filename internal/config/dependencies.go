package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// maxCycles is the maximum number of dependency cycles that one load reports.
const maxCycles = 10

// dependencyChecker validates the depends_on and restart_with options across all processes.
type dependencyChecker struct {
	*loader
	specs []*process.Spec
	// empty caches, by name, whether a program or group is configured but has no processes.
	empty   map[string]bool
	invalid groupProblems
}

// groupProblems maps group names to the errors found by checks that span several groups.
type groupProblems map[string][]Problem

func (m groupProblems) add(group string, p Problem) {
	// All processes of a program produce the same problem, which is kept only once.
	if !slices.Contains(m[group], p) {
		m[group] = append(m[group], p)
	}
}

// checkDependencies reports dependencies on unknown names, and dependency cycles.
func (l *loader) checkDependencies(groups []Group, invalid groupProblems) {
	if len(l.dependents) == 0 {
		return
	}
	n := dependencyChecker{loader: l, empty: map[string]bool{}, invalid: invalid}
	for _, g := range groups {
		n.specs = append(n.specs, g.SpecsToCheck()...)
	}
	graph := dependency.New(n.specs)
	for i, spec := range n.specs {
		for _, need := range graph.Unknown[i] {
			n.reportUnknown(spec, need)
		}
		for _, e := range graph.Dependencies(i) {
			if job := n.specs[e.To]; e.Exited && job.StartSecs > 0 && job.Ready.Kind == process.NoCheck {
				l.warn(n.newProblem(spec, e.RestartWith,
					fmt.Sprintf("%s counts as failed if it exits within startsecs=%d: set startsecs=0 for that program",
						job.Program, job.StartSecs)))
			}
		}
	}
	n.reportCycles(graph)
}

// newProblem returns a problem located at the depends_on or restart_with option of a process.
func (n *dependencyChecker) newProblem(spec *process.Spec, restartsWith bool, text string) Problem {
	key := "depends_on"
	if restartsWith {
		key = "restart_with"
	}
	s := n.dependents[spec]
	v, _ := s.lookup(key)
	return Problem{Pos: v.Pos, Section: s.definingSection(key, v.Pos), Key: key, Text: text}
}

// reportUnknown reports a dependency that matches no process. In a cluster this is only a warning, because
// another node may have the process. A configured group that is broken or has no processes is a valid
// dependency.
func (n *dependencyChecker) reportUnknown(spec *process.Spec, need process.Dependency) {
	if n.isInOtherApp(spec, need.Name) {
		return
	}
	if n.doc.Has(supvisorsSection) || n.isOffline {
		if n.isOnOtherNodes(spec, need.Name) {
			return
		}
		p := n.newProblem(spec, need.RestartWith, need.Name+" is not defined on this node, so another node must define it")
		p.Kind = ini.KindUndefinedDependency
		n.warn(p)
		return
	}
	name, _, _ := strings.Cut(need.Name, ":")
	if _, known := n.empty[name]; !known {
		n.empty[name] = n.isEmpty(name)
	}
	if !n.empty[name] {
		n.invalid.add(spec.Group, n.newProblem(spec, need.RestartWith,
			fmt.Sprintf("there is no program, process or group %s%s", need.Name, n.suggestName(need.Name))))
	}
}

// isInOtherApp reports whether name refers to an installed app that spec does not belong to. Such a dependency is
// always valid, so that no version of an app can break another group.
func (n *dependencyChecker) isInOtherApp(spec *process.Spec, name string) bool {
	return slices.ContainsFunc(n.apps, func(app SavedApp) bool {
		return app.Name != spec.App.Name && strings.HasPrefix(name, app.Name+":")
	})
}

// isOnOtherNodes reports whether name, as PROGRAM or GROUP:PROGRAM, refers to a section that the nodes option keeps
// from this node.
func (n *dependencyChecker) isOnOtherNodes(spec *process.Spec, name string) bool {
	if program, isOwn := strings.CutPrefix(name, spec.App.Name+":"); isOwn && spec.IsInApp() {
		return slices.Contains(n.dependents[spec].scope.Programs, program)
	}
	section := Programs.String() + ":" + process.ParseNamespec(name).Process
	return !n.doc.Has(section) && slices.ContainsFunc(n.limits, func(s NodeSelector) bool { return s.Section == section })
}

// suggestName returns a hint with the correct syntax if name is a group or a process, and "" otherwise.
func (n *dependencyChecker) suggestName(name string) string {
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

func (n *dependencyChecker) isEmpty(name string) bool {
	return !slices.ContainsFunc(n.specs, func(s *process.Spec) bool { return s.Program == name || s.Group == name }) &&
		slices.ContainsFunc(n.doc.Sections(), func(section string) bool {
			kind, own, _ := strings.Cut(section, ":")
			return strings.TrimSpace(own) == name && (kind == "group" || slices.Contains(kindNames[:], kind))
		})
}

// reportCycles reports each dependency cycle at one of its processes. Every group in the cycle gets the error.
func (n *dependencyChecker) reportCycles(graph *dependency.Graph) {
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
		restartsWith := slices.ContainsFunc(graph.Dependencies(cycle[0]),
			func(e dependency.Edge) bool { return e.To == next && e.RestartWith })
		p := n.newProblem(first, restartsWith, "processes wait for each other: "+text)
		// The programs of this cycle are removed before the search for the next cycle.
		reported := map[string]bool{}
		for _, i := range cycle {
			n.invalid.add(n.specs[i].Group, p)
			reported[n.specs[i].QualifiedProgram()] = true
		}
		n.specs = slices.DeleteFunc(n.specs, func(s *process.Spec) bool { return reported[s.QualifiedProgram()] })
		graph = dependency.New(n.specs)
	}
}
