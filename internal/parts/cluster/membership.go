package cluster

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

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/node"
	"github.com/supvisors/supvisors/internal/node/gossip"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// clusterNode is the part that makes the node of the cluster, on the port and with the process manager of the parts before.
type clusterNode struct {
	base.Idle
	*clustered
}

// Open implements Part.
func (c *clusterNode) Open(b *base.Base) error {
	if b.Cluster == nil {
		b.Handle("/cluster/*", base.Peer, http.NotFoundHandler())
		return nil
	}
	c.decisions = newDecisions(b)
	b.Handle(decisionsPath, base.Peer, c.decisions)
	b.History.SetNode(b.Cluster.Nick())
	b.Service.Place = place{b}
	b.Service.CheckRestarts = c.checkRestarts
	c.broadcast.newStatistics(b)
	if err := c.newNode(); err != nil {
		return err
	}
	c.local.attach(b.Cluster.Node)
	b.Gate.HasSecret = b.Cluster.HasSecret
	b.Cluster.SetDistrust(b.Gate.DistrustsPeers())
	b.OnReread(func(*config.Config) { b.Cluster.SetDistrust(b.Gate.DistrustsPeers()) })
	peers := b.Cluster.Handler()
	b.Handle("/cluster/*", base.Peer|base.Essential, peers)
	b.Handle(node.SamplesPath, base.Peer, peers)
	b.Handle(node.AuthorizePath, base.Peer, api.AuthorizeHandler(b.Supervisor))
	b.Service.AuthorizeOnPeer = b.Cluster.Authorize
	b.Handle(base.RestartPath, base.Peer, http.HandlerFunc(c.answerRestart))
	return nil
}

// newNode makes the cluster side of the daemon on its open port.
func (c *clusterNode) newNode() error {
	b := c.base
	cfg := c.base.Config
	options := c.base.Cluster.Options
	port, inet := b.Port, cfg.Inet[0]
	advertise, err := gossip.ResolveAdvertise(context.Background(), options.Self, port.Addr())
	if err != nil {
		return err
	}
	files := listener.TLSFiles{Cert: inet.CertFile, Key: inet.KeyFile, CA: inet.CACerts}
	var client *tls.Config
	if files.Enabled() {
		client, err = files.Client()
		if err != nil {
			return err
		}
	}
	trust := gossip.NewTrust(cmp.Or(b.Joining.Secret, b.Cluster.Secret), options.Self)
	trust.RequireCert = files.Enabled() && files.CA != ""
	peers := peersOf(cfg, options)
	for _, p := range peers {
		b.Cluster.Peers = append(b.Cluster.Peers, p.Addr)
	}
	for _, addr := range b.Joining.Peers {
		peers = append(peers, gossip.Peer{Addr: addr})
	}
	options.Term, options.Frozen = c.loadTerm(), c.loadFrozen()
	multicast, err := multicastOf(cfg.Supvisors)
	if err != nil {
		return err
	}
	meta := gossip.Meta{Version: build.Version, Commit: build.ShortCommit(), HTTPPort: inet.Port}
	g := gossip.Config{
		Advertise:       advertise,
		Host:            gossip.ThisHost(options.Self, port.Addr()),
		Meta:            meta,
		Peers:           peers,
		Discovery:       options.Discovery,
		Multicast:       multicast,
		Trust:           trust,
		Streams:         port.Streams,
		Packets:         port.Packets,
		TLS:             client,
		Logger:          b.Cluster.Log.Logger,
		InactivityTicks: cfg.Supvisors.InactivityTicks,
		NodeTimeout:     cfg.Supvisors.NodeTimeout,
	}
	if cfg.Supvisors.Identity {
		certify(&g, b.Identity)
	}
	place := place{b}.read()
	n, err := node.New(node.Config{
		Core:           options,
		Withdrawn:      b.Joining.Standing == cluster.Withdrawn || place.Removed,
		Stereotypes:    b.Joining.Stereotypes,
		Ordered:        b.Ordered,
		Sent:           c.decisions.sent,
		Forced:         c.decisions.forced,
		Saved:          c.saved,
		Gossip:         g,
		Token:          b.Cluster.Secret,
		Local:          c.local,
		TLS:            g.TLS,
		End:            c.end,
		Logger:         b.Cluster.Log.Logger,
		Moved:          c.moved,
		SaveTerm:       c.saveTerm,
		ReadRules:      b.Cluster.Rules.Reload,
		SamplesAsked:   func() { b.Cluster.Statistics.Wake() },
		HasSecret:      cmp.Or(b.Joining.Secret, b.Cluster.Secret) != "" || cfg.Supvisors.Identity,
		SaveFrozen:     c.saveFrozen,
		AuthorizeOrder: c.local.authorizeOrder,
	})
	if err != nil {
		return err
	}
	b.Cluster.Node = n
	if b.Joining.Standing == cluster.Reserved && b.Before == "" {
		n.SetStanding(cluster.Reserved)
	}
	if place.Removed {
		b.Gate.Detach(place.Since)
	}
	if place.Drained {
		n.SetDrained(place.drain())
	}
	if b.Identity != nil {
		c.introduce(trust, advertise.String())
	}
	return nil
}

