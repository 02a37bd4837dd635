// Package cluster makes the daemon a node of its cluster.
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

// clustered is what the parts of the cluster share.
type clustered struct {
	base      *base.Base
	local     *localNode
	decisions *decisions
	broadcast broadcast
	saved     *node.Saved // what the node goes on with, or what it leaves to the next image
}

// Parts returns the parts of the cluster, in their order.
func Parts() (plan, certificates, node, membership base.Part) {
	c := &clustered{}
	return &clusterPlan{clustered: c}, &identity{}, &clusterNode{clustered: c}, &membershipPart{clustered: c}
}

// clusterPlan is the part that reads what the configuration and the rules files say of the cluster. The node itself comes later: it needs the port and the
// process manager.
type clusterPlan struct {
	base.Idle
	*clustered
	frozen *SavedCluster // by the image before; nil for a daemon that begins
}

// SavedCluster is the part that a node takes in its cluster.
type SavedCluster struct {
	Node  node.Saved        `json:"node"`
	Rules map[string][]byte `json:"rules,omitempty"` // the files as they were read
	Paths []string          `json:"paths,omitzero"`  // of the rules files, in order; missing in the state of earlier releases
}

// readRules returns a file as the image before has read it.
func (c *SavedCluster) readRules(path string) ([]byte, error) {
	if text, read := c.Rules[path]; read {
		return text, nil
	}
	return nil, errors.New("the file could not be read before the upgrade")
}

// Open implements Part.
func (p *clusterPlan) Open(b *base.Base) (err error) {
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
	b.Cluster = c // Close closes the log, also if the rest fails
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
	b.OnChange(p.local.heard)
	b.OnWait(p.local.waits)
	b.Elsewhere = p.local
	return nil
}

// FrozenAs implements Freezer.
func (p *clusterPlan) FrozenAs() string { return "cluster" }

// Freeze implements Freezer.
func (p *clusterPlan) Freeze(context.Context) (json.RawMessage, error) {
	c := p.base.Cluster
	if c == nil {
		return nil, nil
	}
	frozen, err := json.Marshal(SavedCluster{
		Node:  *p.saved,
		Rules: c.Rules.Texts,
		Paths: append([]string{}, c.Rules.Paths()...),
	}) // which nobody reads again any more
	return frozen, errors.Join(err, p.Close())
}

// Thaw implements Freezer.
func (p *clusterPlan) Thaw(frozen json.RawMessage) error { return json.Unmarshal(frozen, &p.frozen) }

// Close implements Part.
func (p *clusterPlan) Close() error {
	if c := p.base.Cluster; c != nil && c.Log != p.base.Log {
		return c.Log.Close()
	}
	return nil
}

// checkCluster looks at the options of the cluster in the next configuration, and whether it could be logged.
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

// openClusterLog opens the log of [rpcinterface:supvisors]; AUTO is the log of the daemon.
func openClusterLog(cfg *config.Config, own *supervisor.ActivityLog) (*supervisor.ActivityLog, error) {
	o := cfg.Supvisors.Log
	if !o.Own {
		return own, nil
	}
	return supervisor.OpenActivityLog(config.Supervisord{
		Logfile:     o.File,
		LogMaxBytes: o.MaxBytes,
		LogBackups:  o.Backups,
		LogLevel:    o.Level,
	}, nil)
}
