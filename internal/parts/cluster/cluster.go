package cluster

import (
	"context"
	"encoding/json"
	"errors"
	"log/slog"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rules"
)

// sharedState holds the state that the parts of this package share.
type sharedState struct {
	base      *base.Base
	local     *localNode
	decisions *decisions
	broadcast broadcast
	// saved is the node's state in an upgrade: either received from the old binary, or frozen for the new one.
	saved *node.Saved
}

// Parts returns the four cluster parts, in the order in which they must be opened.
func Parts() (plan, certificates, node, membership base.Part) {
	c := &sharedState{}
	return &configPart{sharedState: c}, &identityPart{}, &clusterNode{sharedState: c}, &membershipPart{sharedState: c}
}

// configPart is the part that reads the cluster options and the rules files. The node itself is created by a
// later part, because it needs the open port and the process manager.
type configPart struct {
	base.Idle
	*sharedState
	frozen *SavedCluster // state from the previous binary; nil unless the daemon was upgraded
}

// SavedCluster is the cluster state that a node hands over to the new binary in an upgrade.
type SavedCluster struct {
	Node  node.Saved        `json:"node"`
	Rules map[string][]byte `json:"rules,omitempty"` // contents of the rules files, by path
	// Paths lists the rules files in order. It is missing in the state of earlier releases.
	Paths []string `json:"paths,omitzero"`
}

// readRules returns the contents of a rules file as the previous binary read it.
func (c *SavedCluster) readRules(path string) ([]byte, error) {
	if text, read := c.Rules[path]; read {
		return text, nil
	}
	return nil, errors.New("the file could not be read before the upgrade")
}

// Open implements base.Part.
func (p *configPart) Open(b *base.Base) (err error) {
	p.base = b
	b.OnRestart(checkCluster)
	for _, m := range b.Members {
		b.Joining, err = m.Joining(b)
		if err != nil {
			return err
		}
	}
	if b.Config.Supvisors == nil {
		return nil
	}
	c := &base.Cluster{Secret: base.ClusterSecret(b.Config), Secure: b.Config.Inet[0].CertFile != ""}
	c.Log, err = openClusterLog(b.Config, b.Log)
	if err != nil {
		return err
	}
	// The field is set early, so that Close closes the log even if the rest of Open fails.
	b.Cluster = c
	c.Rules = &base.RulesFiles{
		Cfg:   b.Config,
		Log:   c.Log.Logger,
		Note:  b.Noting,
		Apply: func(set *rules.Set) { c.SetRules(set) },
	}
	var before base.Reader
	var paths []string
	if p.frozen != nil {
		p.saved = &p.frozen.Node
		before = p.frozen.readRules
		paths = p.frozen.Paths
	}
	if err = c.Rules.Begin(paths, before); err != nil {
		return err
	}
	c.Options, err = base.ClusterOptions(b.Sockets.With(context.Background()), b.Config, c.Rules.Set(), c.Log.Logger)
	if err != nil {
		return err
	}
	p.local = &localNode{base: b}
	b.OnChange(p.local.forwardEvent)
	b.OnWait(p.local.forwardWait)
	b.Elsewhere = p.local
	return nil
}

// FrozenAs implements base.Freezer.
func (p *configPart) FrozenAs() string { return "cluster" }

// Freeze implements base.Freezer.
func (p *configPart) Freeze(context.Context) (json.RawMessage, error) {
	c := p.base.Cluster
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
func (p *configPart) Thaw(frozen json.RawMessage) error { return json.Unmarshal(frozen, &p.frozen) }

// Close implements base.Part.
func (p *configPart) Close() error {
	if c := p.base.Cluster; c != nil && c.Log != p.base.Log {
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
	_, err := base.ClusterOptions(ctx, next, nil, slog.New(slog.DiscardHandler))
	if err == nil && c.Log.Own {
		err = base.CheckLog(c.Log.File)
	}
	return err
}

// openClusterLog opens the log file of [rpcinterface:supvisors]. For logfile=AUTO it returns the daemon's log.
func openClusterLog(cfg *config.Config, daemonLog *supervisor.ActivityLog) (*supervisor.ActivityLog, error) {
	o := cfg.Supvisors.Log
	if !o.Own {
		return daemonLog, nil
	}
	return supervisor.OpenActivityLog(config.Supervisord{
		Logfile:     o.File,
		LogMaxBytes: o.MaxBytes,
		LogBackups:  o.Backups,
		LogLevel:    o.Level,
	}, nil)
}
