package clusternode

import (
	"context"
	"encoding/json"
	"maps"
	"net"
	"net/http"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
)

// Cluster is the local node of the cluster, together with its options, rules and log.
//
// Only the parts in internal/daemon/parts/clustering set its fields, while they open. Node, Statistics, Collector and Peers are
// set after the process manager has opened, so earlier parts must not use them in Open.
type Cluster struct {
	*node.Node
	Options    cluster.Config
	Log        *activitylog.Log
	Statistics *stats.Collector
	// Collector reports the status of the goroutine that collects Statistics.
	Collector *heartbeat.Worker
	Rules     *configfiles.RulesFiles
	// Secret is the cluster secret from the configuration.
	Secret string
	// Peers holds the host:port addresses of the nodes that the configuration names.
	Peers []string
	// Secure is true if the nodes use TLS. Either all nodes of a cluster do, or none.
	Secure bool
}

// Joining overrides how the node joins its cluster. With the zero value, the node joins as its configuration says.
type Joining struct {
	// Availability is Serving, Reserved or Withdrawn.
	Availability cluster.Availability
	// Since is the time of the last change to the node's registration, from which Availability comes. It may be zero.
	Since time.Time
	// Secret replaces the cluster secret from the configuration, unless it is empty.
	Secret string
	// Peers holds host:port addresses to contact at startup, in addition to the configured peers.
	Peers []string
	// Stereotypes are added to the node's configured stereotypes.
	Stereotypes []string
}

// NodeName returns the name of the local node: its nick in the cluster, or the Supervisor identifier if c is nil.
func NodeName(cfg *config.Config, c *Cluster) string {
	if c == nil {
		return cfg.Supervisord.Identifier
	}
	return c.Nick()
}

// URL returns the address of a node's XML-RPC endpoint.
func (c *Cluster) URL(id cluster.Identity) string {
	scheme := "http"
	if c.Secure {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(id.Host, strconv.Itoa(id.Port)) + "/RPC2"
}

// MasterURL returns the XML-RPC address of the Master, or "" if there is no Master.
func (c *Cluster) MasterURL() string {
	if m := c.View().Master(); m != nil {
		return c.URL(m.Identity)
	}
	return ""
}

// Secret returns the secret that the nodes of a cluster share: cluster_secret, or else the login of the first HTTP
// port.
func Secret(cfg *config.Config) string {
	if cfg.Supvisors.ClusterSecret != "" {
		return cfg.Supvisors.ClusterSecret.Reveal()
	}
	inet := cfg.Inet[0]
	if inet.Username == "" && inet.Password == "" {
		return ""
	}
	return inet.Username + ":" + inet.Password.Reveal()
}

// Nick returns the name of this node in its cluster.
func (c *Cluster) Nick() string { return configfiles.LocalNick(c.Options) }

// AlarmPath is the URL path at which a node accepts a history record of the Master for its notification receivers.
const AlarmPath = "/cluster/alarms"

// PostJSON sends a value to another node as JSON. It returns an *rpc.StatusError if the response status is not 204.
func (c *Cluster) PostJSON(ctx context.Context, identifier, path string, value any) error {
	body, err := json.Marshal(value)
	if err != nil {
		return err
	}
	resp, err := c.Request(ctx, http.MethodPost, identifier, path, body)
	if err != nil {
		return err
	}
	resp.Body.Close()
	if resp.StatusCode != http.StatusNoContent {
		return &rpc.StatusError{Code: resp.StatusCode, Status: resp.Status}
	}
	return nil
}

// ActivePeers returns a map from node identifiers that is true for the other nodes in the state RUNNING, CHECKED or
// CHECKING.
func (c *Cluster) ActivePeers() map[string]bool {
	all := map[string]bool{}
	v := c.View()
	for _, i := range v.Instances {
		isActive := i.State == cluster.InstanceRunning || i.State == cluster.InstanceChecked ||
			i.State == cluster.InstanceChecking
		all[i.Identifier] = i != v.Self && isActive
	}
	return all
}

// WatchPeers calls onPeer whenever another RUNNING node has changed or sent a tick, until ctx is done. isNew is true if
// the node was not RUNNING before.
func (c *Cluster) WatchPeers(ctx context.Context, onPeer func(i *cluster.InstanceView, isNew bool)) {
	watch := c.Watch(ViewQueue)
	defer watch.Close()
	known := map[string]bool{}
	var before []*cluster.InstanceView
	for {
		select {
		case <-ctx.Done():
			return
		case v := <-watch.C:
			for at, i := range v.Instances {
				if at < len(before) && before[at] == i {
					continue
				}
				isRunningPeer := i != v.Self && i.State == cluster.InstanceRunning
				if isRunningPeer {
					onPeer(i, !known[i.Identifier])
				}
				known[i.Identifier] = isRunningPeer
			}
			if len(known) > len(v.Instances) { // A forgotten node is new again when it returns.
				maps.DeleteFunc(known, func(identifier string, _ bool) bool { return v.Instance(identifier) == nil })
			}
			before = v.Instances
		}
	}
}

// ViewQueue is the number of cluster views that may be queued for one watcher.
const ViewQueue = 1024
