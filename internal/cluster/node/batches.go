package node

import (
	"context"
	"errors"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// ClaimStops waits until the budget of unavailable replicas lets at least one of the named local replicas stop, and
// returns those that may. They count as unavailable until the caller calls release, which is nil beside an error.
// onWait receives the next replica whenever the reason for its wait changes. See also [cluster.LocalBatchWanted].
func (n *Node) ClaimStops(
	ctx context.Context, names []process.Namespec, terms process.BatchTerms, onWait func(process.Namespec, string),
) (granted []process.Namespec, release func(), err error) {
	watch := n.Watch(1)
	defer watch.Close()
	id := n.lastBatch.Add(1)
	n.inbox.put(cluster.LocalBatchWanted{ID: id, Replicas: names, BatchTerms: terms})
	release = func() { n.inbox.put(cluster.LocalBatchEnded{ID: id}) }
	for reason := ""; ; {
		select {
		case v := <-watch.C:
			switch batch := v.Batches[id]; {
			case len(batch.Granted) > 0:
				return batch.Granted, release, nil
			case batch.Refusal != "":
				release()
				return nil, nil, errors.New(batch.Refusal)
			case batch.Reason != reason:
				reason = batch.Reason
				onWait(batch.Next, reason)
			}
		case <-n.done:
			return nil, nil, ErrShuttingDown
		case <-ctx.Done():
			release()
			return nil, nil, ctx.Err()
		}
	}
}
