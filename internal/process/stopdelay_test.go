package process

import (
	"testing"
	"time"
)

func TestStopDelay(t *testing.T) {
	const half = time.Second / 2
	lost := LeaseChecked{Missing: Majority}
	for name, tt := range map[string]struct {
		events     []any
		isSignaled bool
	}{
		"stop":                   {events: []any{DoStop{}, half, TimerFired{}}},
		"restart":                {events: []any{DoRestart{}}},
		"after the delay":        {events: []any{DoStop{}, time.Second, TimerFired{}}, isSignaled: true},
		"quick dependents":       {events: []any{DoStop{Hold: true}, half, UsersStopped{}}},
		"slow dependents":        {events: []any{DoStop{Hold: true}, time.Second, UsersStopped{}}, isSignaled: true},
		"not alive":              {events: []any{NotAlive{Why: "no response"}}, isSignaled: true},
		"lease ends":             {events: []any{lost}, isSignaled: true},
		"lease ends in the stop": {events: []any{DoStop{}, lost}, isSignaled: true},
		"lease and dependents":   {events: []any{DoStop{Hold: true}, lost}, isSignaled: true},
		"lease is renewed":       {events: []any{DoStop{}, LeaseChecked{}}},
	} {
		s := newStage(t, func(spec *Spec) {
			spec.Replica = &Replica{}
			spec.Services = []Service{{Name: "web", Port: 8000}}
			spec.AliveAction = AliveRestart
		})
		s.play(DoStart{}, ChildSpawned{PID: 12}, time.Second, TimerFired{})
		delayEnd := s.now.Add(time.Second)
		effects := s.play(tt.events...)
		if isSignaled := !s.m.m.KillAt.IsZero(); s.m.State() != Stopping || isSignaled != tt.isSignaled {
			t.Errorf("%s: the process is %s, signaled: %v, after %s", name, s.m.State(), isSignaled, effects)
		}
		if !tt.isSignaled && !s.m.timer.Equal(delayEnd) {
			t.Errorf("%s: the timer is set to %v, want %v", name, s.m.timer, delayEnd)
		}
		if got, want := s.m.Spec().StopTimeout(), testSpec().StopTimeout()+time.Second; got != want {
			t.Errorf("%s: StopTimeout is %v, want %v", name, got, want)
		}
	}
}
