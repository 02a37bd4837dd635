package api

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/api/control"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/pattern"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history"
)

// This file describes managed processes for ops.status, ops.apps, ops.why and ops.nodes. It asks no other node, so that
// a node that hangs causes no delay.

// A managedCopy is a managed process on one node.
type managedCopy struct {
	// nick is empty if no node has ever started the process.
	nick  string
	state process.State
	info  *cluster.ProcessInfo
}

// currentCopies returns the copies of a managed process that are up, which are several only in a conflict. If there is
// none, it returns the copy that ran last, in the state that the cluster shows.
func currentCopies(view *cluster.View, p *cluster.ProcessView) (copies []managedCopy) {
	for _, at := range p.Infos {
		if slices.Contains(p.Running, at.Identifier) {
			copies = append(copies, managedCopy{nick: nameNode(view, at.Identifier), state: at.Info.State, info: at.Info})
		}
	}
	if len(copies) > 0 {
		return copies
	}
	last := managedCopy{state: p.Shown, info: &cluster.ProcessInfo{}}
	if at := doctor.LatestCopy(p); at != nil {
		last.nick, last.info = nameNode(view, at.Identifier), at.Info
	}
	return []managedCopy{last}
}

// namesApplication reports whether a word is the bare name of a managed application. As in a command, the name of a
// program with replicas takes precedence.
func namesApplication(view *cluster.View, word string) bool {
	var members []control.Location
	for _, p := range view.ManagedProcessesOf(word) {
		members = append(members, control.Location{Group: p.Namespec.Group, Name: p.Namespec.Process})
	}
	program, _ := view.FindReplicas(process.ParseNamespec(word))
	return program == nil && control.NewLocations(members).IsApplication(word)
}

// visibleManaged returns the managed processes of an application that the caller may see.
func visibleManaged(view *cluster.View, client caller.Caller, application string) []*cluster.ProcessView {
	return slices.DeleteFunc(view.ManagedProcessesOf(application), func(p *cluster.ProcessView) bool {
		return !client.MayAccess(p.Namespec.String())
	})
}

// managedStatus implements the option managed of ops.status.
func (o *operations) managedStatus(names pattern.List) []ops.ProcessStatus {
	view, now, all := o.view(), time.Now(), []ops.ProcessStatus{}
	for _, app := range view.Applications {
		for _, p := range view.ManagedProcessesOf(app.Name) {
			if names.Has(p.Namespec.String()) {
				all = append(all, o.statusOfCopies(view, p, now)...)
			}
		}
	}
	return all
}

// statusOfCopies returns the status of the current copies of a managed process. It reads a local copy that is up from
// the process manager, because the view lags behind it.
func (o *operations) statusOfCopies(
	view *cluster.View, p *cluster.ProcessView, now time.Time,
) (list []ops.ProcessStatus) {
	self := nameNode(view, view.Self.Identifier)
	local, err := o.sup.Process(p.Namespec)
	isUpHere := err == nil && !local.Info.State.IsStopped()
	if isUpHere {
		list = append(list, ops.ProcessStatus{
			ProcessInfo: newProcessInfo(&local.Info, now),
			Node:        self,
			Restarts:    local.Info.Restarts,
			Job:         p.IsJob(),
		})
	}
	for _, c := range currentCopies(view, p) {
		if !isUpHere || c.nick != self && !c.state.IsStopped() {
			list = append(list, newManagedStatus(p, c, now))
		}
	}
	return list
}

func newManagedStatus(p *cluster.ProcessView, c managedCopy, now time.Time) ops.ProcessStatus {
	description := describe(c.info, node.Wall(now))
	if c.state != c.info.State {
		description = p.Explanation()
	}
	return ops.ProcessStatus{
		ProcessInfo: ops.ProcessInfo{
			Name:        p.Namespec.Process,
			Group:       p.Namespec.Group,
			Start:       clampSeconds(c.info.Start),
			Stop:        clampSeconds(c.info.Stop),
			Now:         epoch(now),
			State:       int(c.state),
			StateName:   c.state.String(),
			SpawnErr:    c.info.SpawnErr,
			PID:         c.info.PID,
			Description: description,
		},
		Node:     c.nick,
		Restarts: c.info.Restarts,
		Job:      p.IsJob(),
	}
}

