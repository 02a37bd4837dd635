package discovery

import (
	"net/netip"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
)

type fixedCluster struct{ view *cluster.View }

func (c fixedCluster) View() *cluster.View { return c.view }

func (fixedCluster) Addresses() map[string]netip.Addr {
	return map[string]netip.Addr{"n2": netip.MustParseAddr("10.0.0.2")}
}

// TestSnapshot checks what the node n1 knows about the service db, which the node n2 offers.
func TestSnapshot(t *testing.T) {
	type node = *cluster.InstanceView
	type info = *cluster.ProcessInfo
	const stopped = cluster.InstanceStopped
	for _, tt := range []struct {
		name, want string
		change     func(n2, n3 node, db info)
	}{
		{name: "running", want: "10.0.0.2", change: func(_, _ node, _ info) {}},
		{name: "moving address", want: "10.0.0.50", change: func(_, _ node, db info) {
			db.ServiceIPs = "10.0.0.50 fd00::50"
		}},
		{name: "unhealthy", want: "none", change: func(_, _ node, db info) { db.Unhealthy = "no answer" }},
		{name: "all are unready", want: "10.0.0.2", change: func(_, _ node, db info) {
			db.Unhealthy, db.IsUnready = "no answer", true
		}},
		{name: "cut off", want: "unknown", change: func(n2, n3 node, _ info) { n2.State, n3.State = stopped, stopped }},
		{name: "n3 still hears it", want: "unknown", change: func(n2, _ node, _ info) { n2.State = stopped }},
		{name: "n3 has lost it too", want: "none", change: func(n2, n3 node, _ info) {
			n2.State, n3.Modes.Instances["n2"] = stopped, stopped
		}},
		{name: "n3 has just started too", want: "unknown", change: func(n2, n3 node, _ info) {
			n2.State, n2.TickAt, n3.Modes = stopped, time.Time{}, cluster.Modes{State: cluster.Synchronization}
		}},
		{name: "shut down", want: "none", change: func(n2, n3 node, _ info) {
			n2.State, n3.State, n2.DownReason.Kind = stopped, stopped, cluster.WasShutDown
		}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			v := &cluster.View{}
			for _, nick := range []string{"n1", "n2", "n3"} {
				v.Instances = append(v.Instances, &cluster.InstanceView{
					Identity: cluster.Identity{Identifier: nick, Nick: nick},
					State:    cluster.InstanceRunning,
					TickAt:   time.Now(),
					Modes: cluster.Modes{State: cluster.Operation,
						Instances: map[string]cluster.InstanceState{"n2": cluster.InstanceRunning}},
				})
			}
			db := &cluster.ProcessInfo{State: process.Running, Services: "db:5432"}
			p := &cluster.ProcessView{Infos: []cluster.ProcessAt{{Identifier: "n2", Info: db}}}
			v.Self, v.Applications = v.Instances[0], []*cluster.ApplicationView{{Processes: []*cluster.ProcessView{p}}}
			tt.change(v.Instances[1], v.Instances[2], db)

			c := fixedCluster{view: v}
			s := New("n1", func() []supervisor.Process { return nil }, c, c.View).Snapshot()
			got := "none"
			if s.IsUnknown("db") {
				got = "unknown"
			} else if endpoints := s.Services["db"]; len(endpoints) > 0 {
				got = endpoints[0].Address
			}
			if got != tt.want {
				t.Errorf("got %s, want %s", got, tt.want)
			}
			last := s.WithLastKnown(Services{"db": {{Node: "n1"}, {Node: "n2"}}})["db"]
			if got, want := len(last) == 1, tt.want != "none"; got != want {
				t.Errorf("last known endpoints: got %v, want one: %v", last, want)
			}
		})
	}
}
