package clustering

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/api/supvisors"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/lib/heartbeat"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// NodePart is the part that creates the cluster node, using the port and the process manager of earlier
// parts.
type NodePart struct {
	base.Idle
	*sharedState
	// hasAskedPeers is closed when the node has caught up, and knows what its peers manage if it lacks valid rules.
	hasAskedPeers chan struct{}
}

// Open implements base.Part.
func (c *NodePart) Open() error {
	deps := c.deps
	c.hasAskedPeers = make(chan struct{})
	c.decisions = newDecisions(deps)
	deps.Handle(decisionsPath, base.Peer, c.decisions)
	deps.History.SetNode(deps.Cluster.Nick())
	c.broadcast.initStatistics(deps)
	if err := c.newNode(); err != nil {
		return err
	}
	c.local.attach(deps.Cluster.Node)
	deps.loadSecretsState(c.saved != nil)
	deps.Gate.HasSecret = deps.Cluster.HasSecret
	deps.Cluster.SetDistrust(deps.Gate.DistrustsPeers())
	deps.OnReread(func(*config.Config) { deps.Cluster.SetDistrust(deps.Gate.DistrustsPeers()) })
	deps.AddProblems(drainer{resources: deps}.removalProblems)
	deps.AddProblems(func() []doctor.Problem { return doctor.Clones(deps.Cluster.View(), deps.Cluster.Clones()) })
	peers := deps.Cluster.Handler()
	deps.Handle("/cluster/*", base.Peer|base.Essential, peers)
	deps.Handle(node.SamplesPath, base.Peer, peers)
	deps.Handle(node.AuthorizePath, base.Peer, api.AuthorizeHandler(deps.Supervisor))
	deps.Handle(configfiles.RestartPath, base.Peer, http.HandlerFunc(c.serveRestartCheck))
	deps.Handle(managedPath, base.Peer, http.HandlerFunc(c.serveManaged))
	return nil
}

