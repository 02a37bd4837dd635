package lease

import (
	"testing"
	"testing/cryptotest"
	"time"
)

// runUnequal runs a scenario with many random seeds. One of four nodes, which need not be a voter, has another lease
// duration than the rest. It joins their group late.
func runUnequal(t *testing.T, usual, other time.Duration, story func(w *world, odd *host)) {
	for seed := range uint64(*seeds / 25) {
		cryptotest.SetGlobalRandom(t, seed)
		w := newWorld(seed, 4, 3, usual)
		odd := w.hosts[seed%4]
		odd.lease = other
		w.cut(odd)
		w.run(10*time.Second, nil)
		w.cut()
		w.run(10*time.Second+w.upTo(time.Second), nil)
		story(w, odd)
		if w.fault != "" {
			t.Fatalf("leases of %v and %v, seed %d: %s", usual, other, seed, w.fault)
		}
	}
}

func TestUnequalLeasesKeepTheMajority(t *testing.T) {
	for usual, other := range map[time.Duration]time.Duration{20: 5, 60: 2, 5: 20} {
		runUnequal(t, usual*time.Second, other*time.Second, func(w *world, odd *host) {
			for _, h := range w.hosts {
				if w.run(5*time.Second, func() bool { return !h.core.hasMajority() }) {
					w.violate("%s has no majority in a healthy cluster", h.name)
				}
			}
			w.want(odd, "job", 100)
			if !w.run(time.Second, func() bool { return w.runsOn(odd, "job") }) {
				w.violate("%s does not run the job", odd.name)
			}
		})
	}
}

func TestShorterLeaseSurvivesAnElection(t *testing.T) {
	runUnequal(t, 20*time.Second, 5*time.Second, func(w *world, odd *host) {
		w.want(odd, "radar", 0)
		w.run(time.Second+w.upTo(time.Second), nil)
		for _, h := range w.hosts {
			if h != odd && h.core.group.isLeader() {
				w.cut(h)
			}
		}
		w.requireLeaseKept(odd, 2*odd.lease)
	})
}

// TestNewGroupAwaitsLongerLease restarts the other nodes before they learn that the longer lease was granted.
func TestNewGroupAwaitsLongerLease(t *testing.T) {
	runUnequal(t, 5*time.Second, 20*time.Second, func(w *world, odd *host) {
		for range 2 { // In some runs, this makes the owner the leader, which is the first to know of a grant.
			for _, h := range w.hosts {
				if h != odd {
					w.event(h, h.core, h.core.Resign)
				}
			}
			w.run(time.Second, nil)
		}
		w.want(odd, "radar", 0)
		w.run(time.Second, func() bool { return w.runsOn(odd, "radar") })
		w.cut(odd)
		for _, h := range w.hosts {
			if h != odd {
				h.wants["radar"] = 0
				w.crash(h, true)
			}
		}
		w.run(2*odd.lease, nil)
		if len(w.owners("radar")) != 1 {
			w.violate("no node takes over")
		}
	})
}
