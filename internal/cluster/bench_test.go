package cluster

import (
	"fmt"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/costtest"
)

const benchRules = `<application pattern="app_"><programs><program pattern="p_"><expected_loading>1</expected_loading></program></programs></application>`

// benchSizes lists the cluster sizes to benchmark. Every node has the same programs, ten per application.
var benchSizes = []struct{ nodes, programs int }{{3, 100}, {50, 20}}

// eachSize runs a benchmark with a Master in OPERATION, once for each size.
func eachSize(b *testing.B, run func(b *testing.B, l *lab)) {
	for _, size := range benchSizes {
		b.Run(fmt.Sprintf("%dx%d", size.nodes, size.programs), func(b *testing.B) {
			programs := make([]string, size.programs)
			for i := range programs {
				programs[i] = fmt.Sprintf("app_%d:p_%02d", i/10, i)
			}
			l := newLab(b, benchRules, withNodes(size.nodes), programs...)
			for _, n := range l.c.nodes[1:] {
				l.join(n.id.Nick, programs...)
			}
			l.wantState(Operation)
			run(b, l)
		})
	}
}

// nextEvents returns a function that moves a process of a peer to its next state on each call.
func nextEvents(l *lab) func() {
	life, n := []process.State{process.Starting, process.Running, process.Stopping, process.Stopped}, 0
	info, seq := stopped("app_0:p_00"), l.seq["n2"]
	return func() {
		info.State = life[n%len(life)]
		info.Now++
		n++
		seq++
		l.c.Step(l.now, PeerDelta{Identifier: "n2", Epoch: "n2#1", Seq: seq, Delta: Delta{Process: &info}})
	}
}

// BenchmarkProcessEvent measures one Step in which a process of a peer changes its state.
func BenchmarkProcessEvent(b *testing.B) {
	eachSize(b, func(b *testing.B, l *lab) {
		next := nextEvents(l)
		for b.Loop() {
			next()
		}
	})
}

// BenchmarkTick measures one local tick in an idle cluster.
func BenchmarkTick(b *testing.B) {
	eachSize(b, func(b *testing.B, l *lab) {
		for n := 0; b.Loop(); n++ {
			l.c.Step(l.now, LocalTick{Tick: Tick{Counter: n}})
		}
	})
}

// BenchmarkView measures a process event followed by a call of View, as the daemon does for each event.
func BenchmarkView(b *testing.B) {
	eachSize(b, func(b *testing.B, l *lab) {
		next := nextEvents(l)
		for b.Loop() {
			next()
			l.c.View()
		}
	})
}

// BenchmarkReport measures building the full Report that a newly connected peer receives.
func BenchmarkReport(b *testing.B) {
	eachSize(b, func(b *testing.B, l *lab) {
		for b.Loop() {
			l.c.Report()
		}
	})
}

// BenchmarkStartApplication measures the start of 2,000 processes on a peer, from the request until all are
// RUNNING.
func BenchmarkStartApplication(b *testing.B) {
	costtest.Guard(b, costtest.Budget{Allocs: 166_000, Calls: 10}, func() {
		l, names := largeStart(b, 2000)
		for _, name := range names {
			l.now = l.now.Add(300 * time.Microsecond) // This is roughly the duration of a fork.
			l.process("n3", name, process.Starting, process.Running)
		}
		if l.wait(batchInterval); l.c.starter.isBusy() {
			b.Fatal("the start has not ended")
		}
	})
}

// BenchmarkLaunch measures one node during the startup of a 50-node cluster. Each peer sends its Report, and
// then one delta for each node that it connects to.
func BenchmarkLaunch(b *testing.B) {
	var changes []*ModesChange
	nodes := newLab(b, "", withNodes(50), "shop:db").c.nodes
	for _, state := range []InstanceState{InstanceChecking, InstanceRunning} {
		for _, seen := range nodes {
			changes = append(changes, &ModesChange{Instances: map[string]InstanceState{seen.id.Identifier: state}})
		}
	}
	costtest.Guard(b, costtest.Budget{Allocs: 17_000, Calls: 10}, func() {
		l := newLab(b, "", withNodes(50), "shop:db")
		for _, n := range l.c.nodes[1:] {
			l.join(n.id.Nick, "shop:db")
			for _, change := range changes {
				l.delta(n.id.Nick, Delta{ModesChange: change})
			}
		}
		if l.wait(batchInterval); !l.c.election.isTopologyAgreed() {
			b.Fatal("the nodes are not united")
		}
	})
}
