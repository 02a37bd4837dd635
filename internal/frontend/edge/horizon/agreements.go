package horizon

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/agent"
)

// Agreements implements agent.Agent.
func (a *Agent) Agreements(context.Context) ([]agent.Agreement, error) {
	return a.cfg.History.Agreements(), nil
}

// Cancel implements agent.Agent. It stops the application on this node and lets the cluster place it again
// according to its rules, possibly on this node.
func (a *Agent) Cancel(_ context.Context, id string, avoid bool) error {
	group, ended, err := a.findAgreement(id)
	if err != nil || ended {
		return err
	}
	if a.cluster.View().EffectiveState() != cluster.Operation || a.currentRegistration().state == agent.Unconfiguring {
		return &agent.Conflict{Text: "an agreement can only be cancelled while the cluster is in OPERATION"}
	}
	if !a.registry.beginCancel(id) { // The agreement is already being canceled.
		return nil
	}
	if !a.operations.Go(func(ctx context.Context) {
		defer a.registry.endCancel(id)
		a.relocateGroup(ctx, group, avoid)
	}) {
		return heartbeat.ErrShuttingDown
	}
	return nil
}

// findAgreement returns the group of an agreement, and whether the agreement is already terminating.
func (a *Agent) findAgreement(id string) (group string, ended bool, err error) {
	unknown := &agent.NotFound{Input: "agreement", Text: "there is no such agreement"}
	all := a.cfg.History.Agreements()
	i := slices.IndexFunc(all, func(one agent.Agreement) bool { return one.ID == id && !one.Archived })
	if i < 0 {
		return "", false, unknown
	}
	for _, app := range a.Applications() {
		if app.Workload().URL == all[i].Workload.URL {
			return app.Name, all[i].Terminated != 0, nil
		}
	}
	return "", false, unknown
}

// relocateGroup stops the local processes of a group and asks the cluster to start them again. If avoid is
// true, the cluster must choose another node.
func (a *Agent) relocateGroup(ctx context.Context, group string, avoid bool) {
	var ran []supervisor.Process
	unlock, err := a.processMu.lock(ctx)
	if err == nil {
		ran, err = a.stopRunning(ctx, group, reasonUser, "user requested")
		unlock()
	}
	if err != nil {
		a.log.Error("cannot cancel an agreement", "application", group, "error", err)
		return
	}
	if avoid {
		a.updateRegistry(func(r *registry) { r.avoiding++ })
		defer a.updateRegistry(func(r *registry) { r.avoiding-- })
	}
	if err := a.startAgain(ctx, group, ran, avoid); err != nil {
		a.log.Warn("the cluster cannot restart an application whose agreement was cancelled", "application", group,
			"error", err)
	}
}

// stopRunning stops the local processes of a group and returns those that were running. It omits replicas, which the
// scheduler starts again, and manual tasks, which must not run a second time. The caller must hold processMu.
func (a *Agent) stopRunning(
	ctx context.Context, group string, reason int, text string,
) (ran []supervisor.Process, err error) {
	// A group that was removed in the meantime has no processes.
	g, _ := a.sup.Group(group)
	ran = slices.DeleteFunc(g.Processes, func(p supervisor.Process) bool {
		return !p.Info.State.IsRunning() || p.Spec.Replica != nil || a.cluster.View().SkipsLocalTask(p.Spec)
	})
	a.cfg.History.Because(group, reason, text)
	return ran, a.stopGroups(ctx, group)
}

// startAgain asks the cluster to start the processes in ran, in the order of their start sequence. If wait is
// true, it waits until they are placed. It does nothing for an unmanaged application.
func (a *Agent) startAgain(ctx context.Context, group string, ran []supervisor.Process, wait bool) error {
	app := a.cluster.View().Application(group)
	if app == nil || !app.Rules.Managed || len(ran) == 0 {
		return nil
	}
	// The timeout is one minute plus the start times of the programs.
	limit := time.Minute
	for _, p := range ran {
		limit += p.Spec.StartTimeout()
	}
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	request := cluster.RunSequence{Application: group, Strategy: app.Rules.StartingStrategy, Wait: wait}
	for _, p := range ran {
		target := cluster.SequenceTarget{Process: p.Spec.Name, ExtraArgs: p.Info.ExtraArgs}
		request.Targets = append(request.Targets, target)
	}
	return cluster.SequenceError(a.cluster.Ask(ctx, request))
}
