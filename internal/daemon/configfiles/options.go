package configfiles

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/rules"
)

// UpdateLockTimeout is how long roll-outs and automatic stops wait for an application to release its update lock.
const UpdateLockTimeout = 10 * time.Minute

// ClusterOptions converts the [rpcinterface:supvisors] section into the options of the cluster core. An error explains
// why the node cannot join a cluster.
func ClusterOptions(
	ctx context.Context, cfg *config.Config, set *rules.Set, logger *slog.Logger,
) (cluster.Config, error) {
	s := cfg.Supvisors
	o := cluster.Config{
		Core:          s.CoreIdentifiers,
		SyncTimeout:   s.SynchroTimeout,
		AutoFence:     s.AutoFence,
		Failure:       s.FailureStrategy,
		Starting:      s.Starting,
		Conciliation:  s.Conciliation,
		LockLimit:     UpdateLockTimeout,
		LeaseDuration: s.LeaseDuration(),
		Discovery:     s.MulticastGroup != "" || len(s.Join) > 0 || s.Identity,
		Strict:        s.StrictConsistency,
		WaitExitLimit: s.WaitExitLimit,
		Rules:         set,
	}
	for _, option := range s.SynchroOptions {
		o.Sync[option] = true
	}
	address, port := cfg.Inet[0].Host, cfg.Inet[0].Port // A cluster configuration always has an HTTP port.
	for _, i := range s.Instances {
		id := cluster.Identity{Identifier: i.Identifier(), Nick: i.Nick, Host: i.Host, Port: i.Port}
		o.Instances = append(o.Instances, id)
	}
	if len(o.Instances) == 0 {
		self, err := unlistedIdentity(cfg.Supervisord.Identifier, port)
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
		text := fmt.Sprintf("mismatch between Supervisor identifier %q and local Supvisors identified in supvisors_list %q",
			name, self.Nick)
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

// defaultIdentifier is the identifier of a Supervisor whose configuration sets none.
const defaultIdentifier = "supervisor"

// unlistedIdentity derives the identity of a node without a supvisors_list from the host name and the port.
func unlistedIdentity(nick string, port int) (cluster.Identity, error) {
	host, err := os.Hostname()
	if err != nil {
		return cluster.Identity{}, fmt.Errorf("cannot find the name of this host: %w", err)
	}
	id := net.JoinHostPort(host, strconv.Itoa(port))
	if nick == "" || nick == defaultIdentifier {
		nick = id
	}
	return cluster.Identity{Identifier: id, Nick: nick, Host: host, Port: port}, nil
}

// UnlistedIdentity returns the identity that the local node has if no supvisors_list names it.
func UnlistedIdentity(cfg *config.Config) (cluster.Identity, error) {
	return unlistedIdentity(cfg.Supervisord.Identifier, cfg.Inet[0].Port)
}

// LocalNick returns the nick of the local node, or its identifier if options does not list the node.
func LocalNick(options cluster.Config) string {
	for _, i := range options.Instances {
		if i.Identifier == options.Self {
			return i.Nick
		}
	}
	return options.Self
}
