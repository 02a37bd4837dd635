package cluster

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// waitForLease makes the copy of a:p on a node wait for its lease.
func (l *lab) waitForLease(nick, culprit string) {
	l.t.Helper()
	info := stopped("a:p")
	info.State, info.WaitsForOthers, info.Waiting, info.BlockedBy = process.Starting, true, "the lease of n3, 3 s", culprit
	l.info(nick, info)
}

func TestStartWaitsForLease(t *testing.T) {
	start := func() *lab {
		l := operation(t, policyRules("QUORUM"), func(cfg *Config) { cfg.WaitExitLimit = time.Minute }, "a:p", "a:q")
		l.ask(StartApplication{Name: "a"})
		l.waitForLease("n2", "")
		l.wantDeadline(0)
		return l
	}
	l := start()
	l.process("n3", "a:p", process.Starting, process.Running)
	l.process("n2", "a:p", process.Stopped)
	l.wantOrders("start_process a:q on n1")
	l.wantReason("")

	l = start()
	l.process("n3", "a:p", process.Starting)
	l.process("n2", "a:p", process.Stopped)
	l.wantOrders()
	l.process("n3", "a:p", process.Running)
	l.wantOrders("start_process a:q on n1")

	l = start()
	l.waitForLease("n2", "no majority")
	if l.c.starter.isBusy() || l.proc("a:p").displayState() != process.Starting {
		t.Errorf("without a majority: busy %v, shown %s", l.c.starter.isBusy(), l.proc("a:p").displayState())
	}
}

func TestLeasedProcessIsNoConflict(t *testing.T) {
	l := operation(t, policyRules("QUORUM"), func(cfg *Config) { cfg.Conciliation = rules.Senicide }, "a:p")
	l.process("n3", "a:p", process.Starting, process.Running)
	l.waitForLease("n2", "")
	if got := l.proc("a:p").displayState(); got != process.Running {
		t.Errorf("shown %s", got)
	}
	l.process("n1", "a:p", process.Starting, process.Running) // The copy on n1 acquires the lease.
	l.wantOrders()
	l.wantState(Operation)
	if got := l.c.View().Conflicts(); got != nil {
		t.Errorf("conflicts: %v", got)
	}
}

func TestWaitingCopyAndLossOfOwner(t *testing.T) {
	for _, isLost := range []bool{false, true} {
		l := operation(t, policyRules("QUORUM"), nil, "a:p")
		l.process("n2", "a:p", process.Starting, process.Running)
		l.waitForLease("n3", "")
		if !isLost {
			l.loseN2()
			l.wantOrders()
			continue
		}
		for tick := 1; l.c.byID["n3"].silentEpoch == ""; tick++ {
			l.delta("n2", Delta{Tick: &Tick{Counter: tick}})
			l.step(LocalTick{Tick: Tick{Counter: tick}})
		}
		l.step(PeerLeft{Identifier: "n2"})
		l.wantOrders("start_process a:p on n1")
	}
}

func TestNodeOfJob(t *testing.T) {
	for strategy, want := range map[string]string{
		"CONFIG":      "n1",
		"LOCAL":       "n1",
		"LESS_LOADED": "n3",
		"MOST_LOADED": "n2",
	} {
		program := func(name, load string) string {
			return `<program name="` + name + `"><expected_loading>` + load + `</expected_loading></program>`
		}
		l := operation(t, `<application name="a"><starting_strategy>`+strategy+`</starting_strategy><programs>`+
			program("job", "50")+program("p", "10")+program("q", "20")+`</programs></application>`, nil, "a:job", "a:p",
			"a:q")
		l.process("n1", "a:p", process.Starting, process.Running)
		l.process("n2", "a:q", process.Starting, process.Running)
		job := stopped("a:job")
		job.Job, job.NextRun = true, 1
		l.info("n1", job)
		l.info("n2", job)
		job.State = process.Running // The job's own load must not change the chosen node.
		l.info("n3", job)
		if got := l.c.View().NodeOfJob(process.ParseNamespec("a:job")); got == nil || got.Nick != want {
			t.Errorf("%s: %+v, want %s", strategy, got, want)
		}
	}
}

func TestJobAvoidsRejoiningNode(t *testing.T) {
	for _, c := range []struct {
		rejoining int
		want      string
	}{
		{rejoining: 0, want: "n1"},
		{rejoining: 1, want: "n2"},
		{rejoining: 3, want: "n1"},
	} {
		l := operation(t, `<application name="a"/>`, nil, "a:job")
		for i, nick := range []string{"n1", "n2", "n3"} {
			job := stopped("a:job")
			job.Job, job.NextRun, job.IsRejoining = true, 1, i < c.rejoining
			l.info(nick, job)
		}
		if got := l.c.View().NodeOfJob(process.ParseNamespec("a:job")).Nick; got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}
