package base

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/rules"
)

// lockLimit is how long the cluster's own jobs wait for an application to give its update lock back.
const lockLimit = 10 * time.Minute

// ClusterOptions turns [rpcinterface:supvisors] into the options of the core. The error names what keeps the node from taking part.
func ClusterOptions(ctx context.Context, cfg *config.Config, set *rules.Set, logger *slog.Logger) (cluster.Config, error) {
	s := cfg.Supvisors
	o := cluster.Config{
		Core: s.CoreIdentifiers, SyncTimeout: s.SynchroTimeout, AutoFence: s.AutoFence,
		Failure: s.FailureStrategy, Starting: s.Starting, Conciliation: s.Conciliation,
		LockLimit: lockLimit, Discovery: s.MulticastGroup != "" || len(s.Join) > 0 || s.Identity, Strict: s.StrictConsistency, WaitExitLimit: s.WaitExitLimit,
		Rules: set,
	}
	for _, option := range s.SynchroOptions {
		o.Sync[option] = true
	}
	address, port := cfg.Inet[0].Host, cfg.Inet[0].Port // a configuration without one is not loaded
	for _, i := range s.Instances {
		o.Instances = append(o.Instances, cluster.Identity{Identifier: i.Identifier(), Nick: i.Nick, Host: i.Host, Port: i.Port})
	}
	if len(o.Instances) == 0 {
		self, err := alone(cfg.Supervisord.Identifier, port)
		if err != nil {
			return cluster.Config{}, err
		}
		o.Instances = append(o.Instances, self)
	}
	self, err := node.FindSelf(ctx, o.Instances, address, port)
	if err != nil {
		return cluster.Config{}, err
	}
	o.Self = self.Identifier
	if name := cfg.Supervisord.Identifier; name != defaultIdentifier && name != self.Nick {
		text := fmt.Sprintf("mismatch between Supervisor identifier %q and local Supvisors identified in supvisors_list %q", name, self.Nick)
		logger.Warn(cfg.SupvisorsProblem("supvisors_list", text).String())
	}
	network := node.LocalNetwork(ctx)
	for i := range o.Instances {
		if id := &o.Instances[i]; id.Identifier == o.Self {
			id.Stereotypes, id.Network, id.Machine = s.Stereotypes, network, network.MachineID
			id.ServiceAddress = s.ServiceAddress
		}
	}
	return o, nil
}

// defaultIdentifier is the name of a Supervisor that was given none.
const defaultIdentifier = "supervisor"

// alone is a node without a supvisors_list.
func alone(nick string, port int) (cluster.Identity, error) {
	host, err := os.Hostname()
	if err != nil {
		return cluster.Identity{}, fmt.Errorf("name of this host: %w", err)
	}
	id := net.JoinHostPort(host, strconv.Itoa(port))
	if nick == "" || nick == defaultIdentifier {
		nick = id
	}
	return cluster.Identity{Identifier: id, Nick: nick, Host: host, Port: port}, nil
}

// NodeOf returns the identity of a node that no list names. It uses only the configuration of the node.
func NodeOf(cfg *config.Config) (cluster.Identity, error) {
	return alone(cfg.Supervisord.Identifier, cfg.Inet[0].Port)
}
