package balena

import (
	"context"
	"slices"

	"github.com/supvisors/supvisors/internal/parts/balena/lock"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

func running(p supervisor.Process) bool { return p.Info.State.IsRunning() }

// up is stricter than running: a start that is under way may still fail.
func up(p supervisor.Process) bool { return p.Info.State == process.Running }

// lockOf returns the group as its lock knows it.
func lockOf(g supervisor.Group) lock.App {
	app := lock.App{Name: g.Name}
	for _, p := range g.Processes {
		app.Processes = append(app.Processes, p.Spec.Name)
	}
	return app
}

// only returns the processes for which keep is true.
func only(list []supervisor.Process, keep func(supervisor.Process) bool) []supervisor.Process {
	return slices.DeleteFunc(slices.Clone(list), func(p supervisor.Process) bool { return !keep(p) })
}

// processes returns the processes of all groups, by the priority of their group, then by their own.
func (d *Device) processes() (all []supervisor.Process) {
	for _, g := range d.sup.Groups() {
		all = append(all, g.Processes...)
	}
	return all
}

// here divides processes into those that may be started on this node and those that run on another one, by name.
func (d *Device) here(list []supervisor.Process) (here []supervisor.Process, elsewhere map[string]string) {
	elsewhere = map[string]string{}
	for _, p := range list {
		if d.cluster != nil {
			if node := d.cluster.View().Elsewhere(p.Spec.Namespec()); node != "" {
				elsewhere[p.Spec.Name] = node
				continue
			}
		}
		here = append(here, p)
	}
	return here, elsewhere
}

// again starts what ran before and does not run now, with the arguments that it had.
func (d *Device) again(ctx context.Context, before []supervisor.Process) error {
	list, _ := d.here(only(before, func(p supervisor.Process) bool {
		now, err := d.sup.Process(p.Spec.Namespec())
		return err == nil && !up(now)
	}))
	return d.sup.StartList(ctx, list)
}