// newNode creates the cluster node on the daemon's open port, and restores its drained or removed state.
func (c *NodePart) newNode() error {
	deps := c.deps
	cfg := c.deps.Config
	options := c.deps.Cluster.Options
	port, inet := deps.Port, cfg.Inet[0]
	files := listener.TLSFiles{Cert: inet.CertFile, Key: inet.KeyFile, CA: inet.CACerts}
	var client *tls.Config
	if files.Enabled() {
		var err error
		client, err = files.Client()
		if err != nil {
			return err
		}
	}
	trust := gossip.NewKeyring(cmp.Or(deps.Joining.Secret, deps.Cluster.Secret), options.Self)
	trust.RequireCert = files.Enabled() && files.CA != ""
	peers := seedPeers(cfg, options)
	for _, p := range peers {
		deps.Cluster.Peers = append(deps.Cluster.Peers, p.Addr)
	}
	for _, addr := range deps.Joining.Peers {
		peers = append(peers, gossip.Peer{Addr: addr})
	}
	options.Term, options.Frozen = c.loadTerm(), c.loadFrozen()
	options.Assignments = c.loadAssignments()
	options.Settings = deps.loadSettings()
	deps.loadRecords(&options)
	options.Members = deps.expectedNodes()
	multicast, err := multicastOf(cfg.Supvisors)
	if err != nil {
		return err
	}
	meta := gossip.Meta{Version: build.Version, Commit: build.ShortCommit(), HTTPPort: inet.Port}
	g := gossip.Config{
		HostWatcher:     gossip.NewHostWatcher(options.Self, port.Addr()),
		Meta:            meta,
		Peers:           peers,
		Discovery:       options.Discovery,
		Multicast:       multicast,
		Keyring:         trust,
		Streams:         port.Streams,
		Packets:         port.Packets,
		TLS:             client,
		Logger:          deps.Cluster.Log.Logger,
		InactivityTicks: cfg.Supvisors.InactivityTicks,
		NodeTimeout:     cfg.Supvisors.NodeTimeout,
	}
	if cfg.Supvisors.Identity {
		useCertificates(&g, deps.Identity)
	}
	g.Advertise, err = c.firstAddress(g.Peers)
	if err != nil {
		return err
	}
	availability := drainer{resources: deps}.loadAtStartup(c.saved != nil)
	n, err := node.New(node.Config{
		Core:               options,
		Withdrawn:          deps.Joining.Availability == cluster.Withdrawn || availability.Removed,
		Stereotypes:        deps.Joining.Stereotypes,
		BeforeOrder:        deps.EmitOrder,
		OnOrderSent:        c.decisions.recordOrder,
		OnForced:           c.decisions.recordForced,
		Saved:              c.saved,
		Gossip:             g,
		Token:              deps.Cluster.Secret,
		Local:              c.local,
		Replicas:           deps.Supervisor,
		Started:            deps.Started,
		SaveSettings:       deps.saveSettings,
		TLS:                g.TLS,
		Shutdown:           c.endDaemon,
		Logger:             deps.Cluster.Log.Logger,
		OnAddressChange:    c.announceAddress,
		OnLeftForGood:      drainer{resources: deps}.refuseTokens,
		OnJoined:           drainer{resources: deps}.acceptTokens,
		CheckJoin:          deps.exclusionReason,
		SaveTerm:           c.saveTerm,
		ReadRules:          deps.Cluster.Rules.Reload,
		OnSamplesRequested: func() { deps.Cluster.Statistics.Wake() },
		HasSecret:          cmp.Or(deps.Joining.Secret, deps.Cluster.Secret) != "" || cfg.Supvisors.Identity,
		SaveFrozen:         c.saveFrozen,
		SaveAssignments:    c.saveAssignments,
		SaveRecords:        deps.saveRecords,
		AuthorizeOrder:     c.local.authorizeOrder,
	})
	if err != nil {
		return err
	}
	deps.Cluster.Node = n
	if deps.Joining.Availability == cluster.Reserved && deps.PreviousVersion == "" {
		n.SetAvailability(cluster.Reserved)
	}
	if availability.Removed {
		drainer{resources: deps}.stayOut()
	}
	drainer{resources: deps}.restoreTokenRefusal(availability)
	deps.AddUnsaved(deps.listUnsavedDrain)
	if availability.Drained {
		n.SetDrained(availability.drain())
	}
	if deps.Identity != nil {
		c.startIdentity(trust, g.Advertise.String())
	}
	return nil
}

// firstAddress returns the address that the node advertises first. An upgrade in place does not change the address.
func (c *NodePart) firstAddress(peers []gossip.Peer) (netip.AddrPort, error) {
	if c.saved != nil && c.saved.Addr.IsValid() {
		return c.saved.Addr, nil
	}
	return gossip.ResolveAdvertise(context.Background(), c.deps.Cluster.Options.Self, c.deps.Port.Addr(), peers)
}

// endDaemon shuts down or restarts this daemon at the request of the cluster.
func (s *sharedState) endDaemon(restart bool) {
	state := supervisor.Shutdown
	if restart {
		state = supervisor.Restarting
	}
	s.deps.Supervisor.End(context.Background(), state)
}

func multicastOf(o *config.Supvisors) (m *gossip.Multicast, err error) {
	if o.MulticastGroup == "" {
		return nil, nil
	}
	m = &gossip.Multicast{TTL: o.MulticastTTL}
	m.Group, err = netip.ParseAddrPort(o.MulticastGroup)
	if err != nil {
		return nil, fmt.Errorf("multicast_group: %w", err)
	}
	if o.MulticastInterface != "" {
		m.Interface, err = netip.ParseAddr(o.MulticastInterface)
		if err != nil {
			return nil, fmt.Errorf("multicast_interface: %w", err)
		}
	}
	return m, nil
}

