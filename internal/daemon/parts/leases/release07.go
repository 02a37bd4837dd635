package leases

import (
	"encoding/json"
	"net/http"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/lease"
)

// This file has what only release 0.7 needs. The next release deletes it.

// messagesPath accepts a JSON list of lease messages. Release 0.7 sends such lists for a minute after a node has
// refused its request for a link.
const messagesPath = "/cluster/leases"

func (p *Part) receiveBatch(w http.ResponseWriter, r *http.Request) {
	var messages []lease.Message
	if err := json.NewDecoder(r.Body).Decode(&messages); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	if from := p.nickOf(r); from == "" || slices.ContainsFunc(messages,
		func(m lease.Message) bool { return m.From != from }) {
		http.Error(w, "the sender is not known under this nick: "+
			"check that each node has a unique name", http.StatusConflict)
		return
	}
	for _, m := range messages {
		p.handleMessages([]lease.Message{m})
	}
	w.WriteHeader(http.StatusNoContent)
}

// mayHaveRelease07 reports whether a node runs release 0.7. While the local node is still looking for its peers, that is
// also assumed of each peer that does not run yet.
func mayHaveRelease07(view *cluster.View) bool {
	isStarting := view.CheckFromDistribution() != nil
	return slices.ContainsFunc(view.Instances, func(n *cluster.InstanceView) bool {
		return n.Modes.Protocol == cluster.PreviousProtocol || isStarting && n.State != cluster.InstanceRunning
	})
}
