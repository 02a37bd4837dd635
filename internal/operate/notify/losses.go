package notify

import (
	"context"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// A lossCheck prevents false node_lost events for a receiver that has the option "when". After this node was cut off,
// the check drops the events about peers that have run throughout the partition. The receiver still learns of the
// partition, because those peers have reported this node as lost.
type lossCheck struct {
	contact contact
	// wasCutOff is true if the node has been cut off since its backlog was last empty.
	wasCutOff bool
}

func isLoss(e event) bool { return e.Alarm == config.NotifyNodeLost }

// sendRecords tries to deliver a backlog, without the node_lost events that only a partition has caused.
func (p *Part) sendRecords(ctx context.Context, r *receiver, waiting *backlog, c *lossCheck) error {
	all, now := p.nodes(), time.Now()
	c.contact.observe(all, now)
	c.wasCutOff = c.wasCutOff || all.isCutOff()
	mayHaveFalseLosses := c.wasCutOff && waiting.has(isLoss)
	switch {
	case !mayHaveFalseLosses:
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
