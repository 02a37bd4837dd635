package node

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/rpcorder"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

const (
	// ordersPath is the URL path at which a node accepts single JSON orders from its peers.
	ordersPath = "/cluster/orders"
	// maxReason is the maximum length in bytes of the text with which a peer rejects a request.
	maxReason = 4096
)

// orderDecision is the core's decision about an order from a peer.
type orderDecision struct {
	// refused is the reason for rejecting the order, or "" if the order must be executed.
	refused string
	order   cluster.Order
}

// Handler returns the handler for requests from peers: this node's log stream, its statistics, and orders. It
// must be wrapped in [Node.Verified].
func (n *Node) Handler() http.Handler {
	mux := http.NewServeMux()
	mux.HandleFunc("/cluster/events", func(w http.ResponseWriter, r *http.Request) {
		if s := n.membership.Load(); s != nil {
			s.members.Handler().ServeHTTP(w, r)
			return
		}
		respondNotMember(w)
	})
	mux.HandleFunc(SamplesPath, n.serveSamples)
	mux.HandleFunc("POST "+ordersPath, n.serveOrder)
	mux.HandleFunc("POST "+orderListPath, n.serveOrders)
	mux.Handle(rpcorder.Path, n.oldOrders())
	return mux
}

// serveOrder executes a single order. It responds with 204 on success, or with 409 and the reason if the order
// was rejected or failed.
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
	switch err := n.handleOrder(o); {
	case errors.Is(err, ErrShuttingDown):
		// The node stopped before it attempted the order.
		http.Error(w, err.Error(), http.StatusServiceUnavailable)
	case err != nil:
		http.Error(w, err.Error(), http.StatusConflict)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// handleOrder asks the core whether to accept an order from a peer, and executes the order if so.
func (n *Node) handleOrder(o cluster.Order) error {
	if n.cfg.AuthorizeOrder != nil {
		if err := n.cfg.AuthorizeOrder(o); err != nil {
			return refusal{Text: rpc.AsFault(err).Text, Kind: refusedOther}
		}
	}
	decision := make(chan orderDecision, 1)
	n.mu.Lock()
	n.lastRequestID++
	id := n.lastRequestID
	n.pendingDecisions[id] = decision
	n.mu.Unlock()
	n.inbox.put(cluster.OrderReceived{ID: id, Order: o})
	select {
	case a := <-decision:
		if a.refused != "" {
			return refusal{Text: a.refused, Kind: refusedOther}
		}
		return n.execute(a.order)
	case <-n.done:
		return ErrShuttingDown
	}
}

// deliverDecision passes the core's decision about an order to the goroutine that serves the peer's request.
func (n *Node) deliverDecision(id uint64, a orderDecision) {
	n.mu.Lock()
	defer n.mu.Unlock()
	if c := n.pendingDecisions[id]; c != nil {
		delete(n.pendingDecisions, id)
		c <- a
	}
}

// deliverOrder sends one order to a peer and waits for the result. The error is a refusal if the peer rejected
// the order or failed to execute it.
func (n *Node) deliverOrder(ctx context.Context, o cluster.Order) error {
	ctx, cancel := transit.WithTimeout(ctx, orderTimeout)
	defer cancel()
	if n.member(o.To).Meta.Orders < singleOrders {
		return n.deliverOldOrder(ctx, o)
	}
	body, err := json.Marshal(o)
	if err != nil {
		return err
	}
	resp, err := n.sendSigned(ctx, n.client, http.MethodPost, o.To, ordersPath, body)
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
