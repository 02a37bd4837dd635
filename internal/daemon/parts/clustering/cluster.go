package clustering

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"

	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/rules"
)

// sharedState holds the state that the parts of this package share.
type sharedState struct {
	deps      *resources
	local     *localNode
	decisions *decisions
	broadcast broadcast
	// saved is the node's state in an upgrade: either received from the old binary, or frozen for the new one.
	saved *node.Saved
}

// PlanPart is the part that reads the cluster options and the rules files. The node itself is created by a
// later part, because it needs the open port and the process manager.
type PlanPart struct {
	base.Idle
	*sharedState
	frozen *SavedCluster // state from the previous binary; nil unless the daemon was upgraded
}

// SavedCluster is the cluster state that a node hands over to the new binary in an upgrade.
type SavedCluster struct {
	Node  node.Saved        `json:"node"`
	Rules map[string][]byte `json:"rules,omitempty"` // contents of the rules files, by path
	// Paths lists the rules files in order.
	Paths []string `json:"paths,omitzero"`
}

// readRules returns the contents of a rules file as the previous binary read it.
func (c *SavedCluster) readRules(path string) ([]byte, error) {
	if text, read := c.Rules[path]; read {
		return text, nil
	}
	return nil, errors.New("the file could not be read before the upgrade: check it, " +
		"then run supervisorctl reread_rules")
}

// Open implements base.Part.
func (p *PlanPart) Open() (err error) {
	deps := p.deps
	deps.OnRestart(checkCluster)
	p.local = &localNode{deps: deps}
	deps.OnChange(p.local.forwardEvent)
	deps.OnWait(p.local.forwardWait)
	deps.discardUnusedRecords()
	if deps.Config.Supvisors == nil {
		deps.State.Discard(configfiles.LastValidRulesFile)
		return nil
	}
	c := &clusternode.Cluster{Secret: clusternode.Secret(deps.Config), Secure: deps.Config.Inet[0].CertFile != ""}
	c.Log, err = openClusterLog(deps.Config, deps.Log)
	if err != nil {
		return err
	}
	// The field is set early, so that Close closes the log even if the rest of Open fails.
	deps.Cluster = c
	c.Rules = &configfiles.RulesFiles{
		Config: deps.Config,
		Log:    c.Log.Logger,
		State:  deps.State,
		Hooks:  deps.Hooks,
		Apply:  func(set *rules.Set) { c.SetRules(set) },
	}
	var before configfiles.ReadFunc
	var paths []string
	if p.frozen != nil {
		p.saved = &p.frozen.Node
		before = p.frozen.readRules
		paths = p.frozen.Paths
	}
	if err = c.Rules.Open(paths, before); err != nil {
		return err
	}
	c.Options, err = configfiles.ClusterOptions(deps.Sockets.With(context.Background()), deps.Config, c.Rules.Set(),
		c.Log.Logger)
	if err != nil {
		return err
	}
	c.Rules.Loader = configfiles.NewLoader(deps.Env, deps.Hooks, configfiles.LocalNick(c.Options))
	return nil
}

// FrozenAs implements base.Freezer.
func (p *PlanPart) FrozenAs() string { return "cluster" }

// PauseForUpgrade implements base.Pauser.
func (p *PlanPart) PauseForUpgrade(ctx context.Context) (resume func(), err error) {
	if p.deps.Cluster == nil {
		return func() {}, nil
	}
	return p.deps.Cluster.Node.PauseForUpgrade(ctx)
}

// Freeze implements base.Freezer.
func (p *PlanPart) Freeze(context.Context) (json.RawMessage, error) {
	c := p.deps.Cluster
	if c == nil {
		return nil, nil
	}
	// The rules can be read safely here, because nothing reloads them during the handover.
	frozen, err := json.Marshal(SavedCluster{
		Node:  *p.saved,
		Rules: c.Rules.Texts,
		Paths: append([]string{}, c.Rules.Paths()...),
	})
	return frozen, errors.Join(err, p.Close())
}

// Thaw implements base.Freezer.
func (p *PlanPart) Thaw(frozen json.RawMessage) error { return json.Unmarshal(frozen, &p.frozen) }

// Close implements base.Part.
func (p *PlanPart) Close() error {
	if c := p.deps.Cluster; c != nil && c.Log != p.deps.Log {
		return c.Log.Close()
	}
	return nil
}

// checkCluster validates the cluster options of the next configuration, and checks that its log file is
// writable.
func checkCluster(ctx context.Context, next *config.Config) error {
	c := next.Supvisors
	if c == nil {
		return nil
	}
	_, err := configfiles.ClusterOptions(ctx, next, nil, slog.New(slog.DiscardHandler))
	if err == nil && c.Log.Own {
		err = configfiles.CheckLog(c.Log.File)
	}
	return err
}

// openClusterLog opens the log file of [rpcinterface:supvisors]. For logfile=AUTO it returns the daemon's log.
func openClusterLog(cfg *config.Config, daemonLog *activitylog.Log) (*activitylog.Log, error) {
	o := cfg.Supvisors.Log
	if !o.Own {
		return daemonLog, nil
	}
	return activitylog.Open(config.Supervisord{
		Logfile:     o.File,
		LogMaxBytes: o.MaxBytes,
		LogBackups:  o.Backups,
		LogLevel:    o.Level,
	}, nil)
}
