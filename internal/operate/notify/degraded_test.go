package notify

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	clusterdriver "github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/daemon/clusternode"
	"github.com/supvisors/supvisors/internal/process"
)

// noReplicas is the scheduler of a daemon without replicated programs.
type noReplicas struct{ clusternode.Scheduler }

func (noReplicas) View() *cluster.View                 { return &cluster.View{} }
func (noReplicas) Watch(size int) *clusterdriver.Watch { return new(clusterdriver.Node).Watch(size) }

func TestDegradedIsReportedOnce(t *testing.T) {
	// A state is the view of the node n1. The program is degraded since that second, or not at all if it is 0.
	type state struct {
		master string
		since  int
	}
	for _, tt := range []struct {
		name        string
		hasAppAlone bool
		changes     map[int]state // by second
		want        []int         // the seconds of the reports
	}{
		{name: "Master", changes: map[int]state{1: {master: "n1", since: 1}}, want: []int{31}},
		{name: "follower", changes: map[int]state{1: {master: "n2", since: 1}}},
		{name: "Master lacks the app", hasAppAlone: true, changes: map[int]state{1: {master: "n2", since: 1}}, want: []int{31}},
		{name: "repaired in time", changes: map[int]state{1: {master: "n1", since: 1}, 30: {master: "n1"}}},
		{
			name:    "degraded again",
			changes: map[int]state{1: {master: "n1", since: 1}, 40: {master: "n1"}, 41: {master: "n1", since: 41}},
			want:    []int{31, 71},
		},
		{
			name:    "Master lost before its report",
			changes: map[int]state{1: {master: "n2", since: 1}, 33: {master: "n1", since: 1}},
			want:    []int{33},
		},
		{
			name:    "Master lost after its report",
			changes: map[int]state{1: {master: "n2", since: 1}, 60: {master: "n1", since: 1}},
		},
	} {
		t.Run(tt.name, func(t *testing.T) {
			self := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n1"}}
			program := &cluster.ProgramView{
				Name:     process.Namespec{Group: "shop", Process: "web"},
				Replicas: []cluster.ReplicaView{{Progress: cluster.ReplicaStuck}},
			}
			if tt.hasAppAlone {
				self.State = cluster.InstanceRunning
				program.Offers = []cluster.Offer{{Identifier: "n1", ReplicatedProgram: &process.ReplicatedProgram{Version: 1}}}
			}
			view := &cluster.View{
				Self:      self,
				Instances: []*cluster.InstanceView{self, {Identity: cluster.Identity{Identifier: "n2"}}},
				Programs:  []*cluster.ProgramView{program},
			}
			tracker := newTracker(masterReportTime, nil, time.Unix(0, 0))
			var got []int
			var wakeAt time.Time
			for second := range 200 {
				now := time.Unix(int64(second), 0)
				if s, ok := tt.changes[second]; ok {
					self.Modes.Master = s.master
					program.DegradedSince = time.Time{}
					if s.since > 0 {
						program.DegradedSince = time.Unix(int64(s.since), 0)
					}
				} else if !now.Equal(wakeAt) {
					continue
				}
				report, next := observeDegraded(tracker, view, now)
				wakeAt = next
				for range report {
					got = append(got, second)
				}
			}
			if !slices.Equal(got, tt.want) || !wakeAt.IsZero() {
				t.Errorf("got reports at %v and a timer at %v, want reports at %v and no timer", got, wakeAt, tt.want)
			}
		})
	}
}
