package notify

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// A lossCheck keeps a node that was cut off from sending the event node_lost about peers that have run all the time. The
// other side of the cut has sent the event about this node. It serves a receiver that lists its events.
type lossCheck struct {
	contact contact
	// wasCutOff is true if the node has been cut off since its backlog was last empty.
	wasCutOff bool
}

func isLoss(e event) bool { return e.Alarm == config.NotifyNodeLost }

// sendRecords tries to deliver a backlog, without the losses that have turned out to be a cut link.
func (p *Part) sendRecords(ctx context.Context, r *receiver, waiting *backlog, c *lossCheck) error {
	all, now := p.nodes(), time.Now()
	c.contact.observe(all, now)
	c.wasCutOff = c.wasCutOff || all.isCutOff()
	switch {
	case !c.wasCutOff || !waiting.has(isLoss):
	case c.contact.isIsolated:
		if err := p.confirmIsolation(ctx, r, &c.contact); err != nil {
			return err
		}
	case len(all.findAbsent()) > 0 && !c.contact.meetingEnd(all, now).IsZero(): // The peers return one by one.
		return errMeeting
	default:
		witnesses := c.contact.findWitnesses(all)
		waiting.remove(func(e event) bool { return isLoss(e) && slices.Contains(witnesses, e.Name) })
	}
	if waiting.empty() {
		r.lastError.Store(nil)
	} else if err := waiting.send(); err != nil {
		return err
	}
	c.wasCutOff = false
	return nil
}
