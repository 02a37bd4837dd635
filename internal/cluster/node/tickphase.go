package node

import (
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
)

// untilNextTick returns the time from a tick at now to the next one, in a cluster of the given size.
//
// Each node receives the tick of every peer, and waking up costs far more than handling a tick. The nodes of a large
// cluster therefore tick on whole seconds, so that the ticks arrive in groups. Clocks that differ only undo the saving.
func untilNextTick(now time.Time, nodes int) time.Duration {
	if nodes < gossip.NodesPerScaleStep {
		return tickPeriod
	}
	return now.Add(tickPeriod).Round(time.Second).Sub(now)
}