// addManaged adds the managed processes that the caller may see to an application, each as a program of its own, and
// updates the health of the application.
func addManaged(app *ops.App, view *cluster.View, list doctor.List, client caller.Caller) {
	processes := visibleManaged(view, client, app.Name)
	if len(processes) == 0 {
		return
	}
	health := doctor.JudgeManaged(processes, list.OfApp(app.Name))
	if len(app.Programs) > 0 {
		health = health.Combine(doctor.AppHealth(app.Health))
	}
	app.Health, app.State = string(health), health.State()
	for _, p := range processes {
		app.Programs = append(app.Programs, newManagedProgram(view, p, list))
	}
}

func newManagedProgram(view *cluster.View, p *cluster.ProcessView, list doctor.List) ops.AppProgram {
	program := ops.AppProgram{Name: p.Namespec.Process, IsManaged: true, NextRun: doctor.NextRunOf(p)}
	program.Health, program.Problem = list.ManagedHealth(view, p)
	if !p.RunsOnSchedule() && (p.Desired || p.State == process.Running) {
		program.Desired = 1
		if p.State == process.Running {
			program.Running = 1
		}
		if doctor.IsUnhealthy(p) {
			program.Unhealthy = 1
		}
	}
	for _, c := range currentCopies(view, p) {
		program.Replicas = append(program.Replicas, ops.AppReplica{
			Name:   p.Namespec.Process,
			Node:   c.nick,
			State:  c.state.String(),
			PID:    c.info.PID,
			Reason: explainCopy(view, p, c),
		})
	}
	return program
}

// explainCopy returns why a managed process is down or unhealthy, or "" if its state needs no explanation.
func explainCopy(view *cluster.View, p *cluster.ProcessView, c managedCopy) string {
	missing, isMissing := view.MissingProcess(view.Application(p.Namespec.Group), p)
	switch {
	case isMissing:
		return missing.Reason
	case c.state == process.Running && c.info.Unhealthy != "":
		return "it is unhealthy: " + c.info.Unhealthy
	case c.state == process.Stopped && p.StoppedByUser:
		return view.Verdict(p).String()
	}
	return p.Explanation()
}

// explainManagedApplication implements ops.why for the name of a managed application. Its state is that of the first
// process that should run and is not RUNNING. Otherwise it is RUNNING if any process is.
func (o *operations) explainManagedApplication(ctx context.Context, name string) explanation {
	view, client := o.view().WithVerdicts(), caller.From(ctx)
	e := explanation{name: name, causes: []history.Record{}}
	var lines []string
	var lacking, running string
	for _, p := range visibleManaged(view, client, name) {
		for _, c := range currentCopies(view, p) {
			lines = append(lines, describeCopy(p.Namespec, c.state.String(), c.nick, explainCopy(view, p, c)))
			if c.state == process.Running {
				running = c.state.String()
			} else if p.Desired {
				lacking = cmp.Or(lacking, c.state.String())
			}
		}
	}
	if client.MayAccessAll(name) {
		e.causes = o.findCauses(ctx, name)
	}
	e.setState(cmp.Or(lacking, running, process.Stopped.String()), lines...)
	return e
}

// describeCopy returns the line of ops.why for one process of an application. nick and reason may be empty.
func describeCopy(name process.Namespec, state, nick, reason string) string {
	line := fmt.Sprintf("%s is %s", name, state)
	if nick != "" {
		line += " on " + nick
	}
	if reason != "" {
		line += ": " + reason
	}
	return line
}

// countManagedByNick counts the managed processes that are up and that the caller may see. Jobs do not count.
func countManagedByNick(view *cluster.View, client caller.Caller) map[string]int {
	counts := map[string]int{}
	for _, app := range view.Applications {
		for _, p := range visibleManaged(view, client, app.Name) {
			for _, identifier := range p.Running {
				if !p.IsJob() {
					counts[nameNode(view, identifier)]++
				}
			}
		}
	}
	return counts
}
