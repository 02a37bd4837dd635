package node

import (
	"cmp"
	"context"
	"errors"
	"net"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/intent/carrier"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

const (
	// orderQueue is how many orders may wait for one peer.
	orderQueue = 4096
	// maxOrders is the maximum number of orders in one request. In an in-place upgrade, the orders that are not
	// yet part of a request are handed to the new binary.
	maxOrders = 16
	// orderTimeout limits the delivery of one order. The peer responds after it has tried to spawn or signal
	// the process.
	orderTimeout = 10 * time.Second
)

// orderSender delivers the orders for one node, which may be this node. It delivers them in sequence on its own
// goroutine, so that the driver never waits.
type orderSender struct {
	node         *Node
	queue        chan *cluster.Order // A queue of values would take over 1 MB for each peer.
	deliverBatch deliverFunc
	done         chan struct{} // done is closed when run has returned.
}

// A deliverFunc makes one node execute orders in sequence, and calls onResult with the result of each order.
type deliverFunc func(ctx context.Context, orders []cluster.Order, onResult func(cluster.Order, error))

// sendOrder queues an order for delivery, and creates the orderSender for the target node if necessary. The
// sender for a peer lives as long as both nodes are members, and the sender for this node as long as the driver.
func (n *Node) sendOrder(driverCtx context.Context, o cluster.Order) {
	p, s := n.senders[o.To], n.membership.Load()
	switch {
	case p != nil:
	case o.To == n.cfg.Core.Self:
		p = n.newOrderSender(o.To,
			func(_ context.Context, orders []cluster.Order, onResult func(cluster.Order, error)) {
				for _, o := range orders {
					onResult(o, n.execute(o))
				}
			})
		go p.run(driverCtx)
	case s == nil:
		n.inbox.put(cluster.OrderFailed{Order: o, Reason: ErrNoMember.Error(), Lost: true})
		return
	default:
		p = n.newOrderSender(o.To, n.deliverOrders)
		s.orders.Go(func() {
			s.waitForFirstPeer()
			p.run(s.ctx)
		})
	}
	p.send(o)
}

func (n *Node) newOrderSender(identifier string, deliver deliverFunc) *orderSender {
	p := &orderSender{
		node:         n,
		queue:        make(chan *cluster.Order, orderQueue),
		deliverBatch: deliver,
		done:         make(chan struct{}),
	}
	n.senders[identifier] = p
	return p
}

func (p *orderSender) send(o cluster.Order) {
	p.node.pendingOrders.Add(1)
	select {
	case p.queue <- &o:
	default:
		p.node.pendingOrders.Add(-1)
		p.fail(o, errors.New("too many requests are waiting for this instance"))
	}
}

// run delivers orders until the queue is closed and empty. Orders that are still queued after ctx has ended are
// reported as failed.
func (p *orderSender) run(ctx context.Context) {
	defer close(p.done)
	for o := range p.queue {
		if p.node.isHoldingOrders.Load() {
			p.node.holdOrder(*o)
			continue
		}
		p.deliver(ctx, p.collectBatch(*o))
	}
}

// collectBatch returns o and the orders queued behind it, up to maxOrders in total.
func (p *orderSender) collectBatch(o cluster.Order) []cluster.Order {
	orders := []cluster.Order{o}
	for len(orders) < maxOrders {
		select {
		case o, open := <-p.queue:
			if !open {
				return orders
			}
			orders = append(orders, *o)
		default:
			return orders
		}
	}
	return orders
}

// closeSender closes the order queue of a node, if it has one.
func (n *Node) closeSender(identifier string) {
	if p := n.senders[identifier]; p != nil {
		close(p.queue)
		delete(n.senders, identifier)
	}
}

// closeSenders closes the order queues of all peers, and also this node's own queue if all is true. Orders that
// are already queued are still processed. It returns the closed senders.
func (n *Node) closeSenders(all bool) (closed []*orderSender) {
	for identifier, p := range n.senders {
		if all || identifier != n.cfg.Core.Self {
			n.closeSender(identifier)
			closed = append(closed, p)
		}
	}
	return closed
}

func (p *orderSender) deliver(ctx context.Context, orders []cluster.Order) {
	onResult := func(o cluster.Order, err error) {
		if err != nil {
			p.fail(o, err)
		}
		p.node.pendingOrders.Add(-1)
	}
	if err := ctx.Err(); err != nil {
		for _, o := range orders {
			onResult(o, err)
		}
		return
	}
	p.deliverBatch(ctx, orders, onResult)
}

// fail reports to the core that an order was rejected, failed, or could not be delivered.
func (p *orderSender) fail(o cluster.Order, err error) {
	reason, refused := errors.AsType[refusal](err)
	p.node.inbox.put(cluster.OrderFailed{
		Order: o, Reason: err.Error(), Lost: !refused && o.To != p.node.cfg.Core.Self,
		AlreadyStarted: errors.Is(err, process.ErrAlreadyStarted),
		NotRunning:     errors.Is(err, process.ErrNotRunning),
		Overtaken:      reason.Kind == refusedOvertaken,
	})
}

// member returns gossip's entry for a peer, or the zero Member if there is none.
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

// dial connects to a peer at the address known from gossip, because the peer's identifier may contain a host
// name that only the peer can resolve.
func (n *Node) dial(ctx context.Context, network, identifier string) (net.Conn, error) {
	return (&net.Dialer{Timeout: orderTimeout}).DialContext(ctx, network, n.dialAddress(identifier))
}

func (n *Node) dialAddress(identifier string) string {
	return cmp.Or(n.member(identifier).Addr, identifier)
}

// reasons holds the texts that the process history shows for orders that the cluster issues by itself.
var reasons = map[cluster.CauseKind]string{
	cluster.BySequence: "the cluster's sequence",
	cluster.ByFailure:  "the cluster restarted the failed process",
	cluster.ByConflict: "the cluster ends a conflict",
	cluster.ByDrain:    "its node is being drained",
	cluster.ByRollout:  "a roll-out is starting the processes that should run",
	cluster.ByScale:    "the scheduler keeps the desired replicas running",
}

// orderReason returns the reason for an order as shown in the process history, or "" if a user requested the
// order.
func orderReason(o cluster.Order) string {
	switch kind := o.Cause.Kind; {
	case kind == cluster.ByFailure && o.Action == cluster.StopProcess:
		return "the cluster handles a failure in its application"
	case kind == cluster.ByFailure && o.Action == cluster.RemoveReplica:
		return "another node tries the failed replica"
	case kind == cluster.ByConflict && o.Action == cluster.RemoveReplica:
		return "another node runs the same replica"
	case kind == cluster.ByScale && o.Action == cluster.RemoveReplica:
		return "the replica is no longer wanted on this node"
	}
	return reasons[o.Cause.Kind]
}

// execute executes an order on this node.
func (n *Node) execute(o cluster.Order) error {
	if n.cfg.BeforeOrder != nil && (o.Action.Starts() || o.Action.Stops()) {
		n.cfg.BeforeOrder(o)
	}
	by := o.Cause.By
	if o.Cause.Kind == cluster.ByFailure {
		by.API = caller.Repair
	}
	ctx := caller.With(context.Background(), by)
	if reason := orderReason(o); reason != "" {
		ctx = caller.WithReason(ctx, caller.ReasonCluster, reason)
	}
	if o.Moved {
		ctx = caller.WithFailover(ctx)
	}
	ctx = carrier.WithStopping(ctx, o.DueDependents())
	if o.Action.ConcernsReplica() {
		return n.executeReplicaOrder(ctx, o)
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
	// The core has already performed all other actions itself.
	return nil
}

func hostOf(identifier string) string {
	host, _, err := net.SplitHostPort(identifier)
	if err != nil {
		return identifier
	}
	return host
}
