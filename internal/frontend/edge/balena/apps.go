package balena

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/device"
)

// selection is the name of the service that an operation affects, or wholeApp.
type selection string

const wholeApp selection = ""

func (s selection) has(p supervisor.Process) bool { return s == wholeApp || p.Spec.Name == string(s) }

// forStart returns the command for a start or restart, which runs a job only if the client has named it.
func (s selection) forStart() intent.Command {
	if s == wholeApp {
		return intent.Command{Via: intent.ByGroup}
	}
	return intent.Command{Via: intent.ByName}
}

// selectForStart returns the processes that a start or restart acts on. The result includes a manual task only if the
// client has named that task.
func (d *Device) selectForStart(g supervisor.Group, wanted selection) ([]supervisor.Process, error) {
	if wanted != wholeApp {
		return filterProcesses(g.Processes, wanted.has), nil
	}
	list := d.withoutTasks(g.Processes)
	hasServices := slices.ContainsFunc(d.cfg.View().ProgramsOf(g.Name), func(p *cluster.ProgramView) bool {
		return !p.IsSkippedTask()
	})
	if len(list) == 0 && len(g.Processes) > 0 && !hasServices {
		return nil, &device.BadRequest{Text: g.Name + " has only manual tasks: name one with start-service"}
	}
	return list, nil
}

// StartApp implements device.Device. It takes no update lock, because it stops nothing.
func (d *Device) StartApp(ctx context.Context, app string) (device.Containers, error) {
	return d.startSome(ctx, app, wholeApp)
}

// StartService implements device.Services.
func (d *Device) StartService(ctx context.Context, app, service string) error {
	_, err := d.startSome(ctx, app, selection(service))
	return err
}

func (d *Device) startSome(
	ctx context.Context, app string, wanted selection,
) (started device.Containers, err error) {
	g, err := d.group(app)
	if err != nil {
		return started, err
	}
	if err := d.operations.Do(ctx, func(ctx context.Context) error {
		free, err := d.mutex.lock(ctx, []string{g.Name})
		if err != nil {
			return err
		}
		defer free()
		now, err := d.sup.Group(g.Name)
		if err != nil {
			return &device.UnknownApp{App: app}
		}
		list, err := d.selectForStart(now, wanted)
		if err != nil {
			return err
		}
		seq := d.findSequence(g.Name, wanted)
		list = slices.DeleteFunc(list, seq.keepsForUsers)
		missing := seq.listMissing()
		here, elsewhere := d.splitByLocation(filterProcesses(list, func(p supervisor.Process) bool { return !isUp(p) }))
		if len(elsewhere) == len(list) && len(elsewhere) > 0 && len(missing) == 0 {
			return &device.BadRequest{Text: g.Name + " runs on " + joinNodeNames(elsewhere)}
		}
		err = d.startSelected(ctx, wanted.forStart(), seq, cluster.SequenceComplete, here, missing)
		_, elsewhere = d.splitByLocation(list) // The rules may have placed some of them on other nodes.
		started = d.containers(g.Name, elsewhere)
		return err
	}); err != nil {
		return device.Containers{}, err
	}
	return started, nil
}

// joinNodeNames returns the distinct values of elsewhere as a sorted, comma-separated list.
func joinNodeNames(elsewhere map[string]string) string {
	return strings.Join(slices.Compact(slices.Sorted(maps.Values(elsewhere))), ", ")
}

// StopApp implements device.Device.
func (d *Device) StopApp(ctx context.Context, app string, force bool) (device.Containers, error) {
	return d.stopSome(ctx, app, force, wholeApp)
}

// StopService implements device.Services.
func (d *Device) StopService(ctx context.Context, app, service string, force bool) error {
	_, err := d.stopSome(ctx, app, force, selection(service))
	return err
}

