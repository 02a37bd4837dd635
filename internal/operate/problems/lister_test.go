package problems

import (
	"sync"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state/history"
)

var (
	fullDisk = []doctor.Problem{{Severity: doctor.Error, Check: doctor.Disk}}
	fatalWeb = []doctor.Problem{{Severity: doctor.Error, Check: doctor.Fatal, Name: "web", Command: "why web"}}
)

func TestAllNodesHaveTheSameCurrentList(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		c.expect(c.nodes[1].Refresh(t.Context()), "n0:")
		c.change(func() { c.inView, c.nodes[1].own, c.nodes[2].own = fatalWeb, fullDisk, fullDisk })
		for _, n := range c.nodes {
			c.expect(n.Refresh(t.Context()), "n0: fatal/web// disk//n1/ disk//n2/")
		}
	})
}

func TestLostNodeIsOneProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		voters := []doctor.Problem{{Check: doctor.Majority, Shared: true, CausedBy: doctor.NodeResources("n0")}}
		c.change(func() { c.master, c.nodes[1].own, c.nodes[2].own = "", voters, voters })
		for reason, want := range map[error]doctor.Check{
			syscall.ECONNREFUSED: doctor.Lost,
			gossip.ErrSignature:  doctor.Secret,
		} {
			c.change(func() { c.nodes[0].lossReason = reason })
			list := c.nodes[2].Examine(t.Context())
			c.expect(list, "n1: lost/n0//absent n0?")
			if got := list.Problems[0].Check; got != want {
				t.Errorf("got the check %s, want %s", got, want)
			}
		}
	})
}

func TestRequestsGrowLinearly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 30)
		expectPerNode := func(what string, limit int) {
			t.Helper()
			if got, want := int(c.requests.Swap(0)), limit*len(c.nodes); got > want {
				t.Errorf("%s took %d requests, want at most %d", what, got, want)
			}
		}
		c.change(func() { c.nodes[29].lossReason = syscall.ECONNREFUSED })
		c.nodes[1].Examine(t.Context())
		expectPerNode("doctor", 1)
		for _, n := range c.nodes[:29] {
			n.Watch()
		}
		time.Sleep(10 * time.Minute)
		expectPerNode("watching on all nodes for ten minutes", 25)
		c.change(func() { c.nodes[5].own = fullDisk })
		time.Sleep(2 * scanInterval)
		expectPerNode("a new problem", 5)
		for _, n := range c.nodes[:29] {
			c.expect(n.Latest(), "n0: lost/n29//absent disk//n5/ n29?")
		}
	})
}

func TestNodeListsAloneWithoutTheMerger(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		c.change(func() { c.inView, c.nodes[1].own, c.nodes[2].own = fatalWeb, fullDisk, fullDisk })
		c.change(func() { c.nodes[0].isFrozen = true })
		c.expect(c.nodes[1].Refresh(t.Context()), "n1: fatal/web// disk//n1/ n0? n2?")
	})
}

func TestConcurrentCallsShareRoundsWithAFrozenNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		c.change(func() { c.nodes[2].isFrozen = true })
		lists := make([]doctor.List, 100)
		var all sync.WaitGroup
		for i := range lists {
			all.Go(func() { lists[i] = c.nodes[1].Refresh(t.Context()) })
		}
		all.Wait()
		for _, list := range lists {
			c.expect(list, "n0: n2?")
		}
		if got := c.requests.Load(); got > 6 {
			t.Errorf("got %d requests, want at most the 6 of two rounds", got)
		}
	})
}

func TestHangingCheckRunsOnceAndDelaysOnce(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 1)
		n := c.nodes[0]
		c.change(func() { n.own, n.isDiskHanging = fullDisk, true })
		began := time.Now()
		for range 10 {
			c.expect(n.Examine(t.Context()), "n0: disk//n0/ n0?")
		}
		if scans, took := c.scans.Load(), time.Since(began); scans != 11 || took != thorough.checkTimeout() {
			t.Errorf("got %d runs of checks in %v, want 11 within one timeout", scans, took)
		}
	})
}

func TestSilentHostDoesNotDelayRefresh(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 2)
		c.change(func() { c.nodes[1].lossReason, c.nodes[1].isFrozen = syscall.ETIMEDOUT, true })
		began := time.Now()
		c.expect(c.nodes[0].Refresh(t.Context()), "n0: lost/n1//absent n1?")
		if took := time.Since(began); took > probeWait {
			t.Errorf("Refresh took %v, want at most %v", took, probeWait)
		}
	})
}

func TestRefreshRepeatsCostlyChecksAfterACommand(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 1)
		n := c.nodes[0]
		n.Refresh(t.Context())
		c.change(func() { n.isDiskHanging = true })
		c.expect(n.Refresh(t.Context()), "n0:")
		n.history.Add(history.Record{Kind: history.Command})
		c.expect(n.Refresh(t.Context()), "n0: n0?")
	})
}

