package horizon

import (
	"context"
	"errors"
	"os"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/agent"
)

// errStillUnregistering is returned to a waiting client if the unregistration takes longer than
// quiesce_timeout.
var errStillUnregistering = errors.New("the node is still being unregistered")

// Unregister implements agent.Agent. The Master has quiesce_timeout to move the managed applications to other
// nodes. Those that remain are then stopped.
func (a *Agent) Unregister(ctx context.Context, u agent.Unregistration) error {
	left := make(chan error, 1)
	err := a.runLocked(ctx, a.registrationMu, func(ctx context.Context) error {
		if err := a.beginLeaving(ctx, u); err != nil {
			return err
		}
		if !a.operations.Go(func(ctx context.Context) {
			err := a.leave(ctx, u)
			if err != nil && ctx.Err() == nil {
				a.log.Error("unregistration of the node", "error", err)
			}
			left <- err
		}) {
			return heartbeat.ErrShuttingDown
		}
		return nil
	})
	if err != nil || !u.Block {
		return err
	}
	limit := time.NewTimer(a.options.QuiesceTimeout)
	defer limit.Stop()
	select {
	case err := <-left:
		return err
	case <-limit.C:
		return errStillUnregistering
	case <-ctx.Done():
		return ctx.Err()
	}
}

// beginLeaving saves the state Unconfiguring. After that, the node always reaches Unconfigured, even across a
// restart.
func (a *Agent) beginLeaving(ctx context.Context, u agent.Unregistration) error {
	m := a.currentRegistration()
	switch {
	case !m.isRegistered():
		return &agent.NotRegistered{}
	case m.state != agent.Configuring && m.state != agent.Configured:
		return &agent.WrongState{Text: "the node cannot be unregistered while it is " + m.state.String()}
	}
	// Save the name and pattern that were derived from the configuration, so that clients see no change.
	if m.isAutomatic {
		m.isAutomatic, m.Name, m.Pattern = false, a.nick(), a.defaultPattern()
	}
	if err := a.remove(statedir.JoinedFile); err != nil { // An earlier join must not undo this unregistration.
		return err
	}
	m.state = agent.Unconfiguring
	m.DeepClean = u.DeepClean
	if err := a.saveRegistration(m); err != nil {
		return err
	}
	a.record(ctx, eventlog.CodeUnregistrationStarted, "Start node unregistration for node "+a.nick()+".")
	return nil
}

// leave drains the node and removes it from its cluster. If the daemon exits meanwhile, finishLeaving completes
// the work at the next start.
func (a *Agent) leave(ctx context.Context, u agent.Unregistration) error {
	for _, group := range slices.DeleteFunc(a.managedGroups(), a.isStopped) {
		a.cfg.History.Because(group, reasonUnconfigured, "node was unconfigured")
	}
	a.drain(ctx)
	groups := a.managedGroups()
	if u.StopAll {
		groups = groupNames(a.sup.Groups())
	}
	err := a.lockAndStopGroups(ctx, groups)
	if ctx.Err() == nil {
		err = errors.Join(err, a.withdraw(ctx, u.RemoveNode), a.stopReplicas(ctx))
	}
	if ctx.Err() != nil {
		return heartbeat.ErrShuttingDown
	}
	a.updateRegistry(func(r *registry) { r.now.hasLeft = true })
	if u.DeepClean {
		err = errors.Join(err, a.deepClean(ctx))
	}
	return errors.Join(err, a.markUnregistered(ctx))
}

// markUnregistered logs the end of the unregistration and sets the state to Unconfigured.
func (a *Agent) markUnregistered(ctx context.Context) error {
	a.record(ctx, eventlog.CodeUnregistered, "Node unregistration complete for node "+a.nick()+".")
	// Take the time after logging, so that the event above counts as part of the old registration.
	m := registration{state: agent.Unconfigured, record: record{Unregistered: time.Now()}}
	err := a.saveRegistration(m)
	// The file still says Unconfiguring, which the next start also turns into Unconfigured.
	if err != nil {
		a.updateRegistry(func(r *registry) { r.now = m })
	}
	return err
}

// finishLeaving completes, at startup, an unregistration that the exit of the previous daemon interrupted.
func (a *Agent) finishLeaving() error {
	m := &a.registry.now
	if !a.isStandalone() && m.state == agent.Unconfigured && m.State != "" {
		a.log.Warn("the node was unregistered and stays out of its cluster until a client registers it again", "node",
			a.nick())
	}
	if !m.unfinished {
		return nil
	}
	if m.DeepClean {
		if err := a.deepClean(context.Background()); err != nil {
			return err
		}
	}
	return a.saveRegistration(registration{
		state:      agent.Unconfigured,
		unfinished: true,
		record:     record{Unregistered: time.Now()},
	})
}

// drain waits until the Master has moved the managed applications away, until that proves impossible, or until
// quiesce_timeout has passed.
func (a *Agent) drain(ctx context.Context) {
	limited, cancel := context.WithTimeout(ctx, a.options.QuiesceTimeout)
	defer cancel()
	views, end := a.cluster.Watch(1)
	defer end()
	if err := node.WaitLocalDrain(limited, views); err != nil && ctx.Err() == nil {
		a.log.Warn("the cluster has not moved all processes; the remaining ones are stopped", "error", err)
	}
}

// stopReplicas stops the replicas that the Master has not moved before the node left, because it starts them elsewhere.
func (a *Agent) stopReplicas(ctx context.Context) error {
	if a.isStandalone() {
		return nil
	}
	replicas := slices.DeleteFunc(a.sup.Processes(), func(p supervisor.Process) bool { return p.Spec.Replica == nil })
	return a.sup.StopList(ctx, temporaryStop(), replicas)
}

// managedGroups returns the local groups that the cluster manages.
func (a *Agent) managedGroups() []string {
	view := a.cluster.View()
	return slices.DeleteFunc(groupNames(a.sup.Groups()), func(name string) bool {
		app := view.Application(name)
		return app == nil || !app.Rules.Managed
	})
}

// isStopped reports whether all local processes of a group are stopped.
func (a *Agent) isStopped(group string) bool {
	g, _ := a.sup.Group(group)
	return !slices.ContainsFunc(g.Processes, func(p supervisor.Process) bool { return !p.Info.State.IsStopped() })
}

func groupNames(groups []supervisor.Group) (names []string) {
	for _, g := range groups {
		names = append(names, g.Name)
	}
	return names
}

// lockAndStopGroups calls stopGroups while holding processMu.
func (a *Agent) lockAndStopGroups(ctx context.Context, groups []string) error {
	unlock, err := a.processMu.lock(ctx)
	if err != nil {
		return err
	}
	defer unlock()
	return a.stopGroups(ctx, groups...)
}

// stopGroups stops the local processes of the groups and waits until they have stopped.
func (a *Agent) stopGroups(ctx context.Context, names ...string) error {
	var all []supervisor.Process
	for _, name := range names {
		// A group that was removed in the meantime has no processes.
		g, _ := a.sup.Group(name)
		all = append(all, g.Processes...)
	}
	return a.sup.StopList(ctx, temporaryStop(), all)
}

// deepClean deletes the settings that clients have made and the saved service definitions.
func (a *Agent) deepClean(ctx context.Context) error {
	return errors.Join(a.forgetSettings(ctx), a.forgetDefinitions())
}

// remove deletes a file from the state directory. A missing file is not an error.
func (a *Agent) remove(name string) error {
	if err := os.Remove(a.cfg.Folder.Path(name)); !errors.Is(err, os.ErrNotExist) {
		return err
	}
	return nil
}
