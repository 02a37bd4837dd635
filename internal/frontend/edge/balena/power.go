package balena

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/device"
)

const (
	// powerDelay is the time between the response to the client and the reboot or shutdown command.
	powerDelay = time.Second
	// powerTimeout is how long the host may keep running after the command before that counts as a failure.
	powerTimeout = 5 * time.Minute
)

// powerFile is the state file that records the last reboot or shutdown.
const powerFile = "power.json"

type savedPower struct {
	What string    `json:"what"`
	When time.Time `json:"when"`
}

// Reboot implements device.Device.
func (d *Device) Reboot(ctx context.Context, force bool) error {
	return d.beginPowerAction(ctx, powerAction{name: "reboot", code: Rebooted, command: d.options.RebootCommand}, force)
}

// Shutdown implements device.Device.
func (d *Device) Shutdown(ctx context.Context, force bool) error {
	return d.beginPowerAction(ctx, powerAction{
		name:    "shutdown",
		code:    ShutDown,
		command: d.options.ShutdownCommand,
	}, force)
}

// powerAction describes a reboot or a shutdown of the host.
type powerAction struct {
	// name is the word for this action in the option allow.
	name string
	// code is the event log code for this action.
	code    string
	command []string
}

// beginPowerAction takes all update locks and stops all applications. The action's command runs in the
// background after powerDelay. If the command fails, or in a dry run, the applications are started again.
func (d *Device) beginPowerAction(ctx context.Context, e powerAction, force bool) error {
	if err := d.checkAllowed(e.name); err != nil {
		return err
	}
	if len(e.command) == 0 {
		return &device.NotPossible{Text: fmt.Sprintf("no %s_command is configured", e.name)}
	}
	if _, err := exec.LookPath(e.command[0]); err != nil {
		return &device.NotPossible{Text: fmt.Sprintf("%s_command: %v", e.name, err)}
	}
	if err := d.system.CheckPowerControl(); err != nil {
		return &device.NotPossible{Text: err.Error()}
	}
	return d.operations.Do(ctx, func(ctx context.Context) error {
		op, err := d.beginOperation(ctx, force, d.sup.Groups()...)
		if err != nil {
			return err
		}
		// The scheduler starts the replicas again by itself.
		before := filterProcesses(d.processes(), func(p supervisor.Process) bool {
			return isRunning(p) && p.Spec.Replica == nil
		})
		if err := d.stopForPowerAction(ctx, e, op); err != nil {
			defer op.end()
			return errors.Join(err, d.undoPowerAction(ctx, op, before))
		}
		if !d.operations.Go(func(ctx context.Context) { d.runPowerCommand(ctx, e, op, before) }) {
			op.end()
			return heartbeat.ErrShuttingDown
		}
		return nil
	})
}

// stopForPowerAction drains the node so that other nodes take over its applications at once. It then stops all
// processes and records the reason.
func (d *Device) stopForPowerAction(ctx context.Context, e powerAction, op *operation) error {
	if d.cfg.Leave != nil {
		if err := d.cfg.Leave(ctx); err != nil {
			// The peers will notice on their own that this node is gone.
			d.log.Warn("cannot leave the cluster", "error", err)
		}
	}
	op.releaseReplicas = d.sup.ReserveReplicas()
	if err := d.sup.StopForHost(ctx); err != nil {
		return err
	}
	d.folder.Keep(powerFile, savedPower{What: e.name, When: time.Now()})
	d.report(Note{Code: e.code, Text: "all applications were stopped for the " + e.name + " of the host"})
	return nil
}

// undoPowerAction rejoins the cluster and restarts the processes after a reboot or shutdown that did not
// happen.
func (d *Device) undoPowerAction(ctx context.Context, op *operation, before []supervisor.Process) error {
	if d.cfg.Rejoin != nil {
		if err := d.cfg.Rejoin(ctx); err != nil {
			d.log.Error("cannot rejoin the cluster", "error", err)
		}
	}
	op.unlock()
	op.releaseReplicas(ctx)
	return d.sup.StartList(ctx, intent.Command{Via: intent.ByGroup}, d.stillDown(d.withoutTasks(before)))
}

// errHostStillUp means that the reboot or shutdown command succeeded, but the host is still running.
var errHostStillUp = errors.New("the command succeeded, but the host is still running")

// runPowerCommand reboots or shuts down the host. It holds the locks meanwhile, so that no other operation
// starts or stops a process.
func (d *Device) runPowerCommand(ctx context.Context, e powerAction, op *operation, before []supervisor.Process) {
	defer op.end()
	if !wakeup.Sleep(ctx, powerDelay) {
		return
	}
	err := d.system.Run(ctx, e.command)
	if err == nil && !d.options.DryRun {
		if !wakeup.Sleep(ctx, powerTimeout) {
			return // The daemon is exiting, as expected.
		}
		err = errHostStillUp
	}
	if err != nil {
		d.report(Note{
			Code: e.code,
			Err:  err,
			Text: "the " + e.name + " of the host has failed, so the applications are started again",
		})
	}
	if err := d.undoPowerAction(ctx, op, before); err != nil {
		d.log.Error("cannot start the applications again", "error", err)
	}
}