func TestSinceSurvivesTheMaster(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		began := time.Now()
		c.change(func() { c.inView, c.nodes[2].own = fatalWeb, fullDisk })
		_, stop := c.nodes[0].Watch()
		time.Sleep(time.Hour)
		stop()
		c.changeView(func() { c.master = "n1" })
		list := c.nodes[2].Refresh(t.Context())
		c.expect(list, "n1: fatal/web// disk//n2/")
		for _, p := range list.Problems {
			if !p.Since.Equal(began) {
				t.Errorf("%s began %v after its first sighting", p.Key(), p.Since.Sub(began))
			}
		}
	})
}

func TestAllNodesShowTheMergersTime(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 2)
		began := time.Now()
		for i, n := range c.nodes {
			p := fatalWeb[0]
			p.Since = began.Add(time.Duration(i) * time.Second)
			n.viewProblems = func(time.Time) []doctor.Problem { return []doctor.Problem{p} }
		}
		if got := c.nodes[1].Refresh(t.Context()).Problems[0].Since; !got.Equal(began) {
			t.Errorf("Since = %v, want %v", got, began)
		}
	})
}

func TestWatchSignalsEachChange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		changed, _ := c.nodes[1].Watch()
		expectWithin := func(limit time.Duration, want string) {
			t.Helper()
			select {
			case <-changed:
				c.expect(c.nodes[1].Latest(), want)
			case <-time.After(limit):
				t.Fatalf("got no signal for %q within %v", want, limit)
			}
		}
		const prompt = 4 * roundInterval
		expectWithin(prompt, "n0:")
		time.Sleep(time.Hour + prompt)

		c.change(func() { c.nodes[2].own = fullDisk })
		c.nodes[2].history.Add(history.Record{Kind: history.Command})
		expectWithin(prompt, "n0: disk//n2/")
		c.change(func() { c.nodes[2].own = nil })
		expectWithin(2*scanInterval, "n0:")

		flapping := doctor.Problem{Check: doctor.Flapping, Name: "web", Until: time.Now().Add(2 * prompt)}
		flapping.Since, flapping.Command = time.Now(), "why web"
		c.changeView(func() { c.inView = []doctor.Problem{flapping} })
		expectWithin(prompt, "n0: flapping/web//")
		expectWithin(time.Until(flapping.Until)+roundInterval, "n0:")
	})
}

func TestWorkEndsWithTheLastReader(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		expectIdle := func() {
			t.Helper()
			before := c.scans.Load() + c.requests.Load()
			c.changeView(func() {})
			time.Sleep(time.Hour)
			if got := c.scans.Load() + c.requests.Load() - before; got > 0 {
				t.Errorf("got %d checks and requests without a reader, want none", got)
			}
		}
		c.nodes[1].Refresh(t.Context())
		expectIdle()
		c.nodes[1].Latest()
		c.change(func() { c.nodes[2].own = fullDisk })
		time.Sleep(time.Minute)
		c.expect(c.nodes[1].Latest(), "n0: disk//n2/")
		time.Sleep(4 * watchLifetime)
		expectIdle()
	})
}

func TestCallerGetsNoDetailsFromANodeThatRefusesIt(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		crash := fatalWeb[0]
		crash.Evidence, crash.Origin.Node = []string{"output"}, "n2"
		c.change(func() { c.inView, c.nodes[0].own, c.nodes[2].own = []doctor.Problem{crash}, fullDisk, fullDisk })
		list := c.nodes[1].Refresh(t.Context())
		for _, client := range []caller.Caller{{Anonymous: true}, {Nodes: "n0,n1"}} {
			shown := c.nodes[1].Refresh(caller.With(t.Context(), client))
			c.expect(shown, "n0: fatal/web// disk//n0/")
			if got := shown.Problems[0].Evidence; got != nil {
				t.Errorf("%+v got the evidence %q, want none", client, got)
			}
		}
		if got := list.RedactedFor(caller.Caller{User: "admin"}).Problems; len(got) != 3 || got[0].Evidence == nil {
			t.Errorf("an admin got %+v, want three problems with evidence", got)
		}
	})
}

func TestPanicOfACheckIsAProblem(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 1)
		c.nodes[0].viewProblems = func(time.Time) []doctor.Problem { panic("bug") }
		c.expect(c.nodes[0].Refresh(t.Context()), "n0: versions///panic")
	})
}

func TestDeafMasterIsTheFlappingNode(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		c := newTestCluster(t, 3)
		_, stop := c.nodes[0].Watch()
		defer stop()
		thrice := []time.Time{time.Now(), time.Now(), time.Now()}
		c.changeView(func() { c.nodes[0].losses = doctor.Losses{"n1": thrice, "n2": thrice} })
		time.Sleep(5 * roundInterval)
		c.expect(c.nodes[0].Latest(), "n0:")
		c.changeView(func() {
			for _, n := range c.nodes[1:] {
				n.losses = doctor.Losses{"n0": thrice}
			}
		})
		time.Sleep(5 * roundInterval)
		c.expect(c.nodes[0].Latest(), "n0: lost/n0//flapping")
	})
}
