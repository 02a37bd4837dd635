package dashboard

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

func TestJobRunIsNoStartOfItsApplication(t *testing.T) {
	l := newLab(t, "", "shop:web", "shop:report")
	l.info("n1", "shop:report", func(i *cluster.ProcessInfo) { i.Job = true })
	l.process("n1", "shop:web", process.Starting, process.Running)
	since := l.application("shop").Since
	for _, state := range []process.State{process.Starting, process.Running, process.Stopping, process.Stopped} {
		l.process("n1", "shop:report", state)
		if app := l.application("shop"); app.State != "RUNNING" || app.Since != since {
			t.Errorf("with a %s job, shop is %s since %f, want RUNNING since %f", state, app.State, app.Since, since)
		}
		if got := l.view.Application("shop").State; state == process.Starting && got != cluster.ApplicationStarting {
			t.Errorf("the state for Supvisors' API is %s, want STARTING", got)
		}
	}
	if got := len(l.past.sequences["shop"]); got != 1 {
		t.Errorf("got %d sequences, want only the start of web", got)
	}
}

func TestRunWaitsUntilItHasAProcess(t *testing.T) {
	for want, info := range map[string]*cluster.ProcessInfo{
		"waiting": {State: process.Starting, Waiting: "the lease"},
		"running": {State: process.Starting, Waiting: "its ready_check", PID: 7},
	} {
		run := Run{Result: "running"}
		run.markWaiting(info)
		if run.Result != want {
			t.Errorf("a run that waits for %s is %s, want %s", info.Waiting, run.Result, want)
		}
	}
}
