package node

import (
	"context"
	"errors"
	"fmt"
	"net/netip"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node/gossip"
)

// The reasons why a node cannot join or withdraw.
var (
	ErrMember   = errors.New("the node is a member of its cluster already")
	ErrNoMember = errors.New("the node is not a member of a cluster")
	ErrSecret   = errors.New("the cluster has another secret")
	ErrStranger = errors.New("the node is not configured in the cluster")
	ErrUnproven = errors.New("no member of the cluster answers that knows the secret")
)

// Joining says how a node becomes a member of a cluster.
type Joining struct {
	Secret      string        // of the cluster
	Peers       []gossip.Peer // to be looked for, beside those of the configuration
	Standing    cluster.Standing
	Stereotypes []string // of this node, beside those of the configuration
	// Proven tells that the secret needs no member of the cluster that knows it: without one, the node is the first.
	Proven bool
}

// membership is the time from joining a cluster to leaving it.
type membership struct {
	members *gossip.Membership
	log     *gossip.Log
	orders  sync.WaitGroup // deliveries to the other nodes

	ctx  context.Context // ends when the node leaves
	stop context.CancelFunc

	met     chan struct{} // closed when the first peer was met
	meeting sync.Once
}

// newMembership prepares a membership in which the number of the first change is seq+1.
func (n *Node) newMembership(seq uint64, beside []gossip.Peer) (*membership, error) {
	s := &membership{log: gossip.NewLog(n.cfg.Core.Epoch, seq, n.snapshot), met: make(chan struct{})}
	g := n.cfg.Gossip
	g.Name, g.Meta.Epoch, g.Meta.Orders, g.Log = n.cfg.Core.Self, n.cfg.Core.Epoch, listsOfOrders, s.log
	g.Peers = slices.Concat(g.Peers, beside)
	g.Notify = func(ev gossip.Event) { n.heard(s, ev) }
	var err error
	if s.members, err = gossip.New(g); err != nil {
		return nil, fmt.Errorf("gossip: %w", err)
	}
	if out := n.out.Load(); out != nil {
		s.members.ShutOut(*out)
	}
	s.ctx, s.stop = context.WithCancel(context.Background())
	return s, nil
}

// meet waits until the node has met a peer. An image that goes on does not know before where they are.
func (s *membership) meet() {
	select {
	case <-s.met:
	case <-s.ctx.Done():
	case <-time.After(orderTimeout):
	}
}

// ShutOut isolates the nodes that were revoked, and ends what they are asking. The next list counts in place of this one.
func (n *Node) ShutOut(revoked []cluster.Identity) {
	names := map[string]bool{}
	for _, id := range revoked {
		names[id.Identifier] = true
	}
	n.out.Store(&names)
	if s := n.membership.Load(); s != nil {
		s.members.ShutOut(names)
	}
	n.cfg.Gossip.Trust.ShutOut(names)
	n.inbox.put(cluster.LocalRevoked{Nodes: revoked})
}

// Refuse has the node say why its cluster does not take it. It withdraws first.
func (n *Node) Refuse(reason string) { n.inbox.put(cluster.LocalRefused{Reason: reason}) }

// Join makes a node that is no member one. It returns when a peer was met, or at once when no member of the cluster answers: then this node is its first
// one, if the secret is proven. After an error, the node is no member: ErrSecret and ErrStranger when the others refuse it, ErrUnproven when there are
// none, ErrMember when it had joined before, the error of ctx when no peer was met in time. While the node joins or withdraws, other calls to join or
// withdraw wait.
func (n *Node) Join(ctx context.Context, j Joining) error {
	if j.Standing < cluster.Serving || j.Standing >= cluster.Withdrawn {
		return fmt.Errorf("join as %s: not the standing of a member", j.Standing)
	}
	release, err := n.move(ctx)
	if err != nil {
		return err
	}
	defer release()
	if n.membership.Load() != nil {
		return ErrMember
	}
	err = n.checkJoin(ctx, j)
	alone := errors.Is(err, gossip.ErrAlone)
	switch {
	case alone && !j.Proven:
		return ErrUnproven
	case err != nil && !alone:
		return err
	}
	s, err := n.enter(ctx, j)
	if err != nil || alone {
		return err
	}
	select {
	case <-s.met:
		return nil
	case <-s.ctx.Done():
		return ErrEnded
	case <-ctx.Done():
		err := fmt.Errorf("join: no peer was met: %w", ctx.Err())
		return errors.Join(err, n.depart(context.WithoutCancel(ctx), cluster.Withdrawn))
	}
}

// Withdraw takes the node out of its cluster and returns when the peers were told; its own work goes on. With forget, they are told that it
// does not come back. The error is ErrNoMember when it is no member.
func (n *Node) Withdraw(ctx context.Context, forget bool) error {
	release, err := n.move(ctx)
	if err != nil {
		return err
	}
	defer release()
	if forget {
		return n.depart(ctx, cluster.Gone)
	}
	return n.depart(ctx, cluster.Withdrawn)
}

