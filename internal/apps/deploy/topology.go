package deploy

import (
	"context"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/rules"
)

// topology answers the driver's questions about the cluster. Its implementations are clustered and standalone.
type topology interface {
	// view returns the current state of the cluster, or nil on a standalone daemon.
	view() *cluster.View
	// watchViews returns a channel that receives the changing views of the cluster until stop is called.
	watchViews() (views <-chan *cluster.View, stop func())
	// waitWhile blocks as long as isPending is true for the current view of the cluster, or until ctx is done.
	waitWhile(ctx context.Context, isPending func(*cluster.View) bool)
	// expectedPeers returns the nicknames of the other members of the cluster, whether or not they are up.
	expectedPeers() []string
	// knowsAllPeers reports whether the result of expectedPeers is complete.
	knowsAllPeers() bool
	// discoversPeers reports whether nodes that the configuration does not name can join the cluster.
	discoversPeers() bool
	// canHavePeers reports whether other nodes can exist, whether or not any is known now.
	canHavePeers() bool
	// canBePeer reports whether a nickname can refer to another node.
	canBePeer(nick string) bool
	// keepsSecrets reports whether only the members of the cluster can read what the nodes share as secrets.
	keepsSecrets() bool
	// rulesInForce returns the rules of the cluster, or nil on a standalone daemon.
	rulesInForce() *rules.Set
	// isManagedBy reports whether the given rules let the Master place the processes of an application.
	isManagedBy(set *rules.Set, application string) bool
	// planRules adds to found what the rules files of a set would change. The implementations are in plan.go.
	planRules(s *sets, set config.Set, cfg *config.Config, found *preflightResult) error
	// reloadRules reads all rules files again, and waits until the cluster core uses them.
	reloadRules(ctx context.Context) error
	// unloadProposedRules takes uncommitted rules out of force. It reads the rules files again only if the pointer to
	// the proposed rules has been removed from the disk.
	unloadProposedRules(isPointerRemoved bool)
	// setAffected passes the managed processes and the nodes that running roll-outs affect to the cluster core.
	setAffected(affected cluster.LocalRollouts)
}

func newTopology(deps Deps) topology {
	if deps.Cluster == nil {
		return standalone{}
	}
	return clustered{node: deps.Cluster, nick: deps.NodeName}
}

// clustered is the topology of a node in a cluster.
type clustered struct {
	node *clusternode.Cluster
	nick string
}

func (c clustered) view() *cluster.View { return c.node.View() }

func (c clustered) watchViews() (views <-chan *cluster.View, stop func()) {
	watch := c.node.Watch(clusternode.ViewQueue)
	return watch.C, func() { watch.Close() }
}

func (c clustered) waitWhile(ctx context.Context, isPending func(*cluster.View) bool) {
	views, stop := c.watchViews()
	defer stop()
	for isPending(c.view()) {
		select {
		case <-views:
		case <-ctx.Done():
			return
		}
	}
}

func (c clustered) expectedPeers() []string {
	var nicks []string
	v := c.view()
	for _, i := range v.Instances {
		if i != v.Self && i.Availability != cluster.Gone && i.DownReason.Kind != cluster.WasRevoked {
			nicks = append(nicks, i.Nick)
		}
	}
	return nicks
}

func (c clustered) knowsAllPeers() bool { return c.view().MembersKnown }

func (c clustered) discoversPeers() bool { return c.node.Options.Discovery }

func (clustered) canHavePeers() bool { return true }

func (c clustered) canBePeer(nick string) bool { return nick != "" && nick != c.nick }

func (c clustered) keepsSecrets() bool { return !c.node.WithholdsSecrets() }

func (c clustered) rulesInForce() *rules.Set { return c.node.Rules.Set() }

func (c clustered) isManagedBy(set *rules.Set, application string) bool {
	return set.Application(application, c.node.Options.Starting).Managed
}

func (c clustered) reloadRules(ctx context.Context) error {
	if err := c.node.Rules.Reload(); err != nil {
		return err
	}
	return c.node.Flush(ctx)
}

func (c clustered) unloadProposedRules(isPointerRemoved bool) {
	if !c.node.Rules.HasProposed() {
		return
	}
	// An error in the node's own rules files makes the reload fail. The withdrawn rules must be dropped even then.
	if !isPointerRemoved || c.node.Rules.Reload() != nil {
		c.node.Rules.DropProposed()
	}
}

func (c clustered) setAffected(affected cluster.LocalRollouts) { c.node.SetRollouts(affected) }

// standalone is the topology of a daemon without a cluster. It has no peers, no rules and no managed applications.
type standalone struct{}

func (standalone) view() *cluster.View                                 { return nil }
func (standalone) watchViews() (<-chan *cluster.View, func())          { return nil, func() {} }
func (standalone) waitWhile(context.Context, func(*cluster.View) bool) {}
func (standalone) knowsAllPeers() bool                                 { return true }
func (standalone) expectedPeers() []string                             { return nil }
func (standalone) discoversPeers() bool                                { return false }
func (standalone) canHavePeers() bool                                  { return false }
func (standalone) canBePeer(string) bool                               { return false }
func (standalone) keepsSecrets() bool                                  { return true }
func (standalone) rulesInForce() *rules.Set                            { return nil }
func (standalone) isManagedBy(*rules.Set, string) bool                 { return false }
func (standalone) reloadRules(context.Context) error                   { return nil }
func (standalone) unloadProposedRules(bool)                            {}
func (standalone) setAffected(cluster.LocalRollouts)                   {}
