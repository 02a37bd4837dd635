package compose

import (
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// defaultPriority is the priority of a program that does not set the priority option.
const defaultPriority = 999

// dependencyResolver translates the depends_on of all processes of a file.
//
// In process-compose, a condition stays satisfied once it was met. The daemon's depends_on instead requires the
// target to be RUNNING when the dependent starts. So a target that may have exited by then is ordered by
// priority where that is sufficient.
type dependencyResolver struct {
	programs map[string]*draft.Program
	// priorities has an entry for each program whose translation has begun.
	priorities map[*draft.Program]int
}

func addDependencies(programs []*draft.Program) {
	r := dependencyResolver{programs: draft.ProgramsByName(programs), priorities: map[*draft.Program]int{}}
	for _, p := range programs {
		r.resolve(p)
	}
}

// resolve translates the dependencies of a program, after those of its targets.
func (r dependencyResolver) resolve(p *draft.Program) {
	if _, begun := r.priorities[p]; begun {
		return
	}
	r.priorities[p] = defaultPriority
	for _, s := range p.Settings {
		name, isDependency := strings.CutPrefix(s.Name, "depends_on.")
		if !isDependency {
			continue
		}
		s.Value = s.Children.Last("condition").Or("process_started")
		target := r.programs[name]
		if target == nil {
			s.LeaveOut("this file has no such program. Add depends_on if another file has it")
			continue
		}
		r.resolve(target)
		startsAtOnce := len(target.Needs) == 0 && !target.Has("autostart")
		if s.Value == "process_started" && startsAtOnce && (mayEnd(target) || target.Has("ready_check")) {
			r.priorities[p] = max(r.priorities[p], r.priorities[target]+1)
			p.Set("priority", strconv.Itoa(r.priorities[p]), s)
		} else {
			addDependsOn(p, target, s)
		}
	}
	if len(p.Needs) > 1 {
		noteEndingTargets(p)
	}
}

// mayEnd reports whether a program can exit without being restarted.
func mayEnd(p *draft.Program) bool {
	return p.Option("autorestart").Value != "true" || p.Has("restart_limit")
}

const waitsForEndedTarget = "the program does not start if %[1]s has ended by then. If %[1]s is a short task, " +
	"add (exited) after its name in depends_on"

func addDependsOn(p, target *draft.Program, s *draft.Setting) {
	exited := strings.HasPrefix(s.Value, "process_completed")
	p.Needs = append(p.Needs, draft.Dependency{Key: "depends_on", Target: target, From: s, Exited: exited})
	switch {
	case s.Value == "process_completed":
		s.Differ("%s must end with one of its exitcodes", target.Name)
	case s.Value == "process_started" && target.Has("ready_check"):
		s.Differ("the program waits until %s is ready", target.Name)
	case s.Value == "process_started" && mayEnd(target):
		s.Differ(waitsForEndedTarget, target.Name)
	}
	if target.Has("autostart") && !p.Has("autostart") {
		s.Differ(draft.AlsoStarts, target.Name)
	}
}

// noteEndingTargets reports dependencies that may exit while the program still waits for another dependency.
func noteEndingTargets(p *draft.Program) {
	for _, d := range p.Needs {
		if !d.Exited && mayEnd(d.Target) {
			d.From.Differ(waitsForEndedTarget, d.Target.Name)
		}
	}
}