// move lets one goroutine at a time have the node join or withdraw.
func (n *Node) move(ctx context.Context) (release func(), err error) {
	select {
	case n.moving <- struct{}{}:
		return func() { <-n.moving }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// checkJoin asks the peers whether they would take this node. Nothing is changed by it, neither here nor there.
func (n *Node) checkJoin(ctx context.Context, j Joining) error {
	g := n.cfg.Gossip
	g.Name, g.Peers = n.cfg.Core.Self, slices.Concat(g.Peers, j.Peers)
	if g.Secure == nil {
		g.Trust = gossip.NewTrust(j.Secret, n.cfg.Core.Self)
	} else if j.Secret != n.cfg.Token {
		return ErrSecret
	}
	err := gossip.CheckJoin(ctx, g)
	switch {
	case errors.Is(err, gossip.ErrSignature):
		return fmt.Errorf("%w: %w", ErrSecret, err)
	case errors.Is(err, gossip.ErrStranger):
		return fmt.Errorf("%w: %w", ErrStranger, err)
	}
	return err
}

// Reach asks a node that is configured whether it would take this one, whatever is known of it. nil is the answer of a node of this cluster; else the error
// comes from [gossip.CheckJoin], or from the network.
func (n *Node) Reach(ctx context.Context, identifier string) error {
	g := n.cfg.Gossip
	g.Name = n.cfg.Core.Self
	return gossip.Reach(ctx, g, gossip.Peer{Name: identifier, Addr: identifier})
}

// Builds returns the versions and the commits of the nodes that are there, this one included, by their identifiers.
func (n *Node) Builds() (versions, commits map[string]string) {
	versions = map[string]string{n.cfg.Core.Self: n.cfg.Gossip.Meta.Version}
	commits = map[string]string{n.cfg.Core.Self: n.cfg.Gossip.Meta.Commit}
	if s := n.membership.Load(); s != nil {
		for _, m := range s.members.Members() {
			if m.Joined {
				versions[m.Name], commits[m.Name] = m.Meta.Version, m.Meta.Commit
			}
		}
	}
	return versions, commits
}

// Addresses returns the IP addresses at which the nodes are reached, this one included, by their identifiers.
func (n *Node) Addresses() map[string]netip.Addr {
	all := map[string]netip.Addr{}
	if s := n.membership.Load(); s != nil {
		if saved := n.cfg.Saved; saved != nil { // After an upgrade in place, the view has the peers before gossip does.
			for _, peer := range saved.Peers {
				if at, err := netip.ParseAddrPort(peer.Addr); err == nil {
					all[peer.Name] = at.Addr().Unmap()
				}
			}
		}
		for _, m := range s.members.Members() {
			if at, err := netip.ParseAddrPort(m.Addr); err == nil {
				all[m.Name] = at.Addr().Unmap()
			}
		}
		if own := s.members.Place(); own.IsValid() {
			all[n.cfg.Core.Self] = own.Addr().Unmap()
		}
	}
	return all
}

// enter begins a membership.
func (n *Node) enter(ctx context.Context, j Joining) (s *membership, err error) {
	if cerr := n.call(ctx, func(work context.Context) {
		if n.cfg.Gossip.Secure == nil {
			n.cfg.Gossip.Trust.SetSecret(j.Secret)
			n.hasSecret.Store(j.Secret != "")
		}
		if s, err = n.newMembership(n.core.Report().Seq, j.Peers); err != nil {
			return
		}
		if err = s.members.Start(); err != nil {
			s.stop()
			return
		}
		n.membership.Store(s)
		n.step(work, cluster.LocalStereotypes{Beside: j.Stereotypes})
		n.step(work, cluster.LocalStanding{Standing: n.stand(j.Standing)})
	}); cerr != nil {
		return nil, cerr
	}
	return s, err
}

// depart ends the membership as a node of that standing, which is the last that the peers hear of it.
func (n *Node) depart(ctx context.Context, standing cluster.Standing) error {
	var s *membership
	if err := n.call(ctx, func(work context.Context) {
		if s = n.membership.Load(); s != nil {
			n.step(work, cluster.LocalStanding{Standing: n.stand(standing)})
			n.part()
			n.step(work, cluster.LocalStereotypes{})
		}
	}); err != nil {
		return err
	}
	if s == nil {
		return ErrNoMember
	}
	n.farewell(s)
	return nil
}

// part ends the membership as far as the driver is concerned, which alone calls it. What gossip still says is not heard, and orders that were not
// delivered are given up. The farewell must follow.
func (n *Node) part() *membership {
	s := n.membership.Load()
	if s == nil {
		return nil
	}
	n.leaving.Add(1)
	s.log.Bye()
	n.membership.Store(nil)
	s.stop()
	n.endPeers(false)
	return s
}

// farewell tells the peers that this node leaves, so that they need not find out, and ends the gossip.
func (n *Node) farewell(s *membership) {
	defer n.leaving.Done()
	if err := s.members.Leave(leaveTimeout); err != nil {
		n.cfg.Logger.Debug("peers were not told of the leave", "error", err)
	}
	s.orders.Wait()
	n.orderClient.CloseIdleConnections()
	if err := s.members.Shutdown(); err != nil {
		n.cfg.Logger.Debug("gossip did not shut down", "error", err)
	}
}

// needsMember tells the events that are for members only.
func needsMember(ev cluster.Event) bool {
	switch ev.(type) {
	case cluster.PeerJoined, cluster.PeerLeft, cluster.PeerUnheard, cluster.NameTaken, cluster.PeerReport, cluster.PeerDelta, cluster.LocalStanding:
		return true
	}
	return false
}
