package cluster

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestFactsOfEachKind checks one fact of each kind except ParticipationChanged, which TestDownReasons covers.
func TestFactsOfEachKind(t *testing.T) {
	for _, tt := range []struct {
		name string
		do   func(l *lab)
		want []string
	}{
		{"a node is drained", func(l *lab) { l.stand("n2", Draining) }, []string{"n2 is DRAINING"}},
		{"a node ends", func(l *lab) {
			l.delta("n2", Delta{Shutdown: &NodeShutdown{}})
			l.stand("n2", Reserved)
		}, nil},
		{"a second copy comes and goes", func(l *lab) {
			l.process("n1", "shop:web", process.Starting, process.Running)
			l.process("n2", "shop:web", process.Starting, process.Running)
			l.process("n2", "shop:web", process.Stopping, process.Stopped)
		}, []string{"shop:web is STARTING on n1", "shop:web is RUNNING on n1", "shop:web is STARTING on n2",
			"shop:web is up more than once: on n1 and n2",
			"the cluster is in CONCILIATION", "shop:web is RUNNING on n2", "shop:web is STOPPING on n2",
			"shop:web is STOPPED on n2",
			"shop:web is not in conflict any more", "the cluster is in OPERATION"}},
		{"a start fails everywhere", func(l *lab) {
			l.step(LocalAvailability{Availability: Draining})
			l.stand("n2", Draining)
			l.stand("n3", Draining)
			l.ask(StartProcesses{Namespec: "shop:web"})
		}, []string{"n1 is DRAINING", "n2 is DRAINING", "n3 is DRAINING", "shop:web is FATAL: No resource available"}},
		{"a program comes and goes", func(l *lab) {
			l.delta("n2", Delta{Process: &ProcessInfo{Group: "tools", Name: "probe", State: process.Running}})
			l.delta("n2", Delta{Removed: &process.Namespec{Group: "tools", Process: "probe"}})
		}, []string{"tools is configured", "tools:probe is RUNNING on n2",
			"tools:probe is not configured on n2 any more", "tools is not configured any more"}},
		{"the Master leaves", func(l *lab) {
			l.step(LocalAvailability{Availability: Withdrawn})
		}, []string{"n1 is WITHDRAWN", "there is no Master", "the cluster is in OFF"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := operation(t, `<application name="shop"><programs><program name="web"/></programs></application>`, nil,
				"shop:web")
			var read uint64
			l.c.View().UnreadFacts(&read)
			tt.do(l)
			var got []string
			for _, f := range l.c.View().UnreadFacts(&read) {
				if f.Kind != ParticipationChanged {
					got = append(got, f.String())
				}
			}
			if !slices.Equal(got, tt.want) {
				t.Errorf("got %q, want %q", got, tt.want)
			}
		})
	}
}

func TestFactsUnderSteadyLoad(t *testing.T) {
	const retainedTicks = int(factRetention/tickPeriod) + 1
	for perTick, want := range map[int]int{
		minFacts:        retainedTicks * minFacts,
		maxFacts / 2:    maxFacts,
		maxFacts + 1000: maxFacts + 1000, // No consumer has seen these yet.
	} {
		var c Core
		for range 2 * retainedTicks {
			c.now = c.now.Add(tickPeriod)
			for range perTick {
				c.recordFact(Fact{})
			}
			c.dropFacts()
		}
		if len(c.facts) != want {
			t.Errorf("with %d facts for each tick, %d are kept, want %d", perTick, len(c.facts), want)
		}
	}
}
