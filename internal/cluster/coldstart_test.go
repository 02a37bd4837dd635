package cluster

import (
	"fmt"
	"runtime"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// coldStartBytes returns the bytes that a Master allocates for each process during a cold start. Like the driver, it
// takes a View after each Step that leaves no batch open. The clock is simulated, so the result does not depend on the
// machine.
func coldStartBytes(t *testing.T, applications, each int, isOrdered bool) int {
	t.Helper()
	var names []string
	rulesXML := ""
	for i := range applications {
		sequence := 1
		if isOrdered {
			sequence += i
		}
		rulesXML += fmt.Sprintf(`<application name="app_%03d"><start_sequence>%d</start_sequence>
			<starting_strategy>LESS_LOADED</starting_strategy>
			<programs><program pattern="p_"><start_sequence>1</start_sequence></program></programs></application>`,
			i, sequence)
	}
	for i := range applications * each {
		names = append(names, fmt.Sprintf("app_%03d:p_%04d", i/each, i))
	}
	l := newLab(t, rulesXML, nil, names...)
	l.join("n2", names...)
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	var orders []Order
	collect := func() {
		for _, e := range l.effects {
			if send, ok := e.(Send); ok {
				orders = append(orders, send.Order)
			}
		}
		if !l.c.IsBatching() {
			l.c.View()
		}
	}
	l.join("n3", names...)
	collect()
	for range names {
		if len(orders) == 0 {
			l.wait(batchInterval)
			collect()
		}
		if len(orders) == 0 {
			t.Fatal("the Master orders no further start")
		}
		order := orders[0]
		orders = orders[1:]
		for _, state := range []process.State{process.Starting, process.Running} {
			l.now = l.now.Add(150 * time.Microsecond) // A fork takes about twice as long.
			l.process(order.To, order.Namespec.String(), state)
			collect()
		}
	}
	runtime.ReadMemStats(&after)
	return int(after.TotalAlloc-before.TotalAlloc) / len(names)
}

// TestColdStartCost limits the cost of a cold start for each way to group 1,000 processes into applications. It
// counts bytes, because a list that is copied for each event adds few allocations. It must not run in parallel.
func TestColdStartCost(t *testing.T) {
	for _, shape := range []struct {
		applications, each int
		isOrdered          bool
		budget             int
	}{
		{applications: 1, each: 1000, budget: 60_000},
		{applications: 100, each: 10, budget: 60_000},
		{applications: 100, each: 10, isOrdered: true, budget: 150_000},
	} {
		bytes := coldStartBytes(t, shape.applications, shape.each, shape.isOrdered)
		if bytes > shape.budget {
			t.Errorf("%+v: the Master allocates %d bytes for each process, which exceeds the budget", shape, bytes)
		}
		t.Logf("%+v: %d bytes for each process", shape, bytes)
	}
}

// TestSingleChangeIsNotBatched checks that a client finds its own start in the next View, even while the sequence of
// another application runs in a cluster with many processes.
func TestSingleChangeIsNotBatched(t *testing.T) {
	names := []string{"tools:shell"}
	rulesXML := ""
	for i := range 50 {
		rulesXML += fmt.Sprintf(`<application name="app_%02d"><start_sequence>1</start_sequence>
			<programs><program pattern="p_"><start_sequence>1</start_sequence></program></programs></application>`, i)
		for j := range 10 {
			names = append(names, fmt.Sprintf("app_%02d:p_%d", i, j))
		}
	}
	l := newLab(t, rulesXML, nil, names...)
	l.join("n2", names...)
	l.join("n3", names...)
	first := l.c.find(process.ParseNamespec("app_00:p_0")).ticket.node.id.Identifier

	l.process(first, "app_00:p_0", process.Starting)
	if !l.c.IsBatching() {
		t.Error("the progress of a sequence is not batched")
	}
	l.process(first, "tools:shell", process.Starting)
	if l.c.IsBatching() {
		t.Error("the start of a single process is batched")
	}
}
