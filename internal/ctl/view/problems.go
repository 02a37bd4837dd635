package view

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/process"
)

// Problems writes each problem with its evidence, its fix and its next command.
func (p Page) Problems(problems []ops.Problem) {
	for i, problem := range problems {
		if i > 0 {
			p.line("")
		}
		p.problem(problem)
		if problem.Command != "" {
			p.command(gap+nextLabel(problem), problem.Command)
		}
	}
}

func (p Page) problem(problem ops.Problem) {
	kind := problem.Severity + " (" + problem.Check + "): "
	p.Text("", kind+withSubject(problem, problem.Name, problem.Problem))
	for _, line := range problem.Evidence {
		p.Text(gap+"| ", line)
	}
	if problem.Since != 0 {
		p.Text(gap, "Since: "+p.clock(problem.Since)+" ("+p.age(problem.Since)+")")
	}
	if problem.Impact != "" {
		p.Text(gap, "Impact: "+problem.Impact)
	}
	if c := problem.Change; c != nil {
		p.Text(gap, "Last change ("+p.age(c.Time)+"): "+c.Summary)
	}
	if problem.Hint != "" {
		p.Text(gap, "Advice: "+problem.Hint)
	}
}

// withSubject puts the subject of a problem, which may be "", before a text that does not begin with it. It adds the
// node only for a problem of that node. For other problems, Node is merely the node that has noticed them.
func withSubject(problem ops.Problem, subject, text string) string {
	place := ""
	if problem.Node != "" && !problem.IsClusterWide {
		place = "on " + problem.Node + ", "
	}
	text = strings.TrimPrefix(text, place) // The merged list of ops.doctor names the other nodes itself.
	if subject != "" && !strings.HasPrefix(text, subject+" ") {
		text = subject + ": " + text
	}
	return place + text
}

// nextLabel returns the label of a problem's command. A command of the system must run on the affected host.
func nextLabel(problem ops.Problem) string {
	if problem.Node != "" && !strings.HasPrefix(problem.Command, client) {
		return "Next, on " + problem.Node + ":"
	}
	return "Next:"
}

// isDown reports whether an app is down, and no replica of the given program serves.
func isDown(app ops.App, program ops.AppProgram) bool {
	return app.Health == "down" && program.Running == program.Unhealthy
}

// MayUnderstate reports whether the name of a problem's check implies that the program still serves.
func MayUnderstate(p ops.Problem) bool { return p.Check == "degraded" || p.Check == "unstable" }

// LabelOutage returns a copy of the problems in which the dead programs of an app are called down. The daemon keeps
// the milder words for scripts.
func LabelOutage(problems []ops.Problem, app ops.App) []ops.Problem {
	problems = slices.Clone(problems)
	for _, program := range app.Programs {
		name := process.Namespec{Group: app.Name, Process: program.Name}.String()
		for i, p := range problems {
			if MayUnderstate(p) && p.Name == name && isDown(app, program) {
				problems[i].Check = app.Health
				if p.Check == "degraded" { // The text of the other check is about one replica, and stays true.
					problems[i].Problem = describeOutage(program)
				}
			}
		}
	}
	return problems
}

// describeOutage describes a dead program by the distinct reasons of its replicas.
func describeOutage(program ops.AppProgram) string {
	text := fmt.Sprintf("it is down, %d of %d replicas are RUNNING", program.Running, program.Desired)
	isShown := map[string]bool{}
	for _, r := range program.Replicas {
		if r.Reason != "" && !isShown[r.Reason] {
			isShown[r.Reason] = true
			text += "; " + r.Name + ": " + r.Reason
		}
	}
	return text
}
