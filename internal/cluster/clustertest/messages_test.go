package clustertest

import (
	"fmt"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rules"
)

// countMessages returns the messages between the nodes of a cluster for each of several events. The ticks count as
// other messages only for the minute at rest.
func countMessages(t testing.TB, size int) map[string]messageCounts {
	cfg := Config{Seed: 1, Core: cluster.Config{Strict: true, SyncTimeout: 15 * time.Second}}
	cfg.Core.Sync[rules.SyncStrict] = true
	cfg.Core.Sync[rules.SyncTimeout] = true
	for i := range size {
		cfg.Nodes = append(cfg.Nodes, fmt.Sprintf("n%04d", i))
	}
	w := New(cfg)
	w.Quiet()
	counts := map[string]messageCounts{}
	count := func(event string, cause func()) {
		w.sent = messageCounts{countsBytes: true}
		cause()
		w.Run(time.Minute)
		if err := w.CheckSettled(); err != nil {
			t.Fatalf("%s: %v", event, err)
		}
		counts[event] = w.sent
	}
	count("launch", func() {
		for _, n := range w.nodes {
			n.Start()
		}
	})
	count("minute", func() {})
	counts["minute"] = messageCounts{others: w.sent.others + w.sent.ticks}
	count("loss", w.nodes[size-1].Kill)
	count("return", w.nodes[size-1].Start)
	count("election", w.nodes[0].Kill)
	return counts
}

// TestMessagesPerPair checks that two nodes exchange no more messages because their cluster is larger. A launch is
// the exception, since it is a return of every node.
func TestMessagesPerPair(t *testing.T) {
	const small, large = 6, 18
	few, many := countMessages(t, small), countMessages(t, large)
	for _, event := range []string{"minute", "loss", "return", "election"} {
		before := float64(few[event].others) / (small * (small - 1))
		after := float64(many[event].others) / (large * (large - 1))
		if after == 0 || after > 1.5*before {
			t.Errorf("%s: %.1f messages for each pair of %d nodes, and %.1f of %d", event, before, small, after, large)
		}
	}
}

// TestBytesPerPair checks that the bytes for a loss or a return grow no faster than the square of the nodes, both below
// and above the size at which nodes hold back their observations.
func TestBytesPerPair(t *testing.T) {
	const small = 8
	few := countMessages(t, small)
	for _, large := range []int{20, 32} {
		many := countMessages(t, large)
		for _, event := range []string{"loss", "return", "election"} {
			// All nodes but one report the event to each other.
			before := few[event].bytes / ((small - 1) * (small - 2))
			after := many[event].bytes / ((large - 1) * (large - 2))
			if after == 0 || after > before*11/10 {
				t.Errorf("%s: %d bytes for each pair of %d nodes, and %d of %d", event, before, small, after, large)
			}
		}
	}
}

// BenchmarkMessages reports the counts in contributing/benchmarks.md.
func BenchmarkMessages(b *testing.B) {
	for _, size := range []int{10, 30, 100} {
		b.Run(fmt.Sprint(size), func(b *testing.B) {
			for b.Loop() {
				for event, count := range countMessages(b, size) {
					b.ReportMetric(float64(count.others), "messages/"+event)
					b.ReportMetric(float64(count.bytes), "B/"+event)
				}
			}
		})
	}
}
