package node

import (
	"cmp"
	"context"
	"errors"
	"net"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/node/gossip"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/caller"
)

const (
	// orderQueue is how many orders may wait for one peer.
	orderQueue = 4096
	// maxOrders is how many orders one request carries. The next image of the daemon takes over those that have yet to begin.
	maxOrders = 16
	// orderTimeout bounds the delivery of one order. The peer answers when it has tried to spawn or to signal.
	orderTimeout = 10 * time.Second
	// idleTimeout is how long a connection for orders is kept without one.
	idleTimeout = 90 * time.Second
)

// peer delivers the orders for one node, this one included, one after the other and apart from the driver.
type peer struct {
	node  *Node
	queue chan cluster.Order
	carry carrier
	done  chan struct{} // closed when it has ended
}

// A carrier has a node carry out orders, one after the other, and tells how each has ended.
type carrier func(ctx context.Context, orders []cluster.Order, ended func(cluster.Order, error))

// send has an order delivered. A node that had no order yet in this membership gets a deliverer of its own; that of this node lives as long as the
// driver.
func (n *Node) send(work context.Context, o cluster.Order) {
	p, s := n.peers[o.To], n.membership.Load()
	switch {
	case p != nil:
	case o.To == n.cfg.Core.Self:
		p = n.newPeer(o.To, func(_ context.Context, orders []cluster.Order, ended func(cluster.Order, error)) {
			for _, o := range orders {
				ended(o, n.execute(o))
			}
		})
		go p.run(work)
	case s == nil:
		n.inbox.put(cluster.OrderFailed{Order: o, Reason: ErrNoMember.Error(), Lost: true})
		return
	default:
		p = n.newPeer(o.To, n.carryAll)
		s.orders.Go(func() {
			s.meet()
			p.run(s.ctx)
		})
	}
	p.send(o)
}

func (n *Node) newPeer(identifier string, carry carrier) *peer {
	p := &peer{node: n, queue: make(chan cluster.Order, orderQueue), carry: carry, done: make(chan struct{})}
	n.peers[identifier] = p
	return p
}

func (p *peer) send(o cluster.Order) {
	p.node.orders.Add(1)
	select {
	case p.queue <- o:
	default:
		p.node.orders.Add(-1)
		p.fail(o, errors.New("too many orders are waiting for this instance"))
	}
}

// run delivers the orders until the queue is closed. It leaves none behind: those that wait when ctx has ended have come to nothing.
func (p *peer) run(ctx context.Context) {
	defer close(p.done)
	for o := range p.queue {
		if p.node.holding.Load() {
			p.node.hold(o)
			continue
		}
		p.deliver(ctx, p.withNext(o))
	}
}

// withNext returns an order and those that wait behind it, as many as one request carries.
func (p *peer) withNext(o cluster.Order) []cluster.Order {
	orders := []cluster.Order{o}
	for len(orders) < maxOrders {
		select {
		case o, open := <-p.queue:
			if !open {
				return orders
			}
			orders = append(orders, o)
		default:
			return orders
		}
	}
	return orders
}

// endPeers has no more orders delivered but those that wait. The deliverer of this node goes on, unless all end.
func (n *Node) endPeers(all bool) (ending []*peer) {
	for identifier, p := range n.peers {
		if all || identifier != n.cfg.Core.Self {
			close(p.queue)
			delete(n.peers, identifier)
			ending = append(ending, p)
		}
	}
	return ending
}

func (p *peer) deliver(ctx context.Context, orders []cluster.Order) {
	ended := func(o cluster.Order, err error) {
		if err != nil {
			p.fail(o, err)
		}
		p.node.orders.Add(-1)
	}
	if err := ctx.Err(); err != nil {
		for _, o := range orders {
			ended(o, err)
		}
		return
	}
	p.carry(ctx, orders, ended)
}

// fail tells the core that an order came to nothing: refused by the peer, or never delivered.
func (p *peer) fail(o cluster.Order, err error) {
	_, refused := errors.AsType[refusal](err)
	p.node.inbox.put(cluster.OrderFailed{
		Order: o, Reason: err.Error(), Lost: !refused && o.To != p.node.cfg.Core.Self,
		AlreadyStarted: errors.Is(err, process.ErrAlreadyStarted),
	})
}

// member returns a peer as gossip sees it, nothing when it does not.
func (n *Node) member(identifier string) (found gossip.Member) {
	if s := n.membership.Load(); s != nil {
		for _, m := range s.members.Members() {
			if m.Name == identifier {
				return m
			}
		}
	}
	return found
}

// dial connects to a peer where gossip sees it: its identifier may be a name that only itself can resolve.
func (n *Node) dial(ctx context.Context, network, identifier string) (net.Conn, error) {
	return (&net.Dialer{Timeout: orderTimeout}).DialContext(ctx, network, n.dialAddress(identifier))
}

func (n *Node) dialAddress(identifier string) string {
	return cmp.Or(n.member(identifier).Addr, identifier)
}

// reasons are what the history has for orders that nobody has just asked for.
var reasons = map[cluster.Why]string{
	cluster.BySequence: "the cluster's sequence",
	cluster.ByFailure:  "the cluster restarted the failed process",
	cluster.ByConflict: "the cluster ends a conflict",
	cluster.ByDrain:    "its node is being drained",
	cluster.ByRollout:  "a roll-out starts what should run",
}

// orderReason returns the reason of an order for the history, or "" if a user has just asked for the order.
func orderReason(o cluster.Order) string {
	if o.Cause.Why == cluster.ByFailure && o.Action == cluster.StopProcess {
		return "the cluster handles a failure in its application"
	}
	return reasons[o.Cause.Why]
}

// execute carries an order out on this node.
func (n *Node) execute(o cluster.Order) error {
	if n.cfg.Ordered != nil && (o.Action == cluster.StartProcess || o.Action == cluster.StopProcess) {
		n.cfg.Ordered(o)
	}
	by := o.Cause.By
	if o.Cause.Why == cluster.ByFailure {
		by.Door = caller.Repair
	}
	ctx := caller.With(context.Background(), by)
	if reason := orderReason(o); reason != "" {
		ctx = caller.Because(ctx, caller.ReasonCluster, reason)
	}
	if o.Moved {
		ctx = caller.Moving(ctx)
	}
	switch o.Action {
	case cluster.StartProcess:
		return n.cfg.Local.Start(ctx, o.Namespec, o.ExtraArgs)
	case cluster.StopProcess:
		return n.cfg.Local.Stop(ctx, o.Namespec)
	case cluster.ReadRules:
		if n.cfg.ReadRules != nil {
			return n.cfg.ReadRules()
		}
	}
	return nil // the core has done it
}

func hostOf(identifier string) string {
	host, _, err := net.SplitHostPort(identifier)
	if err != nil {
		return identifier
	}
	return host
}
