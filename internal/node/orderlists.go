package node

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
)

// One request carries several orders, or a cluster on slow lines would need a round trip for each. The peer answers each as it has tried it.

const (
	// orderListPath is where a node takes lists of orders.
	orderListPath = "/cluster/orders/list"
	// singleOrders and listsOfOrders are what gossip tells of how a node takes orders; see gossip.Meta.
	singleOrders, listsOfOrders = 1, 2
)

// serveOrders writes the result of each order. If the daemon becomes another image meanwhile, it leaves the rest to that.
func (n *Node) serveOrders(w http.ResponseWriter, r *http.Request) {
	var orders []cluster.Order
	err := json.NewDecoder(r.Body).Decode(&orders)
	for _, o := range orders {
		err = errors.Join(err, checkAction(o))
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	rc, answers := http.NewResponseController(w), json.NewEncoder(w)
	typed := r.URL.Query().Has(typedRefusalsParam)
	for i, o := range orders {
		if i > 0 && r.Context().Err() != nil {
			return
		}
		o.To = n.cfg.Core.Self
		err := n.takeOrder(o)
		if errors.Is(err, ErrEnded) {
			return
		}
		if answers.Encode(encodeOrderResult(err, typed)) != nil || rc.Flush() != nil {
			return
		}
	}
}

func checkAction(o cluster.Order) error {
	if o.Action < cluster.StartProcess || o.Action > cluster.ReadRules {
		return fmt.Errorf("unknown action %d", o.Action)
	}
	return nil
}

// carryAll has a peer carry orders out, by as few requests as it allows.
func (n *Node) carryAll(ctx context.Context, orders []cluster.Order, ended func(cluster.Order, error)) {
	for len(orders) > 0 {
		if n.member(orders[0].To).Meta.Orders < listsOfOrders {
			ended(orders[0], n.carry(ctx, orders[0]))
			orders = orders[1:]
			continue
		}
		answered, err := n.carryList(ctx, orders, ended)
		orders = orders[answered:]
		if err != nil {
			for _, o := range orders {
				ended(o, err)
			}
			return
		}
	}
}

// carryList has a peer carry orders out by one request, and returns how many it has answered. Without an error, the others can be sent again.
func (n *Node) carryList(ctx context.Context, orders []cluster.Order, ended func(cluster.Order, error)) (answered int, err error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	patience := time.AfterFunc(orderTimeout, cancel)
	defer func() {
		if !patience.Stop() {
			err = errors.New("it does not answer")
		}
	}()
	body, err := json.Marshal(orders)
	if err != nil {
		return 0, err
	}
	resp, err := n.ask(ctx, n.orderClient, http.MethodPost, orders[0].To, orderListPath+"?"+typedRefusalsParam, body)
	if err != nil {
		return 0, err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		text, _ := io.ReadAll(io.LimitReader(resp.Body, maxReason)) // the status tells enough
		return 0, errors.New(resp.Status + ": " + strings.TrimSpace(string(text)))
	}
	answers := json.NewDecoder(io.LimitReader(resp.Body, int64(len(orders)*maxReason)))
	for i, o := range orders {
		var refused refusal
		if err := answers.Decode(&refused); err == io.EOF && i > 0 {
			return i, nil
		} else if err != nil {
			return i, err
		}
		patience.Reset(orderTimeout)
		if refused.Text == "" {
			ended(o, nil)
		} else {
			ended(o, refused)
		}
	}
	return len(orders), nil
}

// hold keeps an order for the next image of the daemon.
func (n *Node) hold(o cluster.Order) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.held = append(n.held, o)
	n.orders.Add(-1)
}

// takeHeld returns the orders that the image before has left.
func (n *Node) takeHeld() []cluster.Order {
	n.mu.Lock()
	defer n.mu.Unlock()
	orders := n.held
	n.held = nil
	return orders
}
