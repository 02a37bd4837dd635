package process

import (
	"flag"
	"math/rand/v2"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process/domain"
	_ "github.com/supvisors/supvisors/internal/testutil/storytest" // It declares -brief, which TestPlanted passes.
)

var (
	drainSeeds     = flag.Uint64("seeds", 2000, "number of runs of TestDrainSimulation")
	firstDrainSeed = flag.Uint64("first", 1, "the seed of the first run")
)

const testRequestTimeout = 5 * time.Second

func withDomain(spec *Spec) {
	spec.Replica = &Replica{}
	spec.Web = Web{Domains: []domain.Entry{{Name: "shop.test"}}, RequestTimeout: testRequestTimeout}
	spec.Alive = Check{Kind: CheckCommand, Target: "true"}
	spec.AliveAction = AliveRestart
}

func TestStopOfStartingReplicaAwaitsNoRequests(t *testing.T) {
	s := newStage(t, withDomain)
	if effects := s.play(DoStart{}, ChildSpawned{PID: 12}, DoStop{}); s.m.m.KillAt.IsZero() {
		t.Errorf("the child was not signaled: %s", effects)
	}
}

func TestAdoptedChildIsDrained(t *testing.T) {
	s := newStage(t, withDomain)
	s.m = Restore(s.m.Spec(), AdoptedSnapshot(12, s.now, s.m.Spec().StopRules(), false, true), s.now)
	if effects := s.play(UsersStopped{}); !s.m.AwaitsRequests() {
		t.Fatalf("the stop does not wait for requests: %s", effects)
	}
	if effects := s.play(testRequestTimeout, TimerFired{}); s.m.m.KillAt.IsZero() {
		t.Errorf("the child was not signaled after request_timeout: %s", effects)
	}
}

// TestDrainSimulation stops a replica repeatedly, between random events and upgrades in place. The stop signal must be
// sent as soon as the open requests have ended, the stop delay of a service has passed and the dependents have stopped.
func TestDrainSimulation(t *testing.T) {
	for seed := *firstDrainSeed; seed < *firstDrainSeed+*drainSeeds; seed++ {
		random := rand.New(rand.NewPCG(seed, 0))
		s := newStage(t, func(spec *Spec) {
			withDomain(spec)
			if seed%2 == 0 {
				spec.Services = []Service{{Name: "web", Port: 8000}}
			}
		})
		for range 3 {
			s.play(DoStart{}, ChildSpawned{PID: 12}, time.Second, TimerFired{})
			simulateDrain(t, s, random, seed)
			s.play(DoStop{}, ChildExited{})
		}
	}
}

func simulateDrain(t *testing.T, s *stage, random *rand.Rand, seed uint64) {
	t.Helper()
	lost := LeaseChecked{Missing: Majority}
	requestsEnd, delayEnd := s.now.Add(testRequestTimeout), s.now.Add(s.m.Spec().stopDelay())
	first := []Event{DoStop{}, DoRestart{}, DoStop{Hold: true}, NotAlive{}, lost}[random.IntN(5)]
	request, _ := first.(DoStop)
	hasDependents := request.Hold
	switch first.(type) {
	case NotAlive, LeaseChecked:
		requestsEnd, delayEnd = s.now, s.now
	}
	s.play(first)
	for {
		hasRequests := s.now.Before(requestsEnd)
		isDue := !hasRequests && !hasDependents && !s.now.Before(delayEnd)
		if isSignaled := !s.m.m.KillAt.IsZero(); isSignaled != isDue || s.m.State() != Stopping {
			t.Fatalf("seed %d: the replica is %s, signaled: %v, want %v", seed, s.m.State(), isSignaled, isDue)
		}
		if check, _ := s.m.CurrentCheck(); hasRequests && (check != s.m.Spec().Alive || !s.m.AwaitsRequests()) {
			t.Fatalf("seed %d: a replica with requests is not drained, or its alive_check has ended", seed)
		}
		if isDue {
			return
		}
		switch random.IntN(20) {
		case 0:
			s.play(RequestsEnded{})
			requestsEnd = s.now
		case 1:
			s.play(NotAlive{})
			requestsEnd = s.now
		case 2:
			s.play(lost)
			requestsEnd, delayEnd = s.now, s.now
			hasDependents = false
		case 3:
			s.play(UsersStopped{})
			hasDependents = false
		case 4:
			s.m = Restore(s.m.Spec(), s.m.Save(s.now), s.now)
			s.m.Resume()
		case 5:
			s.play(LeaseChecked{}, DoStart{}, DoStop{}, TimerFired{})
		default:
			s.now = s.now.Add(time.Second / 2)
			if !s.m.timer.IsZero() && !s.now.Before(s.m.timer) {
				s.play(TimerFired{})
			}
		}
	}
}
