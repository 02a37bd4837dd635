package balena

import (
	"context"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/frontend/edge/host"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/rest/device"
)

// topology answers a Device's questions about the cluster. Its implementations are clustered and standalone.
type topology interface {
	// identifier returns the node's identifier in the cluster, or the daemon's identifier on a standalone node.
	identifier() string
	// members returns the identifiers of all nodes, this one first.
	members() []string
	// resolveNodeName returns the identifier of the node with the given identifier or nickname.
	resolveNodeName(name string) (string, error)
	// canHavePeers reports whether other nodes can exist, whether or not any is known now.
	canHavePeers() bool
	// peers returns the addresses of the other RUNNING nodes, by identifier.
	peers() map[string]string
	// upToDatePeers returns the identifiers of the peers that have replicated the whole state of this node.
	upToDatePeers() []string
	// isResponding reports whether the daemon of a peer answers a request before ctx ends.
	isResponding(ctx context.Context, identifier string) bool
	// clusterApplications returns the applications that the cluster knows.
	clusterApplications() []*cluster.ApplicationView
	// otherNodeRunning returns the identifier of another node on which a managed process is up, or "".
	otherNodeRunning(ns process.Namespec) string
	// clusterState returns the name of the cluster's state as this node sees it, or "" on a standalone node.
	clusterState() string
	// checkKeepsIdentifier returns an error if a new host name would alter the node's identifier in the cluster.
	checkKeepsIdentifier(system host.System, hostname string) error
}

func newTopology(cfg Config) topology {
	if cfg.Cluster == nil {
		return standalone{sup: cfg.Supervisor}
	}
	return clustered{node: cfg.Cluster}
}

// clustered is the topology of a node in a cluster.
type clustered struct {
	node Cluster
}

func (c clustered) identifier() string { return c.node.View().Self.Identifier }

func (c clustered) members() []string {
	all := []string{c.identifier()}
	for _, i := range c.node.View().Instances {
		if i.Identifier != all[0] {
			all = append(all, i.Identifier)
		}
	}
	return all
}

func (c clustered) resolveNodeName(name string) (string, error) {
	switch found := c.node.View().Resolve(name); len(found) {
	case 0:
		return "", unknownNodeError(name)
	case 1:
		return found[0].Identifier, nil
	}
	return "", &device.BadRequest{Text: name + " matches several nodes"}
}

func (clustered) canHavePeers() bool { return true }

// peers prefers the gossip address of a node, because the host name in an identifier may resolve only on that node.
func (c clustered) peers() map[string]string {
	peers := map[string]string{}
	view := c.node.View()
	for _, i := range view.Instances {
		if i.State == cluster.InstanceRunning && i.Identifier != view.Self.Identifier {
			peers[i.Identifier] = i.Identifier
		}
	}
	for _, m := range c.node.Health().Members {
		if _, ok := peers[m.Name]; ok && m.Addr != "" {
			peers[m.Name] = m.Addr
		}
	}
	return peers
}

func (c clustered) upToDatePeers() []string {
	var identifiers []string
	for _, r := range c.node.Health().Readers {
		if r.Behind == 0 {
			identifiers = append(identifiers, r.Name)
		}
	}
	return identifiers
}

func (c clustered) isResponding(ctx context.Context, identifier string) bool {
	return c.node.CheckPeer(ctx, identifier) == nil
}

func (c clustered) clusterApplications() []*cluster.ApplicationView {
	return c.node.View().Applications
}

func (c clustered) otherNodeRunning(ns process.Namespec) string {
	return c.node.View().OtherNodeRunning(ns)
}

func (c clustered) clusterState() string { return c.node.View().Self.Modes.State.String() }

func (c clustered) checkKeepsIdentifier(system host.System, hostname string) error {
	current, err := system.Hostname()
	self := c.node.View().Self
	if err == nil && current != hostname && strings.EqualFold(shortHostname(self.Host), shortHostname(current)) {
		return &device.BadRequest{Text: fmt.Sprintf(
			"the identifier %s of this node is derived from the host name: use force to change the host name anyway",
			self.Identifier)}
	}
	return nil
}

// standalone is the topology of a daemon without a cluster. The daemon is the only node of its fleet.
type standalone struct {
	sup *supervisor.Supervisor
}

func (s standalone) identifier() string { return s.sup.Identifier() }

func (s standalone) members() []string { return []string{s.identifier()} }

func (s standalone) resolveNodeName(name string) (string, error) {
	if name != s.identifier() {
		return "", unknownNodeError(name)
	}
	return name, nil
}

func (standalone) canHavePeers() bool                              { return false }
func (standalone) peers() map[string]string                        { return map[string]string{} }
func (standalone) upToDatePeers() []string                         { return nil }
func (standalone) isResponding(context.Context, string) bool       { return false }
func (standalone) clusterApplications() []*cluster.ApplicationView { return nil }
func (standalone) otherNodeRunning(process.Namespec) string        { return "" }
func (standalone) clusterState() string                            { return "" }
func (standalone) checkKeepsIdentifier(host.System, string) error  { return nil }

func unknownNodeError(name string) error {
	return &device.NotFound{Text: "no node " + name + " in the fleet"}
}
