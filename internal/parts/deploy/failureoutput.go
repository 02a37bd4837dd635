package deploy

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/history/crash"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// quoteFailure returns the lines that follow the message about a failed process: the end of its output and of its
// failed check, and the command that shows more. It must be called before a rollback replaces the process.
func (d *driver) quoteFailure(failure *supervisor.UnhealthyError) string {
	info := &failure.Info
	name := info.Namespec()
	ctx, cancel := context.WithTimeout(d.ctx, outputTimeout)
	defer cancel()
	// This call also waits until the process's actor has reported a crash. After an error, the output is left out.
	output, _ := d.deps.Supervisor.LastLines(ctx, name)
	report := d.findCrash(info)
	if report != nil {
		output = report.Output // The process may have been started again.
	}
	text := crash.Quote(name.String(), output)
	if failed := d.deps.Supervisor.FailedCommand(name); failed != nil && !failed.Ended.Before(info.Start) {
		text += crash.Quote("its "+failed.Option, failed.Output)
		output = slices.Concat(output, []string{"[" + failed.Option + "]"}, failed.Output)
	}
	if text == "" {
		return ""
	}
	text += describeMissingTool(d.deps.NodeName, output)
	command := "crash "
	switch p, err := d.deps.Supervisor.Process(name); {
	case report != nil:
	case err == nil && !p.Spec.IsInApp():
		command = "logs -n 100 "
	default:
		// The rollback may remove the replica, after which only a crash report can show its output.
		d.deps.Crashes.Add(crash.NewRolloutReport(info, failure.Error(), output))
	}
	command += name.String()
	if !d.isStandalone() {
		command += " --nodes " + d.deps.NodeName
	}
	return text + "\nto see more, run: supervisorctl " + command
}

// findCrash returns the crash report of the run that info describes, or nil.
func (d *driver) findCrash(info *process.Info) *crash.Report {
	if info.Start.IsZero() {
		return nil
	}
	reports := d.deps.Crashes.Select(func(name string) bool { return name == info.Namespec().String() })
	for _, report := range slices.Backward(reports) {
		if !report.When().Before(info.Start.Truncate(time.Microsecond)) {
			return &report
		}
	}
	return nil
}

// quoteCheck returns the last lines of a template's failed check, unless the error already has the only line.
func quoteCheck(err error) string {
	failure, ok := errors.AsType[*child.OutputError](err)
	if !ok || len(failure.Output) < 2 {
		return ""
	}
	return crash.Quote("the check", failure.Output)
}
