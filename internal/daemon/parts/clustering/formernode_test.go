package clustering

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
)

func TestStoredRecordTellsWhenNodeLeft(t *testing.T) {
	var never time.Time
	early, middle, late := time.Unix(1, 0), time.Unix(2, 0), time.Unix(3, 0)
	unregistered := clusternode.Joining{Availability: cluster.Withdrawn, Since: middle}
	for _, tt := range []struct {
		name    string
		record  availabilityRecord
		joining clusternode.Joining
		want    time.Time
	}{
		{name: "a member", want: never},
		{name: "only unregistered", joining: unregistered, want: never},
		{name: "unregistered with removeNode", record: availabilityRecord{Left: early}, joining: unregistered, want: early},
		{name: "removed, then restarted", record: availabilityRecord{Removed: true, Since: late, Left: early}, want: early},
		{name: "removed by 0.6", record: availabilityRecord{Removed: true, Since: late}, want: late},
		{name: "removed by 0.6 with the agent API", record: availabilityRecord{Since: late}, joining: unregistered, want: late},
		{name: "then registered again", record: availabilityRecord{Since: early}, want: never},
		{name: "and then only unregistered", record: availabilityRecord{Since: early}, joining: unregistered, want: never},
		{name: "drained", record: availabilityRecord{Drained: true, Since: late}, joining: unregistered, want: never},
	} {
		if got := tt.record.leftAt(tt.joining); !got.Equal(tt.want) {
			t.Errorf("%s: the node left at %v, want %v", tt.name, got, tt.want)
		}
	}
}
