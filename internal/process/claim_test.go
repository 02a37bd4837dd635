package process

import (
	"testing"
	"time"
)

func addressed(s *Spec) { s.Addresses = []Address{{IP: "10.0.0.50", Bits: 24}} }

var inUse = AddressesClaimed{Err: "no", InUse: "10.0.0.50, in use by x"}

// TestClaims checks the order of address claims, releases and state changes for several event sequences.
func TestClaims(t *testing.T) {
	running := []any{DoStart{}, AddressesClaimed{}, ChildSpawned{12}, time.Second, TimerFired{}}
	waiting := []any{DoStart{Moved: true}, inUse}
	delayed := func(s *Spec) { s.RestartDelay = time.Minute }
	for _, c := range []struct {
		name         string
		change       func(*Spec)
		road, events []any
		want         string
	}{
		{"start", careful, nil, []any{DoStart{}, NeedsChecked{}, AddressesClaimed{}},
			"→STARTING, check needs, claim, run pre_start"},
		{"stop", nil, running, []any{DoStop{}, exit(0)}, "→STOPPING, kill SIGTERM, release, →STOPPED"},
		{"final exit", nil, running, []any{exit(0)}, "release, →EXITED"},
		{"autorestart", nil, running, []any{exit(1)}, "→EXITED, crash, →STARTING, claim"},
		{"restart", nil, running, []any{DoRestart{}, exit(0)}, "→STOPPING, kill SIGTERM, →STOPPED, →STARTING, claim"},
		{"exit during shutdown", nil, running, []any{SetHeld{true}, exit(1)}, "release, →EXITED, crash"},
		{"exit in UNKNOWN", nil, running, []any{DoStop{}, SignalRefused{}, exit(1)},
			"→STOPPING, kill SIGTERM, →UNKNOWN, release, →EXITED"},
		{"stop before a restart", delayed, running, []any{exit(1), DoStop{}},
			"→EXITED, crash, release, refused: not running"},
		{"disabled before a restart", delayed, running, []any{exit(1), SetDisabled{true}}, "→EXITED, crash, release"},
		{"gives up", nil, running[:3], []any{exit(1), DoGiveUp{}}, "→BACKOFF, crash, release, →FATAL"},
		{"in use", nil, nil, []any{DoStart{}, inUse}, "→STARTING, claim, release, →BACKOFF"},
		{"moved, without interface", nil, nil, []any{DoStart{Moved: true}, AddressesClaimed{Err: "no"}},
			"→STARTING, claim, release, →BACKOFF"},
		{"moved", nil, waiting, []any{
			TimerFired{},
			time.Second,
			TimerFired{},
			inUse,
			time.Hour,
			TimerFired{},
			AddressesClaimed{},
		}, "claim, release, claim, spawn"},
		{"stop of a wait", nil, waiting, []any{DoStop{}, time.Second, TimerFired{}}, "→STOPPED"},
		{"stop of a claim", nil, nil, []any{DoStart{}, DoStop{}, AddressesClaimed{}},
			"→STARTING, claim, release, →STOPPED"},
	} {
		s := newStage(t, addressed)
		if c.change != nil {
			c.change(s.m.Spec())
		}
		s.play(c.road...)
		if got := s.effectsOf(c.events); got != c.want {
			t.Errorf("%s\n got %s\nwant %s", c.name, got, c.want)
		}
	}
}

func TestClaimAfterUpgrade(t *testing.T) {
	s := newStage(t, addressed)
	s.play(DoStart{Moved: true})
	s.m = Restore(s.m.Spec(), s.m.Save(s.now), s.now)
	effects := s.m.Resume()
	if _, ok := effects[len(effects)-1].(ClaimAddresses); !ok {
		t.Errorf("the claim does not begin anew: %v", effects)
	}
	s.play(inUse)
	if info := s.m.Info(); !info.Needy || info.Description(s.now, time.UTC) != "waiting for 10.0.0.50, in use by x" {
		t.Errorf("it does not wait: %+v", info)
	}
}

func TestLostLink(t *testing.T) {
	s := newStage(t, addressed)
	want := func(state State, isUnhealthy bool, events ...any) {
		t.Helper()
		s.play(events...)
		if info := s.m.Info(); info.State != state || info.Unhealthy.IsAddress != isUnhealthy {
			t.Fatalf("after %v: got %s, %+v; want %s, unhealthy %v",
				events, info.State, info.Unhealthy, state, isUnhealthy)
		}
	}
	short, lasting := AddressesChecked{Fault: "no carrier"}, AddressesChecked{Fault: "no carrier", IsLasting: true}
	want(Running, false, DoStart{}, AddressesClaimed{}, ChildSpawned{PID: 12}, time.Second, TimerFired{})
	want(Running, true, lasting) // Without a lease, the process stays.
	want(Running, false, AddressesChecked{})

	s.m.SetOwnership(Ownership{Leased: true})
	want(Running, true, short)
	want(Stopping, false, lasting)
	want(Fatal, false, exit(0), LeaseChecked{}, LinkMissing{Err: "no carrier"})
	want(Starting, false, LinkReturned{})
	want(Fatal, false, LeaseChecked{}, LinkMissing{Err: "no carrier"})
	want(Fatal, false, DoStop{}, LinkReturned{})
}
