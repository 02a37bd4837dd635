package lease

import (
	"slices"
	"testing"
	"testing/cryptotest"
	"time"
)

// TestLaggingFollowerAnswersNewLeader replaces all Raft IDs of the voters while a follower is cut off.
func TestLaggingFollowerAnswersNewLeader(t *testing.T) {
	cryptotest.SetGlobalRandom(t, 1)
	w := newWorld(1, 4, 3, 5*time.Second)
	w.run(2*w.lease, nil)
	follower := w.hosts[3]
	w.cut(follower)
	for _, h := range w.hosts[:3] {
		h.core = nil
		w.boot(h)
		w.run(w.lease, nil)
	}
	w.cut()
	w.want(follower, "radar", 0)
	if !w.run(2*w.lease, func() bool { return w.runsOn(follower, "radar") }) {
		t.Errorf("got no lease on n4, want one after the network has healed: %s", w.fault)
	}
}

// playVoterChanges simulates a cluster that grows from one node, and whose voters change during restarts and
// partitions. One host may be restored from a backup of its initial state.
func playVoterChanges(seed uint64) *world {
	w := newWorld(seed, 5, 1, 5*time.Second)
	w.untrusted = true // A slow disk may lose the last token.
	for _, h := range w.hosts {
		h.wants["radar"], h.isSlow = 0, w.rand.IntN(4) == 0
	}
	w.run(3*w.lease, nil)
	first := w.hosts[0]
	backup := first.disk
	backup.Restored = true
	voters := w.names()[:3]
	w.configure(voters, w.hosts...)
	w.awaitVoters(voters)
	if w.rand.IntN(4) == 0 {
		w.note("n1 is restored, and cut off")
		w.crash(first, true)
		first.disk, first.voters = backup, backup.Voters.Nicks
		w.cut(first)
		w.run(4*w.lease, nil)
	} else {
		for range 3 + w.rand.IntN(8) {
			w.run(w.upTo(6*time.Second), nil)
			w.disturbVoters()
		}
		w.run(w.upTo(4*w.lease), nil)
	}
	w.note("the faults are over")
	w.cut()
	w.configure(voters, w.hosts...)
	w.awaitVoters(voters)
	return w
}

// disturbVoters picks some nodes, and changes their configured voters, restarts them, disconnects them, or
// combines these faults.
func (w *world) disturbVoters() {
	var some []*host
	var voters []string
	for _, i := range w.rand.Perm(len(w.hosts))[:1+w.rand.IntN(len(w.hosts))] {
		some = append(some, w.hosts[i])
	}
	for _, i := range w.rand.Perm(len(w.hosts))[:1+w.rand.IntN(4)] {
		voters = append(voters, w.hosts[i].name)
	}
	slices.Sort(voters)
	if w.rand.IntN(2) == 0 {
		w.note("%d nodes are cut off", len(some))
		w.cut(some...)
	}
	if w.rand.IntN(3) > 0 {
		w.configure(voters, some...)
	}
	if w.rand.IntN(2) == 0 {
		for _, h := range some {
			w.crash(h, w.rand.IntN(2) == 0)
		}
	}
}

func (w *world) configure(voters []string, hosts ...*host) {
	for _, h := range hosts {
		w.note("%s is configured with the voters %v", h.name, voters)
		h.voters = voters
		w.event(h, h.core, func() { h.core.SetVoters(voters, "") })
	}
}

// awaitVoters checks that all nodes eventually store the given voters, and that the process runs.
func (w *world) awaitVoters(voters []string) {
	lags := func(h *host) bool {
		return h.core == nil || !h.core.hasMajority() || !slices.Equal(h.disk.Voters.Nicks, voters)
	}
	isSettled := func() bool { return len(w.owners("radar")) == 1 && !slices.ContainsFunc(w.hosts, lags) }
	if !w.run(60*w.lease, isSettled) && w.fault == "" {
		w.violate("the voters do not become %v", voters)
	}
}

// playCutLink cuts one link in one or both directions. Like the real Master, the scenario starts the process on
// one node and moves it only if that node is dead.
func playCutLink(seed uint64) *world {
	shape := [][2]int{{3, 3}, {3, 3}, {4, 3}, {5, 5}, {3, 1}}[seed%5]
	w := newWorld(seed, shape[0], shape[1], 5*time.Second)
	order := w.rand.Perm(len(w.hosts))
	owner, other := w.hosts[order[0]], w.hosts[order[1]]
	owner.wants["radar"] = 0
	w.run(3*w.lease+w.upTo(time.Second), nil)
	kind := w.rand.IntN(3)
	owner.deaf[other.name], other.deaf[owner.name] = kind != 0, kind != 1
	w.note("the link between %s and %s is cut: %d", owner.name, other.name, kind)
	mustStop := func() bool { return owner.leases["radar"].Until-w.time(owner).Mono < w.lease*2/5 }
	if w.run(4*w.lease, mustStop) {
		w.violate("one cut link stops radar on %s", owner.name)
	}
	if shape[1] == 1 {
		return w
	}
	w.note("%s dies, and the Master moves radar to %s", owner.name, other.name)
	owner.core = nil
	w.want(other, "radar", 0)
	if !w.run(3*w.lease, func() bool { return w.runsOn(other, "radar") }) && w.fault == "" {
		w.violate("%s does not take over", other.name)
	}
	return w
}