func (d *Device) stopSome(
	ctx context.Context, app string, force bool, wanted selection,
) (stopped device.Containers, err error) {
	if err := d.withLock(ctx, app, force, func(ctx context.Context, _ *operation, g supervisor.Group) error {
		list := filterProcesses(g.Processes, wanted.has)
		withdrawErr := d.withdrawStarts(ctx, list)
		err := d.sup.StopList(ctx, intent.Command{Via: intent.ByGroup}, list)
		stopped = d.containers(g.Name, nil)
		return errors.Join(withdrawErr, err)
	}); err != nil {
		return device.Containers{}, err
	}
	return stopped, nil
}

// RestartApp implements device.Device.
func (d *Device) RestartApp(ctx context.Context, app string, force bool) error {
	return d.restartSome(ctx, app, force, wholeApp)
}

// RestartService implements device.Services.
func (d *Device) RestartService(ctx context.Context, app, service string, force bool) error {
	return d.restartSome(ctx, app, force, selection(service))
}

func (d *Device) restartSome(ctx context.Context, app string, force bool, wanted selection) error {
	return d.withLock(ctx, app, force, func(ctx context.Context, op *operation, g supervisor.Group) error {
		return d.restart(ctx, op, g.Name, wanted)
	})
}

// restart restarts the selected processes that are running. If none is running, it starts those with autostart, or
// all selected processes if none has autostart. For a whole application, it also starts the missing members of the
// start sequence, and no stopped process that the rules keep for users.
func (d *Device) restart(ctx context.Context, op *operation, name string, wanted selection) error {
	g, err := d.sup.Group(name)
	if err != nil {
		return &device.UnknownApp{App: name}
	}
	list, err := d.selectForStart(g, wanted)
	if err != nil {
		return err
	}
	cmd := wanted.forStart()
	seq := d.findSequence(name, wanted)
	missing := seq.listMissing()
	d.reportRestart(name)
	if running := filterProcesses(list, isRunning); len(running) > 0 {
		return d.restartRunning(ctx, cmd, op, seq, running, missing)
	}
	op.unlock()
	list = slices.DeleteFunc(list, seq.keepsForUsers)
	autostarts := func(p supervisor.Process) bool { return d.sup.Autostarts(p.Spec) }
	if auto := filterProcesses(list, autostarts); len(auto) > 0 {
		list = auto
	}
	here, elsewhere := d.splitByLocation(list)
	if len(here)+len(missing) == 0 && len(elsewhere) > 0 {
		return &device.BadRequest{Text: name + " runs on " + joinNodeNames(elsewhere)}
	}
	return d.startSelected(ctx, cmd, seq, cluster.SequenceComplete, seq.withoutMembersOfOtherNodes(here), missing)
}

func (d *Device) reportRestart(name string) {
	d.report(Note{Code: Restarting, App: name, Text: "application " + name + " is restarted"})
}

// restartRunning stops running processes of one application, and starts them again together with missing.
func (d *Device) restartRunning(
	ctx context.Context, cmd intent.Command, op *operation, seq sequence, running []supervisor.Process,
	missing []cluster.SequenceTarget,
) error {
	cmd, done := supervisor.ForRestart(ctx, cmd)
	defer done()
	// Until the cluster has their tickets, a restart on another node could take these processes for missing ones.
	ordered := filterProcesses(running, func(p supervisor.Process) bool { return seq.find(p) != nil })
	d.sup.ExpectStarts(ordered, true)
	err := d.sup.StopList(ctx, cmd, running)
	op.unlock()
	if err != nil {
		missing = nil // A step must not run beside a process that has not stopped.
	}
	down := d.stillDown(running)
	d.sup.ExpectStarts(ordered, false)
	return errors.Join(err, d.startSelected(ctx, cmd, seq, cluster.SequenceStart, down, missing))
}

// containers returns the current container IDs of the processes of a group.
func (d *Device) containers(group string, elsewhere map[string]string) device.Containers {
	c := device.Containers{IDs: map[string]string{}, Elsewhere: elsewhere}
	g, err := d.sup.Group(group)
	if err != nil {
		return c // The group was removed in the meantime.
	}
	for i, p := range g.Processes {
		id := d.ContainerID(p.Info)
		c.IDs[p.Spec.Name] = id
		if i == 0 {
			c.First = id
		}
	}
	return c
}
