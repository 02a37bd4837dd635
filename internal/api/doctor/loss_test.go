package doctor

import (
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// lossView returns a view in which n0 runs, and each further node is lost with the processes in one element of held.
// The name of a process says what has become of it on n0. The element "?" stands for a node that has never reported.
func lossView(held ...string) *cluster.View {
	self := &cluster.InstanceView{
		Identity: cluster.Identity{Identifier: "n0", Nick: "n0"},
		State:    cluster.InstanceRunning,
	}
	app := &cluster.ApplicationView{Name: "a"}
	app.Rules.Managed = true
	v := &cluster.View{Self: self, Instances: []*cluster.InstanceView{self}, Applications: []*cluster.ApplicationView{app}}
	for index, names := range held {
		nick := "n" + string(rune('1'+index))
		lost := &cluster.InstanceView{
			Identity:   cluster.Identity{Identifier: nick, Nick: nick},
			State:      cluster.InstanceStopped,
			DownReason: cluster.DownReason{Kind: cluster.WasLost},
		}
		v.Instances = append(v.Instances, lost)
		if names == "?" {
			continue
		}
		lost.TickAt = time.Unix(1e9, 0)
		for name := range strings.FieldsSeq(names) {
			lost.DownReason.WasRunning = append(lost.DownReason.WasRunning, process.Namespec{Group: "a", Process: name})
		}
	}
	for name, info := range map[string]*cluster.ProcessInfo{
		"up":       {State: process.Running},
		"up2":      {State: process.Running},
		"starting": {State: process.Starting},
		"backoff":  {State: process.Backoff},
		"sick":     {State: process.Running, Unhealthy: "no answer"},
		"down":     {State: process.Stopped},
		"stopped":  {State: process.Stopped},
		"job":      {State: process.Stopped, Job: true},
		"finished": {State: process.Exited, Expected: true},
		"failed":   {State: process.Exited},
	} {
		p := &cluster.ProcessView{
			Namespec:      process.Namespec{Group: "a", Process: name},
			Infos:         []cluster.ProcessAt{{Identifier: "n0", Info: info}},
			StoppedByUser: name == "stopped",
			State:         info.State,
			Shown:         info.State,
			Expected:      info.Expected,
		}
		if info.State.IsRunning() {
			p.Running = []string{"n0"}
		}
		app.Processes = append(app.Processes, p)
	}
	slices.SortFunc(app.Processes, func(a, b *cluster.ProcessView) int {
		return strings.Compare(a.Namespec.Process, b.Namespec.Process)
	})
	v.Programs = []*cluster.ProgramView{{
		Name:     process.Namespec{Group: "a", Process: "web"},
		Replicas: []cluster.ReplicaView{{Name: process.Namespec{Group: "a", Process: "web_0"}}},
	}}
	return v
}

func TestLoss(t *testing.T) {
	for _, tt := range []struct {
		held   []string
		want   string
		isSafe bool
	}{
		{held: []string{"up up2"}, want: "n1 is lost; its 2 processes run elsewhere", isSafe: true},
		{held: []string{""}, want: "n1 is lost; it ran no processes", isSafe: true},
		{held: []string{"?"}, want: "n1 is lost; it is not known what it ran"},
		{held: []string{"starting"}, want: "n1 is lost; its process is starting elsewhere"},
		{held: []string{"sick"}, want: "n1 is lost; its process is unhealthy (a:sick)"},
		{held: []string{"job"}, want: "n1 is lost; its process was interrupted (a:job)"},
		{held: []string{"web_0"}, want: "n1 is lost; its process is down (a:web_0)"},
		{held: []string{"failed"}, want: "n1 is lost; its process is down (a:failed)"},
		{held: []string{"finished"}, want: "n1 is lost; its process is no longer needed", isSafe: true},
		{held: []string{"stopped removed"}, want: "n1 is lost; its 2 processes are no longer needed", isSafe: true},
		{
			held: []string{"up starting down backoff"},
			want: "n1 is lost; of its 4 processes, 2 are down (a:down and a:backoff), 1 is starting elsewhere and " +
				"1 runs elsewhere",
		},
		{held: []string{"up", "up up2"}, want: "n1 and n2 are lost; their 2 processes run elsewhere", isSafe: true},
		{
			held: []string{"up up2", "?"},
			want: "n1 and n2 are lost; the other 2 processes run elsewhere; it is not known what n2 ran",
		},
		{held: []string{"", "", "", ""}, want: "4 nodes are lost; they ran no processes", isSafe: true},
	} {
		v := lossView(tt.held...)
		if l := AssessLoss(v, v.Instances...); l.String() != tt.want || l.IsSafe() != tt.isSafe {
			t.Errorf("%q: got %q and %t, want %q and %t", tt.held, l, l.IsSafe(), tt.want, tt.isSafe)
		}
	}
}

func TestLossCountsNoCopyAsMoved(t *testing.T) {
	v := lossView("up up2")
	want := func(kind, text string) {
		t.Helper()
		if l := AssessLoss(v, v.Instances...); l.Impact() != text || !l.IsSafe() {
			t.Errorf("%s: got %q and %t, want %q and true", kind, l.Impact(), l.IsSafe(), text)
		}
	}
	v.Applications[0].Rules.Managed = false
	want("plain programs", "its 2 processes do not fail over but have copies on other nodes (a:up and a:up2)")

	program := v.Programs[0]
	program.Replicas[0].Name.Process = "up"
	want("a replica", "of its 2 processes, 1 does not fail over but has a copy on another node (a:up2) and 1 runs elsewhere")

	program.Options.IsOnAllNodes = true
	want("replicas=all", "its 2 processes do not fail over but have copies on other nodes (a:up and a:up2)")
}

func TestImpactOfAbsentNode(t *testing.T) {
	for kind, want := range map[cluster.DownKind]string{
		cluster.WasLost:        "its 2 processes run elsewhere",
		cluster.IsUnresponsive: "the state of its processes is unknown; 1 of 2 nodes are running",
		cluster.Present:        "it is not known what it ran; 1 of 2 nodes are running",
	} {
		v := lossView("up up2")
		v.Instances[1].DownReason.Kind = kind
		found := Nodes(v, Peers{Reached: map[string]error{"n1": syscall.ECONNREFUSED}}, time.Now())
		if len(found) != 1 || found[0].Impact != want {
			t.Errorf("kind %d: got %+v, want the impact %q", kind, found, want)
		}
	}
}
