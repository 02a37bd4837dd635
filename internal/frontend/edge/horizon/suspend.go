package horizon

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/agent"
)

// These are Open Horizon's reason codes for terminating an agreement.
const (
	reasonUser         = 105
	reasonUnconfigured = 116
	reasonSuspended    = 119
	reasonInput        = 120
)

// Suspend implements agent.Agent. If a program belongs to several applications, the request must name all of
// them.
func (a *Agent) Suspend(ctx context.Context, applications []string, suspend bool) error {
	return a.runLocked(ctx, a.processMu, func(ctx context.Context) error {
		if err := a.requireRegistered(); err != nil {
			return err
		}
		var groups []supervisor.Group
		for _, name := range applications {
			g, err := a.sup.Group(name)
			if err != nil {
				return &agent.BadInput{Input: "url", Text: "there is no application " + name + " on this node any more"}
			}
			if a.isSuspended(g) != suspend {
				groups = append(groups, g)
			}
		}
		if err := a.checkSharedPrograms(groups, applications); err != nil {
			return err
		}
		var errs []error
		for _, g := range groups {
			errs = append(errs, a.setSuspended(ctx, g, suspend))
		}
		return errors.Join(errs...)
	})
}

// checkSharedPrograms returns an error if one of the groups shares a program with a group that is not in
// requested.
func (a *Agent) checkSharedPrograms(groups []supervisor.Group, requested []string) error {
	for _, g := range groups {
		for _, other := range a.sup.Groups() {
			if slices.Contains(requested, other.Name) {
				continue
			}
			for _, program := range a.programs(g) {
				if slices.Contains(a.programs(other), program) {
					return &agent.BadInput{
						Input: "url",
						Text: fmt.Sprintf("the program %s of the application %s also belongs to the application %s",
							program, g.Name, other.Name),
					}
				}
			}
		}
	}
	return nil
}

// programs returns the distinct program names of a group.
func (a *Agent) programs(g supervisor.Group) (names []string) {
	// A replicated program may have no process on this node.
	for _, p := range a.sup.ReplicatedPrograms() {
		if p.Group == g.Name {
			names = append(names, p.QualifiedProgram())
		}
	}
	for _, p := range g.Processes {
		if !slices.Contains(names, p.Spec.QualifiedProgram()) {
			names = append(names, p.Spec.QualifiedProgram())
		}
	}
	return names
}

// setSuspended suspends or resumes an application.
func (a *Agent) setSuspended(ctx context.Context, g supervisor.Group, suspend bool) error {
	word := "active"
	if suspend {
		word = "suspended"
	}
	a.logServiceEvent(eventlog.CodeConfigStateChanging, "Start changing the state of service "+g.Name+" to "+word+".",
		g.Name)
	if suspend {
		a.cfg.History.Because(g.Name, reasonSuspended, "service suspended")
	}
	for _, program := range a.programs(g) {
		if err := a.cfg.Disable(ctx, program, suspend); err != nil {
			return fmt.Errorf("make %s %s: %w", g.Name, word, err)
		}
	}
	if !suspend {
		a.resume(ctx, g)
	} else if err := a.sup.StopList(ctx, temporaryStop(), g.Processes); err != nil {
		return err
	}
	a.logServiceEvent(eventlog.CodeConfigStateChanged, "Complete changing the state of service "+g.Name+" to "+word+".",
		g.Name)
	return nil
}

// resume starts the autostart processes of an application. If the application is managed, it also asks the cluster to
// start it, or those of its processes that are missing.
func (a *Agent) resume(ctx context.Context, g supervisor.Group) {
	a.start(ctx, slices.DeleteFunc(slices.Clone(g.Processes), func(p supervisor.Process) bool {
		return !a.sup.Autostarts(p.Spec) || a.cluster.View().OtherNodeRunning(p.Spec.Namespec()) != ""
	}))
	app := a.cluster.View().Application(g.Name)
	if app == nil || !app.Rules.Managed {
		return
	}
	if app.Rules.StartSequence > 0 {
		_, err := a.cluster.Ask(ctx, cluster.StartApplication{
			Strategy:      app.Rules.StartingStrategy,
			Name:          g.Name,
			SkipsReplicas: true,
		})
		if err == nil {
			return
		}
		// The cluster calls an application started as soon as one of its processes runs on any node.
		if !isRejectedFor(err, cluster.AlreadyStarted) {
			a.log.Warn("the cluster cannot start a resumed application", "application", g.Name, "error", err)
		}
	}
	a.startMissing(g.Name)
}

// missingTimeout limits how long startMissing waits for the cluster to become ready for the starts.
const missingTimeout = 10 * time.Minute

// startMissing asks the cluster in the background to start the processes of an application that should run and do not.
// It only logs failures, because doctor reports each missing process.
func (a *Agent) startMissing(group string) {
	a.operations.Go(func(ctx context.Context) {
		ctx, cancel := context.WithTimeout(ctx, missingTimeout)
		defer cancel()
		_, err := a.cluster.Ask(ctx, cluster.StartMissing{Scope: []string{group + ":*"}, IsByUser: true})
		if err != nil && !errors.Is(err, context.Canceled) {
			a.log.Warn("the cluster cannot start the missing processes", "application", group, "error", err)
		}
	})
}

// start starts processes that are not running, and resumes the schedules of jobs. It only logs failures,
// because the state of each process shows them.
func (a *Agent) start(ctx context.Context, list []supervisor.Process) {
	for _, p := range list {
		var err error
		if p.Spec.RunsOnSchedule() {
			_, err = a.sup.ResumeJob(ctx, intent.Command{}, p.Spec.Namespec())
		} else {
			err = a.sup.StartProcess(ctx, intent.Command{}, p.Spec.Namespec(), false)
		}
		if err != nil && !errors.Is(err, process.ErrAlreadyStarted) {
			a.log.Warn("cannot start a process of a resumed application", "process", p.Spec.Namespec(), "error", err)
		}
	}
}

// isRejectedFor reports whether err is a rejection by the cluster with the given reason.
func isRejectedFor(err error, reason cluster.Reason) bool {
	e, ok := errors.AsType[*cluster.RequestError](err)
	return ok && e.Reason == reason
}

// temporaryStop returns the command for a stop that the agent has decided by itself.
func temporaryStop() intent.Command {
	return intent.Command{Via: intent.ByGroup, IsTemporaryForReplicas: true}
}
