package lease

import (
	"slices"
	"testing"
	"testing/cryptotest"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

// runScenarios runs a scenario with many random seeds. Each run starts when node n2 runs the process "radar".
func runScenarios(t *testing.T, size, voters int, story func(w *world, n2 *host)) {
	for seed := range uint64(*seeds / 5) {
		cryptotest.SetGlobalRandom(t, seed)
		w := newWorld(seed, size, voters, 5*time.Second)
		n2 := w.hosts[1]
		n2.wants["radar"] = 0
		if !w.run(3*time.Second, func() bool { return w.runsOn(n2, "radar") }) {
			w.violate("a cluster that starts as a whole waits for old leases")
		}
		w.run(w.upTo(time.Second)+time.Second, nil)
		// Move the leadership, so that each node is the leader in some runs.
		if seed%2 == 0 {
			for _, h := range w.hosts[:1+seed%3] {
				w.event(h, h.core, h.core.Resign)
				w.run(w.upTo(time.Second)+time.Second, nil)
			}
		}
		story(w, n2)
		if w.fault != "" {
			t.Fatalf("seed %d: %s", seed, w.fault)
		}
	}
}

// requireLeaseKept checks for the duration d that the owner's lease never gets so close to expiry that the
// owner would have to stop its process.
func (w *world) requireLeaseKept(h *host, d time.Duration) {
	mustStop := func() bool {
		return h.leases["radar"].Until-w.time(h).Mono < h.core.duration*2/5+h.core.duration/25
	}
	if w.run(d, mustStop) {
		w.violate("%s has to stop radar", h.name)
	}
}

func TestOwnerIsLost(t *testing.T) {
	for name, lose := range map[string]func(*world, *host){
		"cut off": func(w *world, n2 *host) { w.cut(n2) },
		"deaf":    func(_ *world, n2 *host) { n2.deaf["n1"], n2.deaf["n3"] = true, true },
	} {
		t.Run(name, func(t *testing.T) {
			runScenarios(t, 3, 3, func(w *world, n2 *host) {
				lose(w, n2)
				w.want(w.hosts[2], "radar", 0)
				if !w.run(w.lease+time.Second, func() bool { return w.runsOn(w.hosts[2], "radar") }) {
					w.violate("n3 does not take over within a second after the lease")
				}
			})
		})
	}
}

// TestRest checks that a renewal costs only six messages and one timer of the owner, and that the group is
// silent between renewals.
func TestRest(t *testing.T) {
	runScenarios(t, 3, 3, func(w *world, n2 *host) {
		w.requireLeaseKept(n2, w.lease)
		count := func() (ticks, sent int) {
			for _, h := range w.hosts {
				ticks, sent = ticks+h.ticks, sent+h.sent
			}
			return ticks, sent
		}
		ticksBefore, sentBefore := count()
		w.requireLeaseKept(n2, 10*w.lease)
		// Allow some slack, because the network duplicates some messages, and the duplicates get responses too.
		const rounds = 12 * renewalsPerLease
		if ticks, sent := count(); float64(ticks-ticksBefore) > rounds || float64(sent-sentBefore) > 6*rounds {
			w.violate("%d ticks and %d messages in ten leases", ticks-ticksBefore, sent-sentBefore)
		}
	})
}

func TestOwnerKeepsItsLease(t *testing.T) {
	restart := func(w *world, h *host) {
		h.core, h.disk = nil, Saved{}
		w.boot(h)
	}
	for name, story := range map[string]func(*world, *host){
		"any other voter is lost": func(w *world, n2 *host) { w.cut(w.hosts[2*w.rand.IntN(2)]) },
		"each voter restarts with an empty disk": func(w *world, n2 *host) {
			for _, h := range w.hosts {
				restart(w, h)
				w.requireLeaseKept(n2, 3*time.Second)
			}
			w.cut(w.hosts[0])
		},
		"both other voters restart at once": func(w *world, n2 *host) {
			w.event(w.hosts[0], w.hosts[0].core, w.hosts[0].core.Resign)
			w.requireLeaseKept(n2, time.Second)
			restart(w, w.hosts[0])
			restart(w, w.hosts[2])
		},
		"n4 takes the place of n1": func(w *world, n2 *host) {
			for _, voters := range [][]string{{"n1", "n2", "n3", "n4"}, {"n2", "n3", "n4"}} {
				for _, h := range w.hosts {
					h.core.SetVoters(voters, "")
					w.requireLeaseKept(n2, time.Second)
				}
			}
			w.requireLeaseKept(n2, 2*time.Second)
			w.cut(w.hosts[0], w.hosts[2])
		},
	} {
		t.Run(name, func(t *testing.T) {
			runScenarios(t, 4, 3, func(w *world, n2 *host) {
				story(w, n2)
				w.requireLeaseKept(n2, 2*w.lease)
			})
		})
	}
}

// TestRunOnce checks that exactly one node gets the lease if all nodes request the same run of a job.
func TestRunOnce(t *testing.T) {
	runScenarios(t, 3, 3, func(w *world, _ *host) {
		var ran []*host
		for _, h := range w.hosts {
			w.want(h, "job", 100)
		}
		for w.run(w.lease, func() bool { return len(w.owners("job")) > 0 }) {
			ran = append(ran, w.owners("job")...)
			w.stop(ran[len(ran)-1], "job")
		}
		later := w.hosts[slices.IndexFunc(w.hosts, func(h *host) bool { return h != ran[0] })]
		if w.want(later, "job", 101); len(ran) != 1 ||
			!w.run(time.Second, func() bool { return w.runsOn(later, "job") }) {
			w.violate("%d nodes had the first run, and %d have the second", len(ran), len(w.owners("job")))
		}
	})
}

// TestOwnerIsLostEarly loses the lease owner while the Raft group may still be adding its members.
func TestOwnerIsLostEarly(t *testing.T) {
	for seed := range uint64(storytest.Count(400)) {
		cryptotest.SetGlobalRandom(t, seed)
		w := newWorld(seed, 3, 3, 5*time.Second)
		n2, n3 := w.hosts[1], w.hosts[2]
		n2.wants["radar"] = 0
		w.run(w.lease, func() bool { return w.runsOn(n2, "radar") })
		w.run(w.upTo(20*time.Millisecond), nil)
		w.cut(n2)
		w.want(n3, "radar", 0)
		if !w.run(3*w.lease, func() bool { return w.runsOn(n3, "radar") }) {
			w.violate("n3 does not take over")
			t.Fatalf("seed %d: %s", seed, w.fault)
		}
	}
}
