package cluster

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

const movingShopRules = `<application name="shop"><programs><program name="db">
	<identifiers>n3,n2,n1</identifiers><start_sequence>1</start_sequence>
	<running_failure_strategy>RESTART_PROCESS</running_failure_strategy>
</program></programs></application>`

func TestStopOfAllEndsWithItsNode(t *testing.T) {
	l := operation(t, movingShopRules, nil, "shop:db")
	l.ask(StartApplication{Name: "shop"})
	l.process("n3", "shop:db", process.Starting, process.Running)
	stop := Record{Name: shopDB, Intent: IntentStop, Clock: l.c.cfg.Clock.Latest() + 1, Node: "n3", StopOfAll: "n3#1"}
	l.delta("n3", Delta{Records: []Record{stop}})
	l.stopFor("n3", "shop:db", OriginUser, "ops")
	l.wantOrders()

	barred := l.modes(Operation, "n1")
	barred.HoldsStopOfAll = true
	l.peerModes("n2", barred)
	l.step(LocalStopOfAll{Holds: true})
	l.step(PeerLeft{Identifier: "n3", Ended: true})
	l.peerModes("n2", barred.with("n3", InstanceStopped))
	l.wantOrders()
	if !l.c.isStoppedByUser(l.proc("shop:db")) {
		t.Error("the stop has ended although all other nodes are stopped")
	}

	l.step(LocalStopOfAll{})
	l.wantOrders("start_process shop:db on n1")

	l.process("n1", "shop:db", process.Starting, process.Running)
	if l.c.records.byName[shopDB].HasLeftStopOfAll {
		t.Error("the next failover is still barred from n2")
	}
}

func TestStopOfAllLasts(t *testing.T) {
	all := LocalStop{Names: []process.Namespec{shopDB}, IsOfAll: true}
	for name, c := range map[string]struct {
		restoresState bool
		stops         []LocalStop
		isLasting     bool
	}{
		"alone":                    {stops: []LocalStop{all}},
		"with restore_state":       {restoresState: true, stops: []LocalStop{all}, isLasting: true},
		"before a stop of a group": {stops: []LocalStop{all, {Names: all.Names}}, isLasting: true},
		"after a stop of a group":  {stops: []LocalStop{{Names: all.Names}, all}, isLasting: true},
	} {
		t.Run(name, func(t *testing.T) {
			l := startedShop(t)
			l.c.cfg.RestoresState = c.restoresState
			for _, stop := range c.stops {
				l.step(stop)
			}
			if r := l.c.findStopRecord(l.proc("shop:db")); r.Intent != IntentStop || (r.StopOfAll == "") != c.isLasting {
				t.Errorf("got %+v", r)
			}
		})
	}
}

func TestStopOfAllBarsPendingStarts(t *testing.T) {
	web := process.Namespec{Group: "shop", Process: "web"}
	for identifiers, want := range map[string][]string{"n1": nil, "n1,n2": {"start_process shop:web on n2"}} {
		t.Run(identifiers, func(t *testing.T) {
			l := operation(t, `<application name="shop"><programs>
				<program name="db"><identifiers>n3</identifiers><start_sequence>1</start_sequence></program>
				<program name="web"><identifiers>`+identifiers+`</identifiers><start_sequence>2</start_sequence></program>
				</programs></application>`, nil, "shop:db", "shop:web")
			l.ask(StartApplication{Name: "shop"})
			l.wantOrders("start_process shop:db on n3")
			l.process("n3", "shop:db", process.Starting)
			l.wait(time.Second)
			l.step(LocalStopOfAll{Holds: true})
			l.step(LocalStop{Names: []process.Namespec{shopDB, web}, IsOfAll: true})
			l.process("n3", "shop:db", process.Running)
			l.wantOrders(want...)
			if p := l.proc("shop:web"); l.c.isStoppedByUser(p) != (want == nil) || p.displayState() == process.Fatal {
				t.Errorf("web is %s, with the intent %q", p.displayState(), l.c.intentOf(p))
			}
		})
	}
}
