package cluster

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// largeStart returns a Master that has begun to start count processes of the application shop on n3.
func largeStart(t testing.TB, count int) (l *lab, names []string) {
	for i := range count {
		names = append(names, fmt.Sprintf("shop:work_%04d", i))
	}
	l = operation(t,
		`<application name="shop"><programs><program pattern="work_"><identifiers>n3</identifiers><start_sequence>1</start_sequence>
		</program></programs></application>`, nil, names...)
	l.ask(StartApplication{Name: "shop"})
	return l, names
}

func TestGather(t *testing.T) {
	orders := func(effects []Effect) int {
		return len(matching(effects, func(e Effect) bool { _, is := e.(Send); return is }))
	}
	l, names := largeStart(t, defaultBatchThreshold)
	if l.process("n3", names[0], process.Starting); l.c.IsBatching() || orders(l.effects) != 1 {
		t.Errorf("a small application waits: %v", l.effects)
	}

	l, names = largeStart(t, defaultBatchThreshold+1)
	for _, name := range names[:3] {
		if l.process("n3", name, process.Starting); !l.c.IsBatching() || len(l.effects) > 0 {
			t.Fatalf("%s is not gathered: %v", name, l.effects)
		}
	}
	if at, _ := l.c.Deadline(); at != l.now.Add(batchInterval) {
		t.Errorf("the deadline is in %s", at.Sub(l.now))
	}
	if effects := l.wait(batchInterval); orders(effects) != 3 ||
		l.c.View().Application("shop").State != ApplicationStarting {
		t.Errorf("the conclusion: %v", effects)
	}

	l.process("n3", names[0], process.Running)
	if l.process("n3", names[0], process.Exited); l.c.IsBatching() {
		t.Error("a crash waits")
	}
}

// The review of many replicas may take longer than batchInterval, so that each event seems to follow a quiet time.
func TestSlowReviewOfReplicasKeepsBatching(t *testing.T) {
	const threshold = 10
	for copies, wantsBatch := range map[int]bool{threshold: false, threshold + 1: true} {
		l := operation(t, "", func(c *Config) { c.BatchThreshold = threshold })
		var info ProcessInfo
		for i := range copies {
			info = stopped(fmt.Sprintf("shop:web_%d", i))
			info.IsReplica = true
			info.Program = "web"
			info.Index = i
			l.info("n2", info)
		}
		l.wait(batchInterval)
		l.now = l.now.Add(5 * batchInterval)
		end := l.now.Add(batchInterval)
		for _, state := range []process.State{process.Starting, process.Running} {
			l.process("n2", info.Namespec().String(), state)
			if at, _ := l.c.Deadline(); l.c.IsBatching() != wantsBatch || wantsBatch && at != end {
				t.Errorf("%d copies, %s: batching is %t, and the deadline is in %s",
					copies, state, l.c.IsBatching(), at.Sub(l.now))
			}
			l.now = l.now.Add(batchInterval / 2)
		}
		l.process("n2", info.Namespec().String(), process.Stopping)
		if l.c.IsBatching() {
			t.Errorf("%d copies: further events prolong the batch", copies)
		}
	}
}

func TestReplicasCountBeforeTheyArePlaced(t *testing.T) {
	const threshold = 10
	l := operation(t, "", func(c *Config) { c.BatchThreshold = threshold })
	offer := process.ReplicatedProgram{Group: "shop", Program: "web"}
	for _, count := range []int{threshold, threshold + 1, threshold} {
		offer.Count = count
		l.delta("n2", Delta{Replicas: &ReplicaReport{Programs: []process.ReplicatedProgram{offer}}})
		if got := l.c.hasManyReplicas(); got != (count > threshold) {
			t.Errorf("%d pending replicas count as many: %t", count, got)
		}
	}
}

// TestGatherTicks checks that a large cluster batches ticks. A lagging node could not catch up if it reconciled
// after each tick.
func TestGatherTicks(t *testing.T) {
	for many, gathered := range map[int]bool{3 * 3: false, 3*3 - 1: true} {
		l := operation(t, "", func(c *Config) { c.BatchThreshold = many })
		if l.delta("n2", Delta{Tick: &Tick{Counter: 1}}); l.c.IsBatching() != gathered {
			t.Errorf("with Many %d, a tick is gathered: %v", many, !gathered)
		}
	}
}

func TestLargeClusterWaitsLongerForTicks(t *testing.T) {
	l := newLab(t, "", withNodes(2*nodesPerGraceTick))
	l.join("n2")
	ticks := 0
	for ; l.c.byID["n2"].state == InstanceRunning && ticks < 100; ticks++ {
		l.now = l.now.Add(tickPeriod)
		l.step(LocalTick{Tick: Tick{Counter: ticks + 1}})
	}
	if want := 4 + 2; ticks != want { // The normal 4 ticks, as in TestSilentNode, plus 2 grace ticks.
		t.Errorf("the silent node is given up at tick %d, want %d", ticks, want)
	}
}

// TestSightsLeaveViewsAlone checks that changes of Modes.Instances do not modify Views that were taken earlier.
func TestSightsLeaveViewsAlone(t *testing.T) {
	l := operation(t, "", nil)
	l.delta("n2", Delta{ModesChange: &ModesChange{Instances: map[string]InstanceState{"n3": InstanceChecking}}})
	before := l.c.View().Instance("n2").Modes
	if l.c.election.isTopologyAgreed() {
		t.Error("united while n2 checks n3")
	}
	l.delta("n2", Delta{ModesChange: &ModesChange{Instances: map[string]InstanceState{"n3": InstanceRunning}}})
	if now := l.c.View().Instance("n2").Modes; before.Instances["n3"] != InstanceChecking ||
		now.Instances["n3"] != InstanceRunning || !l.c.election.isTopologyAgreed() {
		t.Errorf("n2 saw %v and sees %v; united: %v", before.Instances, now.Instances, l.c.election.isTopologyAgreed())
	}
}
