package node

import (
	"context"
	"errors"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// responseGrace limits how long an upgrade waits for the response to a finished restart to be sent. The context of an
// HTTP request ends with the response, but other callers may never cancel their contexts.
const responseGrace = 2 * time.Second

// PauseForUpgrade waits for the restarts that clients have requested through this node, if they include a wait_exit
// program. The restart itself would survive the upgrade. But the client would lose its response and repeat the request,
// which would kill a running migration. It also waits for the restarts of manual tasks; see
// [cluster.Core.FindRestartingTask].
func (n *Node) PauseForUpgrade(ctx context.Context) (resume func(), err error) {
	resume, err = n.upgrades.Pause(ctx)
	if err != nil {
		return nil, err
	}
	if err := n.awaitTaskRestarts(ctx); err != nil {
		resume()
		return nil, err
	}
	return resume, nil
}

func (n *Node) awaitTaskRestarts(ctx context.Context) error {
	watch := n.Watch(1)
	defer watch.Close()
	for {
		var task string
		err := n.runOnDriver(ctx, func(context.Context) { task = n.core.FindRestartingTask() })
		if err != nil || task == "" {
			return err
		}
		select {
		case <-watch.C:
		case <-ctx.Done():
			return errors.New(task + " is being restarted")
		}
	}
}

// delayUpgrades makes PauseForUpgrade wait if r is such a restart. The caller must call end when it has the reply.
func (n *Node) delayUpgrades(ctx context.Context, r cluster.Request) (end func()) {
	name, isRestart := restartedApplication(r)
	if !isRestart || !hasWaitExit(n.View().Application(name)) {
		return func() {}
	}
	release := n.upgrades.Hold(name + " is being restarted")
	return func() {
		responding, cancel := context.WithTimeout(ctx, responseGrace)
		context.AfterFunc(responding, func() {
			cancel()
			release()
		})
	}
}

func restartedApplication(r cluster.Request) (name string, isRestart bool) {
	switch r := r.(type) {
	case cluster.RestartApplication:
		return r.Name, true
	case cluster.RestartProcesses:
		return process.ParseNamespec(r.Namespec).Group, true
	case cluster.RunSequence:
		return r.Application, r.Mode == cluster.SequenceRestart
	}
	return "", false
}

func hasWaitExit(app *cluster.ApplicationView) bool {
	return app != nil && slices.ContainsFunc(app.Processes, func(p *cluster.ProcessView) bool { return p.Rules.WaitExit })
}
