package rollout

import (
	"testing"
	"time"
)

// deployTimed rolls out an app, whose prepare_once takes 20 seconds and whose soak takes a minute. It calls meanwhile after
// the start, and returns the times that the last node has in the end.
func (s *scenario) deployTimed(pace Pace, meanwhile func()) Times {
	s.isLossless = true
	s.pace = pace
	s.soak = time.Minute
	s.migrationTime = 20 * time.Second
	s.decide = func(task Task, o *Outcome) {
		if task.Action == Try {
			o.Checked = 1
		}
	}
	s.host("n1").core.SetTime(s.time())
	s.deployApp()
	meanwhile()
	s.run()
	r := s.nodes[len(s.nodes)-1].core.rollouts[shopApp]
	if r.Phase != Done {
		s.t.Errorf("the roll-out has ended as %s: %s", r.State(), r.Cause())
	}
	return r.Times
}

func TestTimesOfSteps(t *testing.T) {
	for soaks, pace := range map[int]Pace{2: {OverlapsSoaks: true}, 3: {}} {
		runScenarios(t, 3, func(s *scenario) {
			var total time.Duration
			times := s.deployTimed(pace, func() {
				began := s.now
				s.runUntil(func() bool { return s.host("n1").core.rollouts[shopApp].Phase == Done })
				total = s.now - began
			})
			if got := times.Soak.Round(s.soak); got != time.Duration(soaks)*s.soak {
				t.Errorf("got %+v, want %d soaks", times, soaks)
			}
			if times.PrepareOnce < s.migrationTime || min(times.Prepare, times.Starts, times.After) <= 0 {
				t.Errorf("got %+v, want the time of each step", times)
			}
			sum := times.Prepare + times.PrepareOnce + times.Starts + times.Soak + times.After
			if sum > total || sum < total*9/10 {
				t.Errorf("%+v add up to %v, want nearly %v", times, sum, total)
			}
		})
	}
}

func TestTimesOmitStepWithNewMaster(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		times := s.deployTimed(Pace{}, func() {
			s.until("n2:1")
			s.kill(s.host("n1"))
		})
		if times.Starts != 0 || times.Soak != 0 || times.PrepareOnce < s.migrationTime || times.After == 0 {
			t.Errorf("got %+v, want only the steps before and after the one that the new Master has taken over", times)
		}
	})
}
