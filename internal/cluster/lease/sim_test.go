package lease

import (
	"errors"
	"flag"
	"runtime/debug"
	"slices"
	"testing"
	"testing/cryptotest"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/planttest"
	"github.com/supvisors/supvisors/internal/testutil/storytest"
)

var (
	seeds = flag.Int("seeds", 500, "how many stories TestSimulation plays")
	first = flag.Uint64("first", 1, "the seed of the first story")
)

// TestMain makes garbage collection less frequent, because the simulations allocate a lot but retain little.
func TestMain(m *testing.M) {
	debug.SetGCPercent(800)
	storytest.ParseFlags(seeds)
	m.Run()
}

// TestSimulation runs random scenarios with all kinds of faults. A process must never run on two nodes at once,
// and one node must run it after the faults have ended.
func TestSimulation(t *testing.T) {
	for seed := *first; seed < *first+uint64(*seeds); seed++ {
		// The Raft library draws its election timeouts from crypto/rand.
		cryptotest.SetGlobalRandom(t, seed)
		story := [...]func(uint64) *world{play, play, playVoterChanges, playCutLink}[seed%4]
		if w := story(seed); w.fault != "" {
			t.Fatalf("-first %d: %s", seed, w.fault)
		}
	}
}

// TestRegressions plays the stored stories, which once revealed bugs.
func TestRegressions(t *testing.T) {
	storytest.Replay(t, "testdata/stories", func(t *testing.T, story *storytest.Choices) error {
		cryptotest.SetGlobalRandom(t, story.Seed)
		if w := playStory(story); w.fault != "" {
			return errors.New(w.fault)
		}
		return nil
	})
}

func play(seed uint64) *world {
	story := &storytest.Choices{Seed: seed}
	w := playStory(story)
	if w.fault != "" {
		w.fault += "\nThe story, for testdata/stories:\n" + story.String()
	}
	return w
}

func playStory(story *storytest.Choices) *world {
	story.Begin(newRand(story.Seed))
	shapes := [][2]int{{3, 3}, {3, 3}, {3, 3}, {4, 3}, {5, 5}, {2, 2}, {2, 1}}
	shape := storytest.Keep(story, "nodes and voters", shapes[story.Seed%7])
	w := newWorldFor(story, shape[0], shape[1], 5*time.Second)
	wrongClocks, copies := w.choices.OneIn("wrong clocks", 3), map[*host]Saved{}
	for _, h := range w.hosts {
		h.wants["radar"] = 0
		if wrongClocks {
			h.wall = storytest.Keep(w.choices, "date", w.rand.Int64N(2_000_000_000))
		}
	}
	for range 3 + w.choices.IntN("extra faults", 8) {
		w.run(storytest.Keep(w.choices, "pause", w.upTo(4*time.Second)), nil)
		h := w.hosts[w.choices.IntN("host", len(w.hosts))]
		if owners := w.owners("radar"); len(owners) > 0 && w.choices.OneIn("hits owner", 3) {
			h = owners[0]
		}
		w.injectFault(h, wrongClocks, copies)
	}
	w.run(storytest.Keep(w.choices, "last pause", w.upTo(8*time.Second)), nil)
	w.note("the faults are over")
	w.cut()
	w.loss = 0
	for _, h := range w.hosts {
		w.boot(h)
		w.want(h, "radar", 0)
	}
	settled := func() bool {
		return len(w.owners("radar")) == 1 && !slices.ContainsFunc(w.hosts, func(h *host) bool {
			return h.core == nil || !h.core.hasMajority()
		})
	}
	if !w.run(10*w.lease, settled) && w.fault == "" {
		w.violate("the cluster does not settle")
	}
	return w
}

// injectFault applies one random fault to a host.
func (w *world) injectFault(h *host, wrongClocks bool, copies map[*host]Saved) {
	other := w.hosts[w.choices.IntN("other host", len(w.hosts))]
	switch kind := w.choices.IntN("kind of fault", 16); kind {
	case 0, 1, 2:
		w.note("%s and %s are cut off", h.name, other.name)
		w.cut(h, other)
	case 3:
		w.note("%s does not hear %s", h.name, other.name)
		h.deaf[other.name] = true
	case 4:
		w.note("the network heals")
		w.cut()
	case 5:
		w.loss = w.choices.IntN("loss", 40)
		w.note("%d %% of the messages are lost", w.loss)
	case 6:
		h.thaws = max(h.thaws, w.now+storytest.Keep(w.choices, "freeze time", w.upTo(2*w.lease)))
		w.note("%s is frozen until %v", h.name, h.thaws)
	case 7:
		w.note("%s stops radar", h.name)
		w.stop(h, "radar")
		w.after(storytest.Keep(w.choices, "stop time", w.upTo(w.lease)), func() { w.want(h, "radar", 0) })
	case 8:
		w.note("all daemons are killed")
		for _, h := range w.hosts {
			w.crash(h, w.choices.OneIn("power cut", 2))
		}
	// Restart the host. In half of these cases, it returns with an empty or outdated disk.
	case 9, 10, 11, 12:
		w.crash(h, w.choices.OneIn("power cut", 2))
		if old := copies[h]; kind > 10 {
			w.note("%s has the disk %v", h.name, old)
			h.disk, w.untrusted = old, w.untrusted || wrongClocks || w.tokens["radar"] >= w.time(h).Unix-tokenEpoch-1
		}
		copies[h] = h.disk
	case 13:
		w.event(h, h.core, func() { h.core.Resign() })
	default:
		w.note("%s is cut off", h.name)
		w.cut(h)
	}
}

