package clustering

import (
	"errors"
	"io/fs"

	"github.com/supvisors/supvisors/internal/cluster"
)

// frozenFile is the file in the state folder that stores frozenRecords.
const frozenFile = "frozen.json"

// frozenRecords lists the unreachable peers that may still run processes with partition_policy=FREEZE.
type frozenRecords struct {
	Frozen []cluster.Frozen `json:"frozen"`
}

func (c *NodePart) loadFrozen() []cluster.Frozen {
	var records frozenRecords
	if err := c.deps.State.Load(frozenFile, &records); err != nil && !errors.Is(err, fs.ErrNotExist) {
		c.deps.Cluster.Log.Warn("cannot read a state file, "+
			"so it is not known which lost nodes may run the processes under FREEZE", "error", err)
	}
	return records.Frozen
}

func (c *NodePart) saveFrozen(list []cluster.Frozen) {
	c.deps.State.Keep(frozenFile, frozenRecords{Frozen: list})
}