// end ends or restarts this node because the cluster does.
func (c *clusterNode) end(restart bool) {
	state := supervisor.Shutdown
	if restart {
		state = supervisor.Restarting
	}
	c.base.Supervisor.End(context.Background(), state)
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

// peersOf are the nodes to be met first.
func peersOf(cfg *config.Config, options cluster.Config) (peers []gossip.Peer) {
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

// termFile keeps the term of the cluster, a number; earlier releases had it beside the pid file.
const termFile = "term"

// loadTerm returns the latest term that this node knows of. It never goes back: where both places tell one, the later counts.
func (c *clusterNode) loadTerm() uint64 {
	var term uint64
	damaged := false
	read := func(name string) (found bool) {
		_, err := c.base.State.Read(name, func(data []byte) error {
			n, err := strconv.ParseUint(strings.TrimSpace(string(data)), 10, 64)
			if err == nil {
				term = max(term, n)
			}
			return err
		})
		var bad *eventlog.DamagedError
		damaged = damaged || errors.As(err, &bad)
		return err == nil
	}
	read(termFile)
	if former := base.BesidePidfile(c.base.Config, ".term"); read(former) && c.saveTerm(term) == nil &&
		c.base.State.Failed() == nil {
		os.Remove(former) // if it stays, it is read again
	}
	if damaged && term == 0 {
		c.base.Cluster.Log.Warn("the term of the cluster was lost with its file: it is learned from the other nodes")
	}
	return term
}

func (c *clusterNode) saveTerm(term uint64) error {
	return c.base.State.Write(termFile, []byte(strconv.FormatUint(term, 10)+"\n"))
}

// membershipPart is the part that takes part in the cluster. It begins last, as only Run can end that.
type membershipPart struct {
	*clustered
	driver []*heartbeat.Worker // most of what runs with the node does so on the goroutine of the driver
	begun  bool                // Run has yet to come
}

// Open implements Part.
func (m *membershipPart) Open(b *base.Base) error {
	if b.Cluster == nil {
		return nil
	}
	m.broadcast.feed = api.NewFeed(b.Service, &m.broadcast)
	gossip := b.Workers.Add("Gossip", "Membership", "Sync")
	m.driver = []*heartbeat.Worker{gossip, gossip.Sub("Membership"), gossip.Sub("Sync"), b.Workers.Add("FSM"),
		b.Workers.Add("Starter"), b.Workers.Add("Stopper"),
		b.Workers.Add("Conciliator")}
	err := b.Cluster.Start()
	m.begun = err == nil
	return err
}

// Run implements Part.
func (m *membershipPart) Run(ctx context.Context) {
	c := m.base.Cluster
	if c == nil {
		return
	}
	m.begun = false
	var work sync.WaitGroup
	defer work.Wait()
	work.Go(func() { heartbeat.Run(ctx, c.Run, m.driver...) }) // a panic there ends the daemon
	work.Go(func() { m.broadcast.run(ctx) })
	work.Go(func() { m.local.follow(ctx, c.Node) })
	work.Go(func() { m.decisions.run(ctx) })
}

// Yield implements Yielder.
func (m *membershipPart) Yield(ctx context.Context) {
	c := m.base.Cluster
	if c == nil {
		return
	}
	saved, err := c.Freeze(ctx)
	if err != nil {
		m.base.Log.Error("upgrade: " + err.Error())
	}
	m.saved = &saved
	m.local.detach()
}

// Close implements Part.
func (m *membershipPart) Close() error {
	if m.begun { // only Run ends what Start has begun
		over, end := context.WithCancel(context.Background())
		end()
		m.base.Cluster.Run(over)
	}
	return nil
}
