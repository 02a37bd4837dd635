package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

var shopDB = process.ParseNamespec("shop:db")

// tick delivers a tick of the local node, after which it reviews its records. The peers stay alive.
func (l *lab) tick() {
	l.t.Helper()
	l.now = l.now.Add(tickPeriod)
	tick := Tick{Counter: l.c.self.tick.Counter + 1, Wall: l.c.wall + tickPeriod.Seconds()}
	for _, n := range l.c.runningNodes() {
		if n != l.c.self {
			l.delta(n.id.Nick, Delta{Tick: &tick})
		}
	}
	l.step(LocalTick{Tick: tick})
}

// peerStop delivers the record of a stop of shop:db that a user has given on n2.
func (l *lab) peerStop(isForEveryCopy bool) Record {
	l.t.Helper()
	r := Record{Name: shopDB, Intent: IntentStop, Clock: l.c.cfg.Clock.Latest() + 10, Node: "n2"}
	if isForEveryCopy {
		r = r.endingRuns()
	}
	l.delta("n2", Delta{Records: []Record{r}})
	return r
}

func TestStopEndsEarlierRun(t *testing.T) {
	for name, isForEveryCopy := range map[string]bool{"for every copy": true, "for one node": false} {
		t.Run(name, func(t *testing.T) {
			l := startedShop(t)
			l.tick()
			l.peerStop(isForEveryCopy)
			l.tick()
			isOrdered := slices.ContainsFunc(l.effects, func(e Effect) bool {
				send, ok := e.(Send)
				return ok && send.Order.Action == StopProcess && send.Order.Namespec == shopDB
			})
			if isStopped := l.c.isStoppedByUser(l.proc("shop:db")); isOrdered != isForEveryCopy || isStopped != isForEveryCopy {
				t.Errorf("the stop is ordered: %v, and still recorded: %v", isOrdered, isStopped)
			}
		})
	}
}

// The process is a step that runs in spite of the stop, or a roll-out has overridden the stop.
func TestStopSparesRunThatKnewOfIt(t *testing.T) {
	l := operation(t, manualShopRules, nil, "shop:db")
	l.ask(StopProcesses{Namespec: "shop:db"})
	info := stopped("shop:db")
	info.State, info.Origin, info.Start = process.Running, OriginRollout, 1
	l.info("n1", info)
	l.tick()
	l.wantOrders()
	if got := l.c.intentOf(l.proc("shop:db")); got != IntentRun {
		t.Errorf("the desired state is %q", got)
	}
}

func TestNodeRefusesOvertakenStart(t *testing.T) {
	l := slave(t, manualShopRules, nil, "shop:db")
	stop := l.peerStop(true)
	for stamp, isRefused := range map[int64]bool{stop.Clock - 1: true, stop.Clock: false, stop.Clock + 1: false, 0: false} {
		order := Order{From: "n3", To: "n1", Term: 7, Action: StartProcess, Namespec: shopDB, Stamp: stamp}
		effects := l.step(OrderReceived{ID: 1, Order: order})
		isOvertaken := func(e Effect) bool {
			refuse, ok := e.(Refuse)
			return ok && refuse.Overtaken
		}
		if got := slices.ContainsFunc(effects, isOvertaken); got != isRefused {
			t.Errorf("the order with the stamp %d after a stop at %d is refused: %v", stamp, stop.Clock, got)
		}
	}
}

func TestOvertakenStartIsWithdrawn(t *testing.T) {
	l := operation(t, manualShopRules, nil, "shop:db")
	l.ask(StartProcesses{Namespec: "shop:db"})
	i := slices.IndexFunc(l.effects, func(e Effect) bool {
		_, ok := e.(Send)
		return ok
	})
	l.step(OrderFailed{Order: l.effects[i].(Send).Order, Overtaken: true})
	l.wantOrders()
	if p := l.proc("shop:db"); p.ticket != nil || p.forced != nil {
		t.Errorf("the start has left the ticket %v and the forced state %v", p.ticket, p.forced)
	}
}

func TestRecordKeepsFieldsThatRelease07Drops(t *testing.T) {
	l := startedShop(t)
	whole := Record{Name: shopDB, Intent: IntentStop, Clock: l.c.cfg.Clock.Latest() + 1, Node: "n2"}.endingRuns()
	stripped := whole
	stripped.LastStop = 0
	l.delta("n3", Delta{Records: []Record{stripped, whole, stripped}})
	if got := l.c.records.byName[shopDB]; got != whole {
		t.Errorf("got %+v, want %+v", got, whole)
	}
}

func TestLocalStopCoversWhatIsDown(t *testing.T) {
	for name, c := range map[string]struct {
		stop        LocalStop
		isRemoved   bool
		wantStopped bool
	}{
		"group":            {wantStopped: true},
		"group and update": {isRemoved: true},
		"all":              {stop: LocalStop{IsOfAll: true}},
	} {
		t.Run(name, func(t *testing.T) {
			l := startedShop(t)
			l.crash("n1", "shop:db")
			if !c.stop.IsOfAll {
				l.step(LocalGroupStop{Group: "shop"})
			}
			c.stop.Names = []process.Namespec{shopDB}
			l.step(c.stop)
			if c.isRemoved {
				l.step(LocalRemoved{Namespec: shopDB})
			}
			l.wait(time.Second)
			if got := l.c.isStoppedByUser(l.proc("shop:db")); got != c.wantStopped {
				t.Errorf("the failed process is stopped: %v", got)
			}
		})
	}
}
