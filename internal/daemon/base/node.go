package base

import (
	"context"
	"encoding/json"
	"net"
	"net/http"
	"strconv"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/stats"
	"github.com/supvisors/supvisors/rpc"
)

// Cluster is the cluster side of a daemon.
type Cluster struct {
	*node.Node
	Options    cluster.Config
	Log        *supervisor.ActivityLog
	Statistics *stats.Collector
	Collector  *heartbeat.Worker // does the Statistics
	Rules      *RulesFiles
	Secret     string   // the secret in the configuration
	Peers      []string // host:port of those that the configuration names
	Secure     bool
}

// URL is where a node is asked for by XML-RPC: all nodes speak TLS, or none.
func (c *Cluster) URL(id cluster.Identity) string {
	scheme := "http"
	if c.Secure {
		scheme = "https"
	}
	return scheme + "://" + net.JoinHostPort(id.Host, strconv.Itoa(id.Port)) + "/RPC2"
}

// MasterURL returns the URL of the Master, "" without one.
func (c *Cluster) MasterURL() string {
	if m := c.View().Master(); m != nil {
		return c.URL(m.Identity)
	}
	return ""
}

// ClusterSecret is what the nodes of a cluster share: cluster_secret, or else the login of their port.
func ClusterSecret(cfg *config.Config) string {
	if cfg.Supvisors.ClusterSecret != "" {
		return cfg.Supvisors.ClusterSecret.Reveal()
	}
	inet := cfg.Inet[0]
	if inet.Username == "" && inet.Password == "" {
		return ""
	}
	return inet.Username + ":" + inet.Password.Reveal()
}

// Nick is the name of this node in its cluster.
func (c *Cluster) Nick() string {
	for _, i := range c.Options.Instances {
		if i.Identifier == c.Options.Self {
			return i.Nick
		}
	}
	return c.Options.Self
}

// Tell sends a value to another node, in JSON. A node that does not take it is an *rpc.StatusError.
func (c *Cluster) Tell(ctx context.Context, identifier, path string, value any) error {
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

// Others returns the identifiers of the other nodes that take part.
func (c *Cluster) Others() map[string]bool {
	all := map[string]bool{}
	v := c.View()
	for _, i := range v.Instances {
		all[i.Identifier] = i != v.Self && (i.State == cluster.InstanceRunning || i.State == cluster.InstanceChecked || i.State == cluster.InstanceChecking)
	}
	return all
}

// MeetNodes calls met for each other node that takes part, whenever it has changed or ticked, until ctx ends. fresh tells that it did not before.
func (c *Cluster) MeetNodes(ctx context.Context, met func(i *cluster.InstanceView, fresh bool)) {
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
				here := i != v.Self && i.State == cluster.InstanceRunning
				if here {
					met(i, !known[i.Identifier])
				}
				known[i.Identifier] = here
			}
			before = v.Instances
		}
	}
}

// ViewQueue is how many Views may wait for a reader that follows the cluster.
const ViewQueue = 1024
