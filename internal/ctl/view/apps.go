package view

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
)

// An App is an element of the result of ops.apps, with what other methods report about it. Members that are zero are
// not shown.
type App struct {
	ops.App
	// IsJob and IsUneven are indexed by the names of the programs.
	IsJob, IsUneven map[string]bool
	// Usage lacks the replicas whose nodes have not reported.
	Usage map[Place]ops.ProcessStatus
}

// A Place identifies the process of a replica within its app.
type Place struct{ Name, Node string }

// Apps writes a summary of each app, with a line for each problem and the next command.
func (p Page) Apps(apps []App) {
	if len(apps) == 0 {
		place := ""
		if p.Source != "" {
			place = " in the context " + p.Source
		}
		p.Text("", "No apps are deployed yet"+place+".")
		p.Text("", "To deploy one, run in the folder of its code:")
		p.Text(gap, client+"init")
		p.command(" ", client+"deploy")
		p.Text("", "The command status lists the programs that have no replicas.")
	}
	for i, app := range apps {
		if i > 0 {
			p.line("")
		}
		p.appSummary(app)
		for _, problem := range app.Problems {
			subject := cmp.Or(app.programOf(problem), problem.Name)
			p.Text("", withSubject(problem, subject, cmp.Or(problem.Cause, problem.Problem)))
		}
		if next := app.nextCommand(); next != "" {
			p.command("Next:", client+next)
		}
	}
}

// appSummary writes the headline of an app, a row for each program, and the URLs.
func (p Page) appSummary(app App) {
	p.Text("", p.headline(app))
	var services, jobs [][]string
	for _, program := range app.Programs {
		details := withNodes(program, p.details(app, program))
		if app.IsJob[program.Name] {
			health := program.Health
			if health == "stopped" && len(program.Replicas) > 0 {
				health = "paused"
			}
			jobs = append(jobs, []string{program.Name, "job", health, details})
		} else {
			ratio := fmt.Sprintf("%d/%d", program.Running-program.Unhealthy, program.Desired)
			health := program.Health
			if health == "unhealthy" && program.Unhealthy > 0 {
				health = fmt.Sprintf("%d unhealthy", program.Unhealthy)
			}
			if health == "degraded" && isDown(app.App, program) {
				health = app.Health
			}
			services = append(services, []string{program.Name, ratio, health, details})
		}
	}
	p.Table(gap, append(services, jobs...))
	for _, program := range app.Programs {
		for _, d := range program.Domains {
			line := d.URLWithPort()
			if d.Problem != "" {
				line += " (" + d.Problem + ")"
			}
			p.Text(gap, line)
		}
		if program.Traffic != nil && program.Traffic.Summary != "" {
			p.clauses(gap+gap, program.Traffic.Summary)
		}
	}
	if app.Data != "" {
		p.Text(gap, cmp.Or(app.DataWithAbsence, app.Data))
	}
	if app.StickyNote != "" {
		p.Text(gap, "note: "+app.StickyNote)
	}
	if len(app.Unknown) > 0 {
		p.Text("", ops.UnknownLine(app.Unknown))
	}
}

// maxNamedNodes is how many nodes the row of a program names. The row gives only the number of further nodes.
const maxNamedNodes = 3

// withNodes puts the nodes of a program before the details of its row.
func withNodes(program ops.AppProgram, details string) string {
	var nodes []string
	for _, r := range program.Replicas {
		if r.Node != "" {
			nodes = append(nodes, r.Node)
		}
	}
	slices.Sort(nodes)
	nodes = slices.Compact(nodes)
	if len(nodes) == 0 {
		return details
	}
	if more := len(nodes) - maxNamedNodes; more > 0 {
		nodes = append(nodes[:maxNamedNodes], fmt.Sprintf("%d more", more))
	}
	last := len(nodes) - 1
	list := nodes[last]
	if last > 0 {
		list = strings.Join(nodes[:last], ", ") + " and " + list
	}
	return strings.TrimSuffix("on "+list+", "+details, ", ")
}

