package dashboard

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/plan"
	"github.com/supvisors/supvisors/internal/process"
)

const twoStages = `<application name="shop"><programs>
<program name="db"><start_sequence>1</start_sequence></program>
<program name="web"><start_sequence>2</start_sequence></program></programs></application>`

// A verdict may change although no process of its application does, and the pages must receive that change.
func TestPagesShowTheVerdict(t *testing.T) {
	l := newLab(t, twoStages, "shop:db", "shop:web")
	l.process("n2", "shop:db", process.Starting)
	before := l.view
	l.peerModes("n2", func(m *cluster.Modes) {
		m.Protocol = cluster.CurrentProtocol
		m.Tickets = []cluster.SharedTicket{{Start: plan.Ticket{Process: process.ParseNamespec("shop:web"), Kind: plan.Whole}}}
	})
	change, _ := l.diffViews(before, l.view)
	if !slices.ContainsFunc(change.Applications, func(a Application) bool { return a.Name == "shop" }) {
		t.Error("the change lacks the application")
	}
	if web := l.shown("shop:web"); !web.Pending || !strings.Contains(web.Why, "waits for shop:db to be RUNNING") {
		t.Errorf("got pending %t and %q, want the wait for shop:db", web.Pending, web.Why)
	}
	l.peerModes("n2", func(m *cluster.Modes) { m.Tickets = nil })
	if web := l.shown("shop:web"); web.Pending || web.Why != "" {
		t.Errorf("got pending %t and %q after the end of the wait", web.Pending, web.Why)
	}
}

func TestSequenceEndsBesideAnotherApplication(t *testing.T) {
	l := newLab(t, twoStages, "shop:db", "shop:web", "index")
	l.peerModes("n2", func(m *cluster.Modes) {
		m.Starting = true
		m.Jobs = []string{"index", "shop"}
	})
	l.process("n2", "shop:db", process.Starting, process.Running)
	if l.past.open["shop"] == nil {
		t.Fatal("the sequence has ended between two stages")
	}
	l.peerModes("n2", func(m *cluster.Modes) { m.Jobs = []string{"index"} })
	if l.past.open["shop"] != nil {
		t.Error("the sequence waits for another application")
	}
}

func TestRedistributionAcceptsRequests(t *testing.T) {
	self := &cluster.InstanceView{Modes: cluster.Modes{State: cluster.Distribution, Master: "n1", HasOperated: true}}
	self.Identifier = "n1"
	v := &cluster.View{Self: self, Instances: []*cluster.InstanceView{self}}
	c := renderer{view: v}.cluster(Cluster{Clustered: true})
	if c.State != "DISTRIBUTION" || c.EffectiveState != "OPERATION" {
		t.Errorf("got the state %s and the effective state %s", c.State, c.EffectiveState)
	}
}
