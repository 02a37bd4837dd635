package clustering

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state/history"
)

// TestNodesInHistory checks that the Master records node state changes with their reason, and raises an alarm
// only for changes that no user requested. The next Master records the departure of the previous one.
func TestNodesInHistory(t *testing.T) {
	log, err := history.Open("", history.Limits{Bytes: 1 << 20, Days: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	d := newDecisions(&resources{Deps: Deps{History: log}})
	v := &cluster.View{}
	for _, nick := range []string{"n1", "n2", "n3", "n4"} {
		v.Instances = append(v.Instances, &cluster.InstanceView{Identity: cluster.Identity{Identifier: nick,
			Nick: nick}})
	}
	look := func(master string, node int, why cluster.DownReason) {
		next := *v
		self := *v.Instances[0]
		self.Modes.Master = master
		next.Self, next.Instances = &self, append([]*cluster.InstanceView{&self}, v.Instances[1:]...)
		happens := func(f cluster.Fact) {
			f.Number = uint64(len(next.Facts) + 1)
			next.Facts = append(slices.Clip(next.Facts), f)
		}
		if why.Kind != cluster.Present {
			happens(cluster.Fact{Node: v.Instances[node].Identity, DownReason: why})
		}
		if v.Self == nil || v.Self.Modes.Master != master {
			happens(cluster.Fact{Kind: cluster.MasterChanged, Node: cluster.Identity{Identifier: master, Nick: master}})
		}
		v = &next
		d.recordNodeChanges(v)
	}
	alice := caller.Caller{User: "alice"}
	// While n2 is the Master, this node records nothing.
	look("n2", 3, cluster.DownReason{Kind: cluster.WasLost})
	look("", 1, cluster.DownReason{Kind: cluster.WasShutDown, By: alice})
	look("n1", 0, cluster.DownReason{})
	look("n1", 2, cluster.DownReason{Kind: cluster.WasLost, Reason: "it does not respond"})
	var got []string
	for _, r := range log.Select(history.Query{Limit: 10}) {
		got = append(got, r.Text+" "+r.User+" "+r.Alarm)
	}
	if want := []string{"n2 was shut down by alice alice ", "n1 is the Master, after n2  ",
		"n3 is lost: it does not respond  " + config.NotifyNodeLost}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func TestSilentNodeIsLostOnlyIfNoPeerReachesIt(t *testing.T) {
	log, err := history.Open("", history.Limits{Bytes: 1 << 20, Days: 1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	defer log.Close()
	d := newDecisions(&resources{Deps: Deps{History: log}})
	self := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n1"}, Modes: cluster.Modes{Master: "n1"}}
	peer := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n2"}, State: cluster.InstanceRunning}
	silent := &cluster.InstanceView{Identity: cluster.Identity{Identifier: "n3"}, State: cluster.InstanceStopped}
	silent.DownReason.Kind = cluster.IsUnresponsive
	v := &cluster.View{Self: self, Instances: []*cluster.InstanceView{self, peer, silent}}
	v.Facts = []cluster.Fact{{Number: 1, Node: silent.Identity, DownReason: silent.DownReason}}
	for want, state := range []cluster.InstanceState{cluster.InstanceRunning, cluster.InstanceStopped} {
		peer.Modes.Instances = map[string]cluster.InstanceState{"n3": state}
		d.recordNodeChanges(v)
		d.recordNodeChanges(v)
		alarms := slices.DeleteFunc(log.Select(history.Query{Limit: 10}), func(r history.Record) bool { return r.Alarm == "" })
		if len(alarms) != want {
			t.Errorf("while the peer sees the node as %s, got the alarms %v, want %d", state, alarms, want)
		}
	}
}
