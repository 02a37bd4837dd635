package leases

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestHasMovedJob(t *testing.T) {
	withoutNodes := &cluster.View{}
	for before, want := range map[placement]bool{
		{}:                                  true,
		{runsOn: "n2"}:                      true,
		{isUnplaced: true, lostNodes: "n2"}: false,
	} {
		var p policy
		p.placements.Store(&map[process.Namespec]placement{reportJob: before})
		if got := p.hasMovedJob(withoutNodes); got != want {
			t.Errorf("after %+v, got %v, want %v", before, got, want)
		}
	}
}
