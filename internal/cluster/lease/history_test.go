package lease

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/schedule"
)

// restartAll restarts every daemon with its previous histories, except for the first node, which loses them.
func (w *world) restartAll() {
	kept := map[*host]Histories{}
	for _, h := range w.hosts[1:] {
		kept[h] = h.core.View().Histories
	}
	for _, h := range w.hosts {
		h.core = nil
		clear(h.leases)
		clear(h.wants)
	}
	for _, h := range w.hosts {
		w.boot(h)
		h.core.AddHistories(kept[h])
	}
}

// runsJob makes a node request a scheduled run, and reports whether the node gets the lease.
func (w *world) runsJob(h *host, due int64) bool {
	w.want(h, "job", due)
	return w.run(2*w.lease, func() bool { return w.runsOn(h, "job") })
}

func TestFinishedRunSurvivesRestartOfAllNodes(t *testing.T) {
	runScenarios(t, 3, 3, func(w *world, n2 *host) {
		n1, due := w.hosts[0], w.time(n2).Unix
		if !w.runsJob(n2, due) {
			w.violate("n2 does not get the first run")
		}
		first := Tenure{Node: "n2", Token: n2.leases["job"].Token}
		w.stop(n2, "job")
		w.run(time.Second, nil)
		w.restartAll()
		if w.runsJob(n1, due) {
			w.violate("n1 repeats a finished run")
		}
		if !w.runsJob(n1, due+1) {
			w.violate("n1 does not get the next run")
		}
		if got := n1.core.View().Histories["job"].Predecessor(n1.leases["job"].Token); got != first {
			w.violate("the previous owner is %+v, want %+v", got, first)
		}
	})
}

func TestJobRunsAfterClockWasAhead(t *testing.T) {
	runScenarios(t, 3, 3, func(w *world, n2 *host) {
		due := w.time(n2).Unix
		for _, next := range []int64{due + 3600, due} {
			if !w.runsJob(n2, next) {
				w.violate("n2 does not get the run that is due in %d s", next-due)
			}
			w.stop(n2, "job")
			w.run(time.Second, nil)
		}
		if w.runsJob(w.hosts[0], due) {
			w.violate("n1 repeats the first run after the correction")
		}
	})
}

func TestInterruptedRunIsRepeated(t *testing.T) {
	runScenarios(t, 3, 3, func(w *world, n2 *host) {
		due := w.time(n2).Unix
		w.runsJob(n2, due)
		n2.core.Interrupt("job", n2.leases["job"].Token)
		w.stop(n2, "job")
		if !w.runsJob(w.hosts[2], due) {
			w.violate("n3 does not get the interrupted run")
		}
	})
}

func TestStoppedJobGetsNoLease(t *testing.T) {
	runScenarios(t, 3, 3, func(w *world, n2 *host) {
		n1, due := w.hosts[0], w.time(n2).Unix
		request := func(h *host, state ScheduleState) {
			w.event(h, h.core, func() { h.core.AddHistories(Histories{"job": {Schedule: state}}) })
			if !w.run(time.Second, func() bool { return h.core.View().Committed["job"].Schedule == state }) {
				w.violate("%+v is not committed", state)
			}
		}
		request(n2, ScheduleState{Stopped: true, Clock: 1, Node: "n2"})
		w.restartAll()
		if w.runsJob(n1, due) {
			w.violate("n1 runs a stopped job")
		}
		request(w.hosts[2], ScheduleState{Clock: 2, Node: "n3"})
		if !w.runsJob(n1, due) {
			w.violate("n1 does not run the resumed job")
		}
	})
}

func TestHistoriesMergeInAnyOrder(t *testing.T) {
	parts := []History{
		{Owner: Tenure{Node: "n1", Token: 1}, LastRun: FinishedRun{Due: 900, Token: 1}},
		{Owner: Tenure{Node: "n2", Token: 2}, Schedule: ScheduleState{Clock: 8, Node: "n1"}},
		{Owner: Tenure{Token: 3}, LastRun: FinishedRun{Due: 100, Token: 3}},
		{Owner: Tenure{Node: "n3", Token: 3}, Schedule: ScheduleState{Stopped: true, Clock: 7, Node: "n3"}},
	}
	want := History{
		Owner:    parts[3].Owner,
		Previous: parts[1].Owner,
		LastRun:  parts[2].LastRun,
		Schedule: parts[1].Schedule,
	}
	for _, order := range [][]int{{0, 1, 2, 3}, {3, 2, 1, 0}, {2, 0, 3, 1}, {1, 3, 0, 2, 1}} {
		var got History
		for _, i := range order {
			got = got.merge(parts[i])
		}
		if got != want {
			t.Errorf("in the order %v: got %+v, want %+v", order, got, want)
		}
	}
}

func TestMergeKeepsLatestOutcome(t *testing.T) {
	failed := Histories{"job": {Outcome: process.Outcome{Result: process.RunFailed, Token: 1}}}
	missed := Histories{"job": {Outcome: process.Outcome{Result: process.RunMissed, Token: 2}}}
	if got, isChanged := failed.Merge(missed); got["job"] != missed["job"] || !isChanged {
		t.Errorf("got %+v, changed: %v; want a change to the later outcome", got, isChanged)
	}
	if got, isChanged := missed.Merge(failed); got["job"] != missed["job"] || isChanged {
		t.Errorf("got %+v, changed: %v; want no change by an earlier outcome", got, isChanged)
	}
}

func TestMergeKeepsLastSuccess(t *testing.T) {
	// The clock of the first run was ahead.
	ahead := process.Outcome{Result: process.RunSucceeded, Token: 1, Serial: 1, Time: 900}
	succeeded := process.Outcome{Result: process.RunSucceeded, Token: 2, Serial: 2, Time: 20}
	failed := process.Outcome{Result: process.RunFailed, Token: 3, Serial: 3, Time: 30}
	cleared := process.Outcome{Token: 3}.Following(failed)
	for _, tt := range []struct {
		outcomes []process.Outcome
		want     int64
	}{
		{outcomes: []process.Outcome{failed}},
		{outcomes: []process.Outcome{ahead, succeeded, failed}, want: 20},
		{outcomes: []process.Outcome{failed, succeeded, ahead}, want: 20},
		{outcomes: []process.Outcome{succeeded, failed, cleared, succeeded}},
	} {
		var all Histories
		for _, o := range tt.outcomes {
			all, _ = all.Merge(Histories{"job": {Outcome: o}})
		}
		if got := all["job"].LastSuccess().Time; got != tt.want {
			t.Errorf("after %+v, the last success is %d, want %d", tt.outcomes, got, tt.want)
		}
	}
}

func TestRunFromWrongClockDoesNotCount(t *testing.T) {
	h := History{LastRun: FinishedRun{Due: 7200, Token: 1}}
	if got := h.LastDue(3600); got != 0 {
		t.Errorf("LastDue = %d, want 0", got)
	}
}

func TestFirstZoneStays(t *testing.T) {
	first := Histories{"job": {Zone: ZoneChoice{Zone: schedule.HostZone{Name: "UTC"}, Clock: 1, Node: "n2"}}}
	later := Histories{"job": {Zone: ZoneChoice{Zone: schedule.HostZone{Name: "Asia/Tokyo"}, Clock: 2, Node: "n1"}}}
	for _, other := range []Histories{later, {"job": {}}} {
		forward, _ := first.Merge(other)
		backward, _ := other.Merge(first)
		if forward["job"] != first["job"] || backward["job"] != first["job"] {
			t.Errorf("merging with %+v gives %+v and %+v", other, forward, backward)
		}
	}
}
