package process

import (
	"strings"
	"testing"
	"time"
)

// TestLeases checks how a process with the QUORUM partition policy reacts to each lease response.
func TestLeases(t *testing.T) {
	granted, missing, refused := LeaseChecked{}, LeaseChecked{Missing: "the lease of n1, 3 s"}, LeaseChecked{Refusal: "n1 owns it"}
	running := []any{DoStart{}, granted, ChildSpawned{12}, time.Second, TimerFired{}}
	for _, c := range []struct {
		name         string
		road, events []any
		want         string
	}{
		{"start", nil, []any{DoStart{}, granted}, "→STARTING, ask for the lease, spawn"},
		{"wait", []any{DoStart{}}, []any{missing, time.Hour, TimerFired{}, missing, granted}, "spawn"},
		{"refusal", []any{DoStart{}}, []any{refused, granted}, "→STOPPED"},
		{"stop of a wait", []any{DoStart{}, missing}, []any{DoStop{}, granted}, "→STOPPED"},
		{"renewal", running, []any{granted}, ""},
		{"crash", running, []any{exit(1), granted}, "→EXITED, crash, →STARTING, ask for the lease, spawn"},
		{"killed by the watchdog", running, []any{ChildExited{Status: 9, IsFenced: true}, missing},
			"→STOPPING, →STOPPED, →STARTING, ask for the lease"},
		{"end of the lease", running, []any{missing, exit(0), missing},
			"→STOPPING, kill SIGTERM, →STOPPED, →STARTING, ask for the lease"},
	} {
		s := newStage(t, nil)
		s.m.SetOwnership(Ownership{Leased: true})
		s.play(c.road...)
		if got := s.effectsOf(c.events); got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

// effectsOf plays events, and returns their effects without timers and log lines.
func (s *stage) effectsOf(events []any) string {
	var got []string
	for _, next := range events {
		ev, ok := next.(Event)
		if !ok {
			s.play(next)
			continue
		}
		for effect := range strings.SplitSeq(s.step(ev, false), ", ") {
			if effect != "-" && !strings.HasPrefix(effect, "timer") {
				got = append(got, effect)
			}
		}
	}
	return strings.Join(got, ", ")
}

func TestLeaseAfterUpgrade(t *testing.T) {
	s := newStage(t, nil)
	s.m.SetOwnership(Ownership{Leased: true})
	s.play(DoStart{}, LeaseChecked{Missing: "the lease of n1, 3 s"})
	if info := s.m.Info(); !info.Needy || info.Description(s.now, time.UTC) != "waiting for the lease of n1, 3 s" {
		t.Errorf("it does not say what it waits for: %+v", info)
	}
	s.m = Restore(s.m.Spec(), s.m.Save(s.now), s.now)
	effects := s.m.Resume()
	if _, ok := effects[len(effects)-1].(ClaimLease); !ok {
		t.Errorf("the claim does not begin anew: %v", effects)
	}
}

func TestCauseAfterLeaseReturns(t *testing.T) {
	granted, missing := LeaseChecked{}, LeaseChecked{Missing: "the lease"}
	s := newStage(t, nil)
	s.m.SetOwnership(Ownership{Leased: true})
	check := func(state State, reason string) {
		t.Helper()
		if info := s.m.Info(); info.State != state || info.Cause.Why != reason {
			t.Errorf("got %s because %q, want %s because %q", info.State, info.Cause.Why, state, reason)
		}
	}
	s.play(DoStart{}, granted, ChildSpawned{PID: 12}, time.Second, TimerFired{}, missing, exit(0), missing)
	check(Starting, lostLease+"; it waits for the lease")
	s.play(granted, ChildSpawned{PID: 13}, time.Second, TimerFired{})
	check(Running, "started again after a stop for lack of a lease (ownership_lease)")
	s.play(exit(1), time.Second, TimerFired{}, granted, ChildSpawned{PID: 14})
	check(Starting, "")
}
