package balena

import (
	"slices"

	"github.com/supvisors/supvisors/internal/frontend/edge/balena/lock"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

func isRunning(p supervisor.Process) bool { return p.Info.State.IsRunning() }

// isUp reports whether a process is in the state RUNNING. Unlike isRunning, it excludes a start that may still
// fail.
func isUp(p supervisor.Process) bool { return p.Info.State == process.Running }

// lockOf returns the description of a group that package lock needs.
func lockOf(g supervisor.Group) lock.App {
	app := lock.App{Name: g.Name}
	for _, p := range g.Processes {
		app.Processes = append(app.Processes, p.Spec.Name)
	}
	return app
}

// filterProcesses returns the processes for which keep is true.
func filterProcesses(list []supervisor.Process, keep func(supervisor.Process) bool) []supervisor.Process {
	return slices.DeleteFunc(slices.Clone(list), func(p supervisor.Process) bool { return !keep(p) })
}

// withoutTasks returns the processes that start with their application.
func (d *Device) withoutTasks(list []supervisor.Process) []supervisor.Process {
	view := d.cfg.View()
	return filterProcesses(list, func(p supervisor.Process) bool { return !view.SkipsLocalTask(p.Spec) })
}

// processes returns the processes of all groups, by the priority of their group, then by their own.
func (d *Device) processes() (all []supervisor.Process) {
	for _, g := range d.sup.Groups() {
		all = append(all, g.Processes...)
	}
	return all
}

// splitByLocation separates the processes that may start on this node from those that run on another node.
// elsewhere maps the names of the latter to their nodes.
func (d *Device) splitByLocation(list []supervisor.Process) (here []supervisor.Process, elsewhere map[string]string) {
	elsewhere = map[string]string{}
	for _, p := range list {
		if node := d.otherNodeRunning(p.Spec.Namespec()); node != "" {
			elsewhere[p.Spec.Name] = node
			continue
		}
		here = append(here, p)
	}
	return here, elsewhere
}

// stillDown returns the processes in before that are up neither here nor on another node.
func (d *Device) stillDown(before []supervisor.Process) []supervisor.Process {
	list, _ := d.splitByLocation(filterProcesses(before, func(p supervisor.Process) bool {
		now, err := d.sup.Process(p.Spec.Namespec())
		return err == nil && !isUp(now)
	}))
	return list
}
