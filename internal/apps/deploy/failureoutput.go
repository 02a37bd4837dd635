package deploy

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/api/why"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// explainFailure replaces the error for a process that failed a trial with the diagnosis of the ops.why method
// and the last lines of output. It returns other errors unchanged.
func (d *driver) explainFailure(err error) error {
	bad, ok := errors.AsType[*supervisor.UnhealthyError](err)
	if !ok {
		return err
	}
	quoted, f := d.quoteFailure(bad)
	summary := why.ProcessSummary{Headline: err.Error()}
	if bad.Reason == "" {
		summary = d.deps.explainProcess(d.ctx, bad.Info.Namespec())
		exit := doctor.DescribeExit(&bad.Info)
		// If the process has been started again or removed, the diagnosis may not mention the original failure.
		if summary.State == "" || summary.State != bad.Info.State.String() && !strings.Contains(summary.Headline, exit) {
			summary.Headline = strings.TrimSpace(strings.TrimSuffix(bad.Error()+": "+exit, ": ") + "\n" + summary.Headline)
		}
	}
	f.Cause, f.HasUnknownDependency = summary.Headline, bad.HasUnknownDependency
	var spec *process.Spec
	if p, err := d.deps.Supervisor.Process(bad.Info.Namespec()); err == nil {
		spec = p.Spec
	}
	r := rolloutFor(d.snapshot().Rollouts, rollout.NewSubject(rollout.App, bad.Info.Group))
	f.Advice = slices.Concat(adviseOnCheck(bad, spec, &r), summary.Advice, f.Advice)
	return &progress.FailureError{Err: errors.New(strings.Join(summary.Lines(), "\n") + quoted), Failure: f}
}

// adviseOnCheck returns the advice for a replica that has failed the check of its page or its port. spec is nil if the
// replica has been removed.
func adviseOnCheck(failure *supervisor.UnhealthyError, spec *process.Spec, r *rollout.Rollout) []string {
	switch {
	case failure.IsBadPage && !r.ReusesVersion: // In a rollback, --soak 0 does not skip the page check.
		return []string{"use --soak 0 only if you expect this page to fail: visitors would get the same response"}
	case spec != nil && mayIgnorePort(spec) && failure.Info.SpawnErrKind == process.SpawnErrNotReady:
		return []string{fmt.Sprintf("the program must listen on its assigned port, here %d: "+
			"write %%(port)d in its command, or read $PORT in its code", spec.Replica.Port)}
	}
	return nil
}

// mayIgnorePort reports whether a replica is ready once its port is open, and its command does not mention that port.
func mayIgnorePort(spec *process.Spec) bool {
	if spec.Replica == nil || spec.Ready.Kind != process.CheckTCP {
		return false
	}
	port := strconv.Itoa(spec.Replica.Port)
	isMentioned := strings.Contains(spec.Command, port) || strings.Contains(spec.Command, "$PORT") ||
		strings.Contains(spec.Command, "${PORT")
	return strings.HasSuffix(spec.Ready.Target, ":"+port) && !isMentioned
}

// quoteFailure returns the lines that follow the message about a failed process: the end of its output and of its
// failed check, and the advice. It returns them both as a text and as a Failure without a cause. It must be called before
// a rollback replaces the process.
func (d *driver) quoteFailure(failure *supervisor.UnhealthyError) (text string, f progress.Failure) {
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
	text = crash.Quote(name.String(), output)
	f.Output = crash.QuotedLines(output)
	if failed := d.deps.Supervisor.FailedCommand(name); failed != nil && !failed.Ended.Before(info.Start) {
		text += crash.Quote("its "+failed.Option, failed.Output)
		heading := []string{"[" + failed.Option + "]"}
		output = slices.Concat(output, heading, failed.Output)
		if lines := crash.QuotedLines(failed.Output); lines != nil {
			f.Output = slices.Concat(f.Output, heading, lines)
		}
	}
	if text == "" {
		return "", f
	}
	if advice := describeMissingTool(d.deps.NodeName, output); advice != "" {
		f.Advice = append(f.Advice, advice)
	}
	command := "crash "
	switch p, err := d.deps.Supervisor.Process(name); {
	case report != nil:
	case err == nil && !p.Spec.IsInApp():
		command = "logs -n 100 "
	default:
		// The rollback may remove the replica, after which only a crash report can show its output.
		d.deps.Crashes.Add(crash.NewRolloutReport(info, failure.Error(), output))
	}
	command += shellword.Quote(name.String())
	if !d.isStandalone() {
		command += " --nodes " + shellword.Quote(d.deps.NodeName)
	}
	f.Advice = append(f.Advice, "to see more, run: supervisorctl "+command)
	return text + "\n" + strings.Join(f.Advice, "\n"), f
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

// quoteCheck adds the last output lines of a template's failed check to the error. It adds nothing if the output is a
// single line that the error already contains.
func quoteCheck(err error) error {
	failure, ok := errors.AsType[*child.OutputError](err)
	if !ok || len(failure.Output) < 2 {
		return err
	}
	return &progress.FailureError{
		Err:     fmt.Errorf("%w%s", err, crash.Quote("the check", failure.Output)),
		Failure: progress.Failure{Cause: err.Error(), Output: crash.QuotedLines(failure.Output)},
	}
}
