package clusternode

import (
	"context"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
)

// Topology has the operations on the cluster that also have a meaning for a standalone daemon, so that their callers
// need not distinguish the two cases.
type Topology interface {
	// View returns the current state of the cluster, or nil on a standalone daemon.
	View() *cluster.View
	// WatchViews returns a channel that receives the current view and each later one until stop is called. It buffers
	// up to size views. On a standalone daemon, the channel never receives.
	WatchViews(size int) (views <-chan *cluster.View, stop func())
	// WatchPeers is [Cluster.WatchPeers]. On a standalone daemon, it returns at once.
	WatchPeers(ctx context.Context, onPeer func(i *cluster.InstanceView, isNew bool))
	// RunningPeers returns the identifiers of the other nodes in the state RUNNING.
	RunningPeers() []string
	// LacksSecret reports whether the node is in a cluster that has no secret.
	LacksSecret() bool
	// RulesSum returns the checksum of the rules, or "" on a standalone daemon.
	RulesSum() string
	// ReopenLog reopens the log of the cluster, unless the cluster writes to daemonLog.
	ReopenLog(daemonLog *activitylog.Log) error
	// AnnounceShutdown informs the other nodes that this node is about to stop or restart.
	AnnounceShutdown(restart bool, by caller.Caller)
}

// NewTopology returns the topology of the node c, or that of a standalone daemon if c is nil.
func NewTopology(c *Cluster) Topology {
	if c == nil {
		return standalone{}
	}
	return clustered{Cluster: c}
}

// clustered is the topology of a node in a cluster.
type clustered struct {
	*Cluster
}

func (c clustered) WatchViews(size int) (views <-chan *cluster.View, stop func()) {
	watch := c.Watch(size)
	return watch.C, watch.Close
}

func (c clustered) RunningPeers() []string {
	var identifiers []string
	view := c.View()
	for _, i := range view.Instances {
		if i != view.Self && i.State == cluster.InstanceRunning {
			identifiers = append(identifiers, i.Identifier)
		}
	}
	return identifiers
}

func (c clustered) LacksSecret() bool { return !c.HasSecret() }

func (c clustered) RulesSum() string { return c.Rules.Sum() }

func (c clustered) ReopenLog(daemonLog *activitylog.Log) error {
	if c.Log == daemonLog {
		return nil
	}
	return c.Log.Reopen()
}

// standalone is the topology of a daemon without a cluster. It has no peers, no rules and no log of its own.
type standalone struct{}

func (standalone) View() *cluster.View                                           { return nil }
func (standalone) WatchViews(int) (<-chan *cluster.View, func())                 { return nil, func() {} }
func (standalone) WatchPeers(context.Context, func(*cluster.InstanceView, bool)) {}
func (standalone) RunningPeers() []string                                        { return nil }
func (standalone) LacksSecret() bool                                             { return false }
func (standalone) RulesSum() string                                              { return "" }
func (standalone) ReopenLog(*activitylog.Log) error                              { return nil }
func (standalone) AnnounceShutdown(bool, caller.Caller)                          {}
