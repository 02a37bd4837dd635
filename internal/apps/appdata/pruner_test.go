package appdata

import (
	"testing"
	"time"
)

func TestSmallSnapshotsOutlastBriefLackOfSpace(t *testing.T) {
	p := &pruner{sizes: map[string]measuredSnapshots{"blog": {size: 8000}, "shop": {size: 1e9}}}
	all := []ratedSnapshot{{app: "blog", worth: ofRetry}, {app: "shop", worth: ofSuccess}}
	now := time.Now()
	for i, step := range []struct {
		needsSpace bool
		want       int
	}{
		{needsSpace: true, want: 1},
		{needsSpace: false, want: -1},
		{needsSpace: true, want: 1},
		{needsSpace: true, want: 0},
	} {
		if got := p.chooseNext(all, step.needsSpace, now); got != step.want {
			t.Errorf("step %d drops the snapshot %d, want %d", i, got, step.want)
		}
		now = now.Add(smallGrace)
	}
}
