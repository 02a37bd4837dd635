package cluster

import (
	"fmt"
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

const manualShopRules = `<application name="shop"><programs>
	<program name="db"><start_sequence>1</start_sequence><required>true</required></program>
	<program pattern="web"><start_sequence>2</start_sequence></program>
</programs></application>`

// startedShop returns a cluster in which a user has started shop:db and shop:web on n1.
func startedShop(t *testing.T) *lab {
	t.Helper()
	l := operation(t, manualShopRules, nil, "shop:db", "shop:tool", "shop:web")
	l.ask(StartApplication{Name: "shop"})
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.process("n1", "shop:web", process.Starting, process.Running)
	return l
}

// stopFor stops a process on a node with the given origin and user.
func (l *lab) stopFor(nick, namespec string, origin Origin, by string) {
	l.t.Helper()
	p := l.proc(namespec)
	info := *p.infos[l.c.byID[nick]]
	info.State, info.Origin, info.By, info.Stop, info.Change = process.Stopped, origin, by, info.Now, p.changeCount()+1
	l.info(nick, info)
}

// wantMissing checks the missing processes that the cluster is not repairing, each written as "name kind".
func (l *lab) wantMissing(want ...string) {
	l.t.Helper()
	var got []string
	for _, m := range l.c.View().Missing() {
		if !m.Repairing {
			got = append(got, fmt.Sprint(m.Process, " ", m.Kind))
		}
	}
	if !slices.Equal(got, want) {
		l.t.Fatalf("missing: got %q, want %q", got, want)
	}
}

func TestOnlyAUsersStopIsDesired(t *testing.T) {
	for _, tt := range []struct {
		name   string
		origin Origin
		by     string
		want   []string
	}{
		{name: "user", origin: OriginUser},
		{name: "update", origin: OriginNode, by: "ops", want: []string{"shop:web stopped"}},
		{name: "roll-out", origin: OriginRollout, by: "ops", want: []string{"shop:web stopped"}},
		{name: "strategy", origin: OriginCluster, want: []string{"shop:web stopped"}},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := startedShop(t)
			l.stopFor("n1", "shop:web", tt.origin, tt.by)
			l.wantMissing(tt.want...)
		})
	}
}

func TestUserStartSupersedesDelayedStopRecord(t *testing.T) {
	l := operation(t, manualShopRules, nil, "shop:db")
	l.ask(StartApplication{Name: "shop"})
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.stopFor("n1", "shop:db", OriginCluster, "")

	// A user stops the process on n2 and then starts it on n1, before the record of n2 has arrived.
	l.wait(time.Second)
	stop := Record{Name: l.proc("shop:db").ns, Intent: IntentStop, Clock: l.now.UnixMicro(), Node: "n2"}
	l.wait(time.Millisecond)
	l.tell("shop:db", func(p *ProcessInfo) { p.State, p.Origin = process.Starting, OriginUser })
	l.delta("n2", Delta{Records: []Record{stop}})

	if db := l.c.View().Application("shop").Process("db"); !db.Desired || db.StoppedByUser {
		t.Errorf("Desired and StoppedByUser: got %t and %t, want true and false", db.Desired, db.StoppedByUser)
	}
}

func TestNewProcessIsListedUntilStarted(t *testing.T) {
	l := startedShop(t)
	l.info("n2", stopped("shop:web2"))
	l.wantOrders()
	l.wantMissing("shop:web2 not_started")
	l.step(LocalRollouts{Scope: []string{"shop:*"}})
	l.wantMissing()
	l.step(LocalRollouts{})

	l.ask(StartMissing{Scope: []string{"shop:*"}, Node: "n1"})
	l.wantOrders()
	l.ask(StartMissing{Scope: []string{"shop:*"}})
	l.wantOrders("start_process shop:web2 on n2")
	l.wantMissing()
	l.process("n2", "shop:web2", process.Starting, process.Running)
	if got, want := l.answer(l.asked), "{[shop:web2] []}"; got != want {
		t.Errorf("reply: got %s, want %s", got, want)
	}
}

func TestStartPrefersRolloutParticipants(t *testing.T) {
	l := startedShop(t)
	l.stopFor("n1", "shop:web", OriginRollout, "ops")
	shop := []string{"shop:*"}
	l.step(LocalRollouts{Scope: shop, Participants: map[string][]string{"shop": {"n3"}}})
	l.ask(StartMissing{Scope: shop})
	l.wantOrders("start_process shop:web on n3")

	// The old version on another node must not hide the failure.
	l.process("n3", "shop:web", process.Starting, process.Backoff, process.Fatal)
	l.wantOrders()

	// If no participant can run the process, the old version is better than none.
	l.stand("n3", Draining)
	l.ask(StartMissing{Scope: shop})
	l.wantOrders("start_process shop:web on n1")
}

func TestStartMissingAlso(t *testing.T) {
	l := startedShop(t)
	tool := process.ParseNamespec("shop:tool")
	request := StartMissing{Scope: []string{"shop:*"}, Also: []process.Namespec{tool}, Node: "n3"}
	l.ask(request)
	l.wantOrders("start_process shop:tool on n3")
	l.process("n3", "shop:tool", process.Starting, process.Running)
	l.peerRecord("n3", "shop:tool", IntentStop)
	l.stopFor("n3", "shop:tool", OriginUser, "ops")
	l.ask(request)
	l.wantOrders()
}

func TestRenamedProcessOfStoppedApplicationStaysDown(t *testing.T) {
	l := startedShop(t)
	l.stopFor("n1", "shop:web", OriginUser, "ops")
	l.stopFor("n1", "shop:db", OriginUser, "ops")
	l.info("n1", stopped("shop:web2"))
	l.ask(StartMissing{Scope: []string{"shop:*"}})
	l.wantOrders()
	l.wantMissing()
}

func TestSequenceContinuesAfterWait(t *testing.T) {
	l := operation(t, manualShopRules, nil, "shop:db", "shop:web")
	l.ask(StartApplication{Name: "shop"})
	l.tell("shop:db", func(p *ProcessInfo) {
		p.State, p.WaitsForOthers, p.BlockedBy = process.Starting, true, process.Majority
	})
	l.wantMissing("shop:db waiting", "shop:web blocked")
	l.tell("shop:db", func(p *ProcessInfo) { p.WaitsForOthers, p.BlockedBy = false, "" })
	l.wantOrders()
	l.wantMissing()
	l.process("n1", "shop:db", process.Running)
	l.wantOrders("start_process shop:web on n1")
}

func TestRunOfJobDoesNotFailApplicationStart(t *testing.T) {
	l := operation(t, manualShopRules, nil, "shop:db", "shop:report")
	l.tell("shop:report", func(p *ProcessInfo) { p.State, p.Job = process.Starting, true })
	l.ask(StartApplication{Name: "shop", Wait: true})
	l.wantOrders("start_process shop:db on n1")
	l.process("n1", "shop:db", process.Starting, process.Running)
	if got := l.answer(l.asked); got != "true" {
		t.Errorf("reply: got %s, want true", got)
	}
}

func TestLessLoadedSpreadsWithoutLoads(t *testing.T) {
	const spread = `<application name="web"><start_sequence>1</start_sequence>
		<starting_strategy>LESS_LOADED</starting_strategy>
		<programs><program pattern="web_"><start_sequence>1</start_sequence></program></programs></application>`
	programs := []string{"web:web_1", "web:web_2"}
	l := newLab(t, spread, nil, programs...)
	l.join("n2", programs...)
	l.join("n3", programs...)
	l.wantOrders("start_process web:web_1 on n1", "start_process web:web_2 on n2")
}