// seedPeers returns the nodes to contact first: the configured instances and the join addresses.
func seedPeers(cfg *config.Config, options cluster.Config) (peers []gossip.Peer) {
	for _, id := range options.Instances {
		peers = append(peers, gossip.Peer{Name: id.Identifier, Addr: id.Identifier})
	}
	for _, addr := range cfg.Supvisors.Join {
		if _, _, err := net.SplitHostPort(addr); err != nil {
			addr = net.JoinHostPort(addr, strconv.Itoa(cfg.Inet[0].Port))
		}
		peers = append(peers, gossip.Peer{Addr: addr})
	}
	return peers
}

// termFile is the file in the state folder that stores the election term. Older releases have stored it beside
// the pid file.
const termFile = "term"

// loadTerm returns the highest election term stored in termFile or beside the pid file, so that the term never
// decreases.
func (c *NodePart) loadTerm() uint64 {
	var term uint64
	damaged := false
	read := func(name string) (found bool) {
		_, err := c.deps.State.Read(name, func(data []byte) error {
			n, err := strconv.ParseUint(strings.TrimSpace(string(data)), 10, 64)
			if err == nil {
				term = max(term, n)
			}
			return err
		})
		var bad *state.DamagedError
		damaged = damaged || errors.As(err, &bad)
		return err == nil
	}
	read(termFile)
	if former := statedir.BesidePidfile(c.deps.Config, ".term"); read(former) && c.saveTerm(term) == nil &&
		c.deps.State.Failed() == nil {
		// If the removal fails, the old file is simply read again at the next start.
		os.Remove(former)
	}
	if damaged && term == 0 {
		c.deps.Cluster.Log.Warn(
			"the file with the election term was lost: the node will get the term from the other nodes")
	}
	return term
}

func (c *NodePart) saveTerm(term uint64) error {
	return c.deps.State.Write(termFile, []byte(strconv.FormatUint(term, 10)+"\n"))
}

// MembershipPart is the part that starts and runs the cluster node. It opens last, because only Run can stop a
// node that was started.
type MembershipPart struct {
	*sharedState
	// workers are the heartbeat entries of the components that run on the node's event loop.
	workers []*heartbeat.Worker
	// needsRun is set between a successful start of the node and the call of Run.
	needsRun bool
}

// Open implements base.Part.
func (m *MembershipPart) Open() error {
	deps := m.deps
	m.broadcast.feed = supvisors.NewFeed(deps.Cluster.Node, deps.Log.Logger, &m.broadcast)
	gossip := deps.Workers.Add("Gossip", "Membership", "Sync")
	m.workers = []*heartbeat.Worker{gossip, gossip.Sub("Membership"), gossip.Sub("Sync"), deps.Workers.Add("FSM"),
		deps.Workers.Add("Starter"), deps.Workers.Add("Stopper"),
		deps.Workers.Add("Conciliator")}
	err := deps.Cluster.Start()
	m.needsRun = err == nil
	return err
}

// Run implements base.Part.
func (m *MembershipPart) Run(ctx context.Context) {
	c := m.deps.Cluster
	m.needsRun = false
	var work sync.WaitGroup
	defer work.Wait()
	// A panic in the node's event loop terminates the daemon.
	work.Go(func() { heartbeat.Run(ctx, c.Run, m.workers...) })
	work.Go(func() { m.broadcast.run(ctx) })
	work.Go(func() { m.local.watchDependencies(ctx, c.Node) })
	work.Go(func() { m.decisions.run(ctx) })
	work.Go(func() { m.deps.followSecrets(ctx) })
}

// Yield implements base.Yielder.
func (m *MembershipPart) Yield(ctx context.Context) {
	c := m.deps.Cluster
	saved, err := c.Freeze(ctx)
	if err != nil {
		m.deps.Log.Error("upgrade: " + err.Error())
	}
	m.saved = &saved
	m.local.detach()
}

// Close implements base.Part.
func (m *MembershipPart) Close() error {
	// Only Run can stop a started node, so Run is called with a context that is already canceled.
	if m.needsRun {
		over, end := context.WithCancel(context.Background())
		end()
		m.deps.Cluster.Run(over)
	}
	return nil
}