func (p Page) headline(app App) string {
	head, tail := app.Name, ": "+app.verdict()
	if app.Version != 0 {
		head += fmt.Sprintf("  v%d", app.Version)
	}
	if app.Deployed != 0 {
		tail = ", deployed " + p.age(app.Deployed) + tail
	}
	if app.Commit == nil || app.Commit.IsZero() {
		return head + tail
	}
	// The subject is shortened until the headline fits. Below minSubject characters, the headline wraps instead.
	const minSubject = 12
	for length := len(app.Commit.Subject); ; length-- {
		line := head + " (" + app.Commit.Shorten(max(length, minSubject)).String() + ")" + tail
		if width(line) <= p.Width || length <= minSubject {
			return line
		}
	}
}

func (app App) verdict() string {
	health := cmp.Or(app.Health, app.State)
	switch {
	case len(app.Problems) > 0:
		return health + ", " + count(len(app.Problems), "problem")
	case health == "ok" && len(app.Unknown) > 0:
		return health + ", partly unknown"
	}
	return health
}

// details returns the last cell of a program's row, which has the facts that best explain its health.
func (p Page) details(app App, program ops.AppProgram) string {
	var problem ops.Problem
	for _, other := range app.Problems {
		if app.programOf(other) == program.Name {
			problem = other
		}
	}
	explained := slices.IndexFunc(program.Replicas, func(r ops.AppReplica) bool { return r.Reason != "" })
	switch {
	case problem.Failures > 1:
		return count(problem.Failures, "failure") + " since " + p.clock(problem.Since)
	case problem.Since != 0:
		return "since " + p.clock(problem.Since)
	case explained >= 0 && program.IsManaged:
		return program.Replicas[explained].Reason
	case explained >= 0:
		return program.Replicas[explained].Name + ": " + program.Replicas[explained].Reason
	case program.NextRun != 0:
		return "next run " + p.clock(program.NextRun)
	case app.IsUneven[program.Name]:
		return app.usage(program) + ", spread unevenly"
	}
	return app.usage(program)
}

// usage returns the memory and the automatic restarts of all replicas that have a process.
func (app App) usage(program ops.AppProgram) string {
	memory, restarts := 0.0, 0
	for _, r := range program.Replicas {
		switch status := app.Usage[Place{Name: r.Name, Node: r.Node}]; {
		case r.PID == 0:
		case status.Memory == 0:
			return "memory unknown"
		default:
			memory += status.Memory
			restarts += status.Restarts
		}
	}
	switch {
	case memory == 0:
		return ""
	case restarts == 0:
		return ops.FormatSize(memory)
	}
	return ops.FormatSize(memory) + ", " + count(restarts, "restart")
}

// programOf returns the name of the first program whose health a problem determines, or "".
func (app App) programOf(problem ops.Problem) string {
	for _, program := range app.Programs {
		if problem.Key != "" && problem.Key == program.Problem {
			return program.Name
		}
	}
	return ""
}

// nextCommand returns the arguments of the command that follows up on the summary, or "" if none is needed.
func (app App) nextCommand() string {
	why := func(program string) string {
		return "why " + shellword.Quote(process.Namespec{Group: app.Name, Process: program}.String())
	}
	short := slices.IndexFunc(app.Programs, func(p ops.AppProgram) bool { return p.Running < p.Desired })
	switch {
	case len(app.Problems) > 0:
		first := app.Problems[0]
		if program := app.programOf(first); program != "" {
			return why(program)
		}
		if first.Command == whyCommand(first.Name) {
			return "why " + shellword.Quote(first.Name)
		}
		return "doctor"
	case short >= 0:
		return why(app.Programs[short].Name)
	case len(app.Unknown) > 0:
		return "nodes"
	case slices.ContainsFunc(app.Programs, func(p ops.AppProgram) bool { return app.IsUneven[p.Name] }):
		return "rebalance " + shellword.Quote(app.Name)
	}
	return ""
}
