package cluster

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

const needyRules = `<application name="shop"><programs>
	<program name="db"><start_sequence>1</start_sequence></program>
	<program name="api"><start_sequence>1</start_sequence><required>true</required><starting_failure_strategy>ABORT</starting_failure_strategy></program>
	<program name="web"><start_sequence>2</start_sequence></program></programs></application>`

// tell makes n1 report a modified status of one of its processes.
func (l *lab) tell(namespec string, change func(*ProcessInfo)) {
	l.t.Helper()
	info := *l.proc(namespec).infos[l.c.self]
	change(&info)
	l.info("n1", info)
}

func (l *lab) wantDeadline(want time.Duration) {
	l.t.Helper()
	at, ok := l.c.Deadline()
	if got := at.Sub(l.now); ok != (want > 0) || (ok && got != want) {
		l.t.Fatalf("deadline in %s (%v), want %s", got, ok, want)
	}
}

// TestTimeOfOptions checks that start and stop timeouts follow the program's options, and exclude the time
// spent waiting for other processes.
func TestTimeOfOptions(t *testing.T) {
	l := operation(t, needyRules, nil, "shop:db")
	l.ask(StartApplication{Name: "shop"})
	l.tell("shop:db", func(p *ProcessInfo) { p.State, p.WaitsForOthers, p.StartTime = process.Starting, true, 90 })
	l.wantDeadline(0)
	l.wait(time.Hour)
	l.tell("shop:db", func(p *ProcessInfo) { p.WaitsForOthers = false })
	l.wantDeadline(90*time.Second + orderMargin)
	l.tell("shop:db", func(p *ProcessInfo) { p.State = process.Running })
	l.wantDeadline(0)

	l.ask(StopProcesses{Namespec: "shop:db"})
	l.tell("shop:db", func(p *ProcessInfo) { p.State, p.WaitsForOthers, p.StopTime = process.Stopping, true, 40 })
	l.wantDeadline(0)
	l.tell("shop:db", func(p *ProcessInfo) { p.WaitsForOthers = false })
	l.wantDeadline(40*time.Second + orderMargin)
}

// TestHopeless checks that a start keeps waiting while its dependency is being started, and ends when the
// dependency fails, even though the node itself keeps waiting.
func TestHopeless(t *testing.T) {
	l := operation(t, needyRules, nil, "shop:api", "shop:db", "shop:web")
	l.ask(StartApplication{Name: "shop", Wait: true})
	l.wantOrders("start_process shop:api on n1", "start_process shop:db on n1")
	l.tell("shop:api", func(p *ProcessInfo) { p.State, p.WaitsForOthers, p.BlockedBy = process.Starting, true, "shop:db" })
	if l.c.starter.size() != 3 {
		t.Fatalf("%d starts are left", l.c.starter.size())
	}
	l.process("n1", "shop:db", process.Starting, process.Backoff)
	if l.c.starter.size() != 3 {
		t.Fatalf("%d starts are left", l.c.starter.size())
	}
	l.process("n1", "shop:db", process.Fatal)
	l.process("n2", "shop:db", process.Starting, process.Fatal)
	l.process("n3", "shop:db", process.Starting, process.Fatal)
	if !l.logged("process shop:api on n1 waits for shop:db") || !l.logged("start aborted, shop:api is required") ||
		l.c.starter.isBusy() || l.answer(l.asked) == "pending" {
		t.Errorf("busy %v, answer %s", l.c.starter.isBusy(), l.answer(l.asked))
	}
	if p := l.proc("shop:api"); p.displayState() != process.Starting {
		t.Errorf("it waits and is shown %s", p.displayState())
	}
}

// TestCircle checks that a dependency cycle across several nodes, which no single node can detect, does not
// block a start forever.
func TestCircle(t *testing.T) {
	l := operation(t, needyRules, nil, "shop:api", "shop:db", "shop:web")
	l.ask(StartApplication{Name: "shop", Wait: true})
	waits := func(namespec, missing string, awaited ...string) {
		l.tell(namespec, func(p *ProcessInfo) {
			p.State, p.WaitsForOthers, p.Waiting = process.Starting, true, missing
			p.WaitKind, p.Awaited = process.WaitForDependencies, process.NewNameList(awaited...)
		})
	}
	waits("shop:api", "shop:db (STARTING)", "shop:db")
	waits("shop:db", "other (unknown), shop:web (STOPPED)", "other", "shop:web")
	if l.c.starter.size() != 3 {
		t.Fatalf("%d starts are left", l.c.starter.size())
	}
	waits("shop:db", "other (unknown), shop:api (STARTING)", "other", "shop:api")
	if !l.logged("process shop:api on n1 waits for shop:db (STARTING), which is a dependency cycle") || l.c.starter.isBusy() ||
		l.answer(l.asked) == "pending" {
		t.Errorf("busy %v, answer %s", l.c.starter.isBusy(), l.answer(l.asked))
	}
}
