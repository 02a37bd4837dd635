package cluster

import (
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestStartMissingAfterFailure(t *testing.T) {
	tests := []struct {
		name      string
		process   string
		policy    RunPolicy
		origin    Origin
		end       process.State
		isStarted bool
	}{
		{name: "FATAL task", process: "shop:tool", policy: RunOnce, origin: OriginUser, end: process.Fatal},
		{name: "FATAL task with the default autorestart", process: "shop:tool", origin: OriginUser, end: process.Fatal},
		{name: "interrupted task", process: "shop:tool", policy: RunOnce, origin: OriginRollout, end: process.Stopped},
		{
			name: "autorestart=true", process: "shop:tool", policy: RunAlways, origin: OriginUser, end: process.Fatal,
			isStarted: true,
		},
		{name: "roll-out's start", process: "shop:tool", origin: OriginRollout, end: process.Fatal, isStarted: true},
		{
			name: "start_sequence", process: "shop:web", policy: RunOnce, origin: OriginUser, end: process.Fatal,
			isStarted: true,
		},
	}
	for _, tt := range tests {
		t.Run(tt.name, func(t *testing.T) {
			l := startedShop(t)
			l.tell(tt.process, func(p *ProcessInfo) { p.RunPolicy, p.Origin = tt.policy, tt.origin })
			l.process("n1", tt.process, process.Starting, tt.end)
			l.ask(StartMissing{Scope: []string{"shop:*"}, Node: "n2"})
			if tt.isStarted {
				l.wantOrders("start_process " + tt.process + " on n2")
				return
			}
			l.wantOrders()
			if got, want := l.answer(l.asked), "{[] []}"; got != want {
				t.Errorf("reply: got %s, want %s", got, want)
			}
		})
	}
}

// TestReplacedTaskStaysFinished covers a roll-out that changes the section of a FATAL task, which replaces the
// task with a process that has never run.
func TestReplacedTaskStaysFinished(t *testing.T) {
	l := startedShop(t)
	l.process("n1", "shop:tool", process.Starting, process.Backoff, process.Fatal)
	l.info("n1", stopped("shop:tool"))
	l.ask(StartMissing{Scope: []string{"shop:*"}})
	l.wantOrders()
	l.wantMissing()
}

// TestRollbackDoesNotRepeatTask covers a rollback whose list of previously running processes includes a task
// that has finished since.
func TestRollbackDoesNotRepeatTask(t *testing.T) {
	l := startedShop(t)
	l.tell("shop:tool", func(p *ProcessInfo) { p.RunPolicy = RunOnce })
	l.process("n1", "shop:tool", process.Starting, process.Running, process.Exited)
	l.ask(StartMissing{Scope: []string{"shop:tool"}, Also: []process.Namespec{process.ParseNamespec("shop:tool")}})
	l.wantOrders()
	l.wantMissing()
}

func TestDrainDoesNotRepeatManagedTask(t *testing.T) {
	const text = `<application name="shop"><programs>
		<program name="tool"><identifiers>*</identifiers></program></programs></application>`
	l := newLab(t, text, nil, "shop:tool")
	l.join("n2", "shop:tool")
	l.join("n3")
	l.wantState(Operation)
	l.tell("shop:tool", func(p *ProcessInfo) { p.RunPolicy = RunOnce })
	l.process("n2", "shop:tool", process.Starting, process.Running)
	l.delta("n2", Delta{KeepUnmovable: new(true)})
	l.stand("n2", Draining)
	l.wantOrders()
	l.delta("n2", Delta{KeepUnmovable: new(false)}) // The node is about to leave.
	l.wantOrders("stop_process shop:tool on n2")
	l.process("n2", "shop:tool", process.Stopping, process.Stopped)
	l.wantOrders()
}
