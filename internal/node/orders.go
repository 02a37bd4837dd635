package node

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// ordersPath is where a node takes the orders of its peers, as JSON.
	ordersPath = "/cluster/orders"
	// maxReason bounds the text of a refusal, in bytes.
	maxReason = 4096
)

// orderAnswer is what the driver decides about an order of a peer.
type orderAnswer struct {
	refused string // why, "" when it is to be carried out
	order   cluster.Order
}

// Handler serves what peers want of this node: the stream of its changes, and the orders. It is for requests that [Node.Verified] lets through.
func (n *Node) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/cluster/events", func(w http.ResponseWriter, r *http.Request) {
		if s := n.membership.Load(); s != nil {
			s.members.Handler().ServeHTTP(w, r)
			return
		}
		noMember(w)
	})
	mux.HandleFunc(SamplesPath, n.serveSamples)
	mux.HandleFunc("POST "+ordersPath, n.serveOrder)
	mux.HandleFunc("POST "+orderListPath, n.serveOrders)
	mux.Handle(oldOrdersPath, n.oldOrders())
	return mux
}

// serveOrder answers when an order has been tried: 204, or 409 with the reason why it came to nothing.
func (n *Node) serveOrder(w http.ResponseWriter, r *http.Request) {
	var o cluster.Order
	err := json.NewDecoder(r.Body).Decode(&o)
	if err == nil {
		err = checkAction(o)
	}
	if err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	o.To = n.cfg.Core.Self
	switch err := n.takeOrder(o); {
	case errors.Is(err, ErrEnded): // it has not come to that
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case err != nil:
		http.Error(w, err.Error(), http.StatusConflict)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// takeOrder lets the core judge an order of a peer, then carries it out.
func (n *Node) takeOrder(o cluster.Order) error {
	if n.cfg.AuthorizeOrder != nil {
		if err := n.cfg.AuthorizeOrder(o); err != nil {
			return refusal{Text: rpc.AsFault(err).Text, Kind: refusedOther}
		}
	}
	answer := make(chan orderAnswer, 1)
	n.mu.Lock()
	n.nextAsk++
	id := n.nextAsk
	n.judging[id] = answer
	n.mu.Unlock()
	n.inbox.put(cluster.OrderReceived{ID: id, Order: o})
	select {
	case a := <-answer:
		if a.refused != "" {
			return refusal{Text: a.refused, Kind: refusedOther}
		}
		return n.execute(a.order)
	case <-n.done:
		return ErrEnded
	}
}

// judged passes the core's decision about an order on to the goroutine that serves the peer.
func (n *Node) judged(id uint64, a orderAnswer) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.judging[id]; c != nil {
		delete(n.judging, id)
		c <- a
	}
}

// carry has a peer carry an order out. The error is a refusal when it could not, or did not want to.
func (n *Node) carry(ctx context.Context, o cluster.Order) error {
	ctx, cancel := context.WithTimeout(ctx, orderTimeout)
	defer cancel()
	if n.member(o.To).Meta.Orders < singleOrders {
		return n.carryOld(ctx, o)
	}
	body, err := json.Marshal(o)
	if err != nil {
		return err
	}
	resp, err := n.ask(ctx, n.orderClient, http.MethodPost, o.To, ordersPath, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	text, err := io.ReadAll(io.LimitReader(resp.Body, maxReason))
	switch {
	case resp.StatusCode == http.StatusConflict:
		return legacyRefusal(strings.TrimSpace(string(text)))
	case err == nil && resp.StatusCode != http.StatusNoContent:
		err = errors.New(resp.Status + ": " + strings.TrimSpace(string(text)))
	}
	return err
}
