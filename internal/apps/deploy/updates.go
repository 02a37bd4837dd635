package deploy

import (
	"encoding/json"
	"errors"
	"net/http"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/rpc"
)

// This file carries the updates of the core between nodes.

// An update that is not urgent waits for delayPerNode for each receiver beyond the first undelayedNodes, but at most for
// maxUpdateDelay. So the rate of such updates does not grow with the cluster.
const (
	undelayedNodes = 4
	delayPerNode   = 200 * time.Millisecond
	maxUpdateDelay = 5 * time.Second
)

func (d *driver) handleUpdate(w http.ResponseWriter, r *http.Request) {
	var update rollout.Update
	isAccepted := false
	from := d.view().Instance(gossip.PeerOf(r.Context()))
	switch err := json.NewDecoder(r.Body).Decode(&update); {
	case err != nil:
		http.Error(w, err.Error(), http.StatusBadRequest)
	case from == nil || from.Nick != update.From || from.NickOwner != "":
		http.Error(w, "the sender is not known under this nick: "+
			"check that each node has a unique name", http.StatusConflict)
	case !d.dispatch(func(c *rollout.Core) { isAccepted = c.Receive(update) }):
		http.Error(w, "the daemon is shutting down", http.StatusServiceUnavailable)
	case !isAccepted:
		http.Error(w, "the previous update is missing: send the full state", http.StatusPreconditionFailed)
	default:
		w.WriteHeader(http.StatusNoContent)
	}
}

// notify sends an update to a node in the background. The caller must hold mu.
func (d *driver) notify(node string) {
	if _, isSending := d.pendingUpdates[node]; !isSending {
		d.work.Go(func() { d.sendUpdates(node) })
	}
	d.pendingUpdates[node] = true
	delete(d.delayedUpdates, node)
}

// notifyLater sends an update after a delay to those of the nodes that get none until then. The caller must hold mu.
func (d *driver) notifyLater(nodes []string) {
	if len(nodes) > 0 && d.delayedUpdates == nil {
		d.delayedUpdates = map[string]bool{}
		delay := min(time.Duration(len(nodes)-undelayedNodes)*delayPerNode, maxUpdateDelay)
		d.work.Go(func() { d.sendDelayedUpdates(delay) })
	}
	for _, node := range nodes {
		d.delayedUpdates[node] = true
	}
}

func (d *driver) sendDelayedUpdates(delay time.Duration) {
	select {
	case <-time.After(delay):
	case <-d.ctx.Done():
		return
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	for node := range d.delayedUpdates {
		d.notify(node)
	}
	d.delayedUpdates = nil
}

// sendUpdates sends the latest roll-out state to a node until no update is pending. It gives up on a node that
// is down only after peerStartupWait, because the node may be up before the cluster reports that.
func (d *driver) sendUpdates(node string) {
	pause, begin := firstRetry, time.Now()
	for isRetry := false; ; {
		m, isDue := d.nextMessage(node, isRetry)
		if !isDue {
			return
		}
		err := d.deliver(m)
		status, isRefused := errors.AsType[*rpc.StatusError](err)
		isRetry = false
		switch {
		case err == nil:
		case isRefused && m.Update.IsPartial(): // The node lacks the base, perhaps because it has restarted.
			isRetry = true
		case isRefused && (status.Code == http.StatusNotFound || status.Code == http.StatusForbidden):
			d.dispatch(func(c *rollout.Core) { c.MarkRefusing(node) })
		case time.Since(begin) < peerStartupWait || slices.Contains(d.members(d.view()).up, node):
			select {
			case <-time.After(pause):
			case <-d.ctx.Done():
			}
			pause = min(2*pause, lastRetry)
			isRetry = true
		}
	}
}

// nextMessage returns the message that is due for a node. If there is none, sendUpdates must end.
func (d *driver) nextMessage(node string, isRetry bool) (m rollout.Message, isDue bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if !isRetry && !d.pendingUpdates[node] || d.ctx.Err() != nil {
		delete(d.pendingUpdates, node)
		return m, false
	}
	d.pendingUpdates[node] = false
	return d.core.MessageFor(node), true
}

// deliver makes one attempt to send a message.
func (d *driver) deliver(m rollout.Message) error {
	ctx, cancel := transit.WithTimeout(d.ctx, peerTimeout)
	defer cancel()
	if err := d.deps.Cluster.PostJSON(ctx, d.identifier(m.To), updatePath, m.Update); err != nil {
		return err
	}
	d.mu.Lock()
	defer d.mu.Unlock()
	d.core.Delivered(m)
	return nil
}
