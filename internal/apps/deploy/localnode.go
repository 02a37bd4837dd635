package deploy

import (
	"context"
	"sync"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/actionlog"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/state/history/crash"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// localNode gives access to the configuration, the processes, the state folder and the records of this node. It knows
// neither the other nodes nor the roll-outs.
type localNode struct {
	*base.Env
	NodeName   string
	State      *state.Folder
	History    *history.Log
	Gate       *auth.Gate
	Loader     *configfiles.Loader
	Supervisor *supervisor.Supervisor

	// ctx is canceled when the daemon stops.
	ctx context.Context
	// switching is held from the change of a pointer file until the configuration has been read again. A user's
	// reread holds the read lock.
	switching sync.RWMutex
	// linkTrials maps a rollout.Subject to its *linkTrial.
	linkTrials sync.Map
}

func newLocalNode(ctx context.Context, deps *Deps) *localNode {
	return &localNode{
		Env:        deps.Env,
		NodeName:   deps.NodeName,
		State:      deps.State,
		History:    deps.History,
		Gate:       deps.Gate,
		Loader:     deps.Loader,
		Supervisor: deps.Supervisor,
		ctx:        ctx,
	}
}

// configuration reads the configuration files again. If that fails, it returns the last loaded configuration.
func (l *localNode) configuration() *config.Config {
	if cfg, err := l.Loader.RereadPartly(); err == nil {
		return cfg
	}
	return l.Supervisor.Loaded()
}

// recordFailure puts an error into the log and the history. It ignores nil, and the errors of a cancelled task.
func (l *localNode) recordFailure(ctx context.Context, text string, err error) {
	if err != nil && ctx.Err() == nil {
		l.recordResult(ctx, "", text, err)
	}
}

// recordResult writes the result of a task to the log and the history. It writes text if err is nil, and
// otherwise failure followed by the error.
func (l *localNode) recordResult(ctx context.Context, text, failure string, err error) {
	if l.ctx.Err() != nil {
		return
	}
	if err != nil {
		text = failure + ": " + crash.Summarize(progress.FailureOf(err))
		l.Log.Error(text)
	} else {
		l.Log.Info(text)
	}
	l.History.Add(actionlog.CausedBy(caller.From(ctx), history.Record{Kind: history.Config, Text: text}))
}