// crash kills a daemon and restarts it later. If power is true, the processes of the host die as well.
func (w *world) crash(h *host, power bool) {
	w.note("%s is killed, with its processes: %v", h.name, power)
	h.core = nil
	if power {
		clear(h.leases)
	}
	w.after(storytest.Keep(w.choices, "downtime", w.upTo(w.lease)), func() { w.boot(h) })
}

func TestPlanted(t *testing.T) {
	const dir = "internal/cluster/lease/"
	planttest.Find(t, []planttest.Bug{
		{
			Fault:     "there is no margin",
			File:      dir + "core.go",
			Fix:       "seen + lease + lease/100 + 100*time.Millisecond",
			Without:   "seen + lease",
			Seeds:     "20000",
			Violation: "runs twice",
		},
		{
			Fault:     "a token is not checked",
			File:      dir + "ledger.go",
			Fix:       "own := r.Node == q.Node && r.Token == s.Token",
			Without:   "own := known",
			Seeds:     "20000",
			Violation: "runs twice",
		},
		{
			Fault:     "a renewal needs no majority",
			File:      dir + "core.go",
			Fix:       "q.Steps = append(q.Steps, step{Verb: renew, Name: name, Token: c.held[name].Token})",
			Without:   "c.held[name] = Held{c.held[name].Token, c.now.Mono + c.cfg.Lease}",
			Violation: "runs twice",
		},
		{
			Fault:     "voters that have lost their memory grant at once",
			File:      dir + "ledger.go",
			Fix:       "!all && !q.Open || ",
			Without:   "_ = all; ",
			Seeds:     "20000",
			Violation: "runs twice",
		},
		{
			Fault:     "a takeover does not notice a renewal",
			File:      dir + "ledger.go",
			Fix:       " && s.Stamp == r.Stamp",
			Without:   "",
			Seeds:     "20000",
			Violation: "runs twice",
		},
		{
			Fault:     "an owner counts from the answer",
			File:      dir + "core.go",
			Fix:       "requestedAt+duration)",
			Without:   "requestedAt-requestedAt+c.now.Mono+duration)",
			Seeds:     "20000",
			Violation: "runs twice",
		},
		{
			Fault:     "tokens are forgotten with a group",
			File:      dir + "ledger.go",
			Fix:       "max(l.Floor, q.Floor)",
			Without:   "0",
			Violation: "is not above",
		},
		// Lower seeds also detect this bug, but as voters that never converge.
		{Fault: "a restarted node forgets the voters", File: dir + "core.go", Violation: "runs twice", First: "63",
			Fix: "maps.Copy(c.held, held)", Without: "maps.Copy(c.held, held); c.saved.Voters = VoterSet{}"},
		{Fault: "a restored node trusts its backup", File: dir + "voters.go", Violation: "runs twice", Seeds: "20000",
			Fix: "case c.saved.Restored && !isConfirmed:", Without: "case false && !isConfirmed:"},
		{Fault: "no message takes a detour", File: dir + "relay.go", Violation: "one cut link",
			Fix: "if !isSilent && !hasAsked {", Without: "if true {"},
		{Fault: "a leader ignores a shorter lease", File: dir + "timing.go", Violation: "has no majority",
			Test: "TestUnequalLeasesKeepTheMajority", Fix: "c.group != nil && c.group.isLeader()", Without: "false"},
		{Fault: "an election ignores a shorter lease", File: dir + "timing.go", Violation: "has to stop",
			Test: "TestShorterLeaseSurvivesAnElection", Fix: "peer.soughtAt > c.leaderSeenAt || ", Without: ""},
		{Fault: "a new group forgets a longer lease", File: dir + "group.go", Violation: "runs twice",
			Test: "TestNewGroupAwaitsLongerLease", Fix: "g.longest = max(g.longest, q.Lease)", Without: ""},
		{Fault: "a delayed renewal shortens a lease", File: dir + "ledger.go", Violation: "runs twice",
			Test: "TestDelayedShortRenewal", Fix: "duration = max(duration, r.Lease)", Without: ""},
		{Fault: "a short lease is judged as a long one", File: dir + "release07.go", Violation: "has to stop",
			Test: "TestUpgradeKeepsTheLease", Fix: "wanted > c.duration &&", Without: "false &&"},
		{Fault: "a returning owner waits for a heartbeat", File: dir + "members.go", Violation: "has to stop",
			Test: "TestDefaultLeaseSurvivesBadLinks/dropout", Fix: "c.remindOfLeader(m.From)", Without: ""},
	})
}
