package node

import (
	"encoding/json"
	"errors"
	"net/http"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/legacy"
)

// This file has what only release 0.7 needs or sends. The next release deletes it.

const (
	// release07OrderQuery follows orderListPath. Without it, release 0.7 sends its refusals as texts without a kind.
	release07OrderQuery = "?typed"
	// ordersPath is the URL path to which release 0.7 sends the single order that reloads the rules.
	ordersPath = "/cluster/orders"
)

// convertFromRelease07 sets the kind of a refused stop, which release 0.7 reveals only in the text.
func (r *refusal) convertFromRelease07() {
	if r.Kind == refusedOther && legacy.IsNotRunning(r.Text) {
		r.Kind = refusedNotRunning
	}
}

// serveOrder executes a single order. It responds with 204 on success, or with 409 and the reason if the order was
// rejected or failed.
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
