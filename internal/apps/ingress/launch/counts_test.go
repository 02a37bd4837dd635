package launch

import (
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/apps/ingress/route"
)

func TestFilterForgetsReplicasAfterTheirLastRequests(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		filter := countFilter{}
		var sent route.Counts
		deploy := func(version int) {
			filter.admit(&route.Table{Programs: []route.Program{{
				RequestTimeout: time.Hour,
				Replicas:       []route.Replica{{Name: "web_0", Version: version}},
			}}})
			sent.Replicas = append(sent.Replicas, route.ReplicaCounts{Replica: "web_0", Version: version})
		}
		for version := range 100 {
			deploy(version)
			time.Sleep(24 * time.Hour)
		}
		deploy(100)
		time.Sleep(time.Hour) // The last request at version 99 times out now.
		deploy(101)
		if got, want := filter.apply(sent).Replicas, sent.Replicas[99:]; !slices.Equal(got, want) {
			t.Errorf("the counts are %+v, want %+v", got, want)
		}
		if len(filter) != 4 {
			t.Errorf("the filter has %d entries, want the program and three versions", len(filter))
		}
	})
}
