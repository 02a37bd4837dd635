package process

import (
	"testing"
	"time"
)

func TestStartWaitsForPage(t *testing.T) {
	for name, test := range map[string]struct {
		events []any
		want   State
		kind   SpawnErrKind
	}{
		"ready_timeout no longer applies": {events: []any{time.Hour, TimerFired{}}, want: Starting},
		"good page":                       {events: []any{PageChecked{}}, want: Running},
		"stopped meanwhile":               {events: []any{DoStop{}, PageChecked{}}, want: Stopping},
		"rejected page": {
			events: []any{PageChecked{Err: "status 500"}, ChildExited{}},
			want:   Fatal,
			kind:   SpawnErrBadPage,
		},
	} {
		s := newStage(t, func(spec *Spec) {
			withDomain(spec)
			spec.Ready, spec.ReadyTimeout = Check{Kind: CheckNotify}, time.Minute
		})
		s.play(DoStart{}, ChildSpawned{PID: 12}, PageAwaited{})
		s.m = Restore(s.m.Spec(), s.m.m, s.now) // The wait survives an upgrade in place.
		s.play(test.events...)
		info := s.m.Info()
		if info.State != test.want || info.SpawnErrKind != test.kind || s.m.AwaitsPage() != (test.want == Starting) {
			t.Errorf("%s: %v with %q, want %v with %q", name, info.State, info.SpawnErrKind, test.want, test.kind)
		}
	}
}

func TestWithheldReplicaIsUnhealthyUntilAdmitted(t *testing.T) {
	s := newStage(t, func(spec *Spec) {
		withDomain(spec)
		spec.Ready, spec.ReadyTimeout = Check{Kind: CheckNotify}, time.Minute
	})
	withheld := PageChecked{Gate: Gate{Reason: "status 500", IsWithheld: true}}
	s.play(DoStart{}, ChildSpawned{PID: 12}, PageAwaited{}, withheld)
	s.m = Restore(s.m.Spec(), s.m.m, s.now)
	if info := s.m.Info(); info.State != Running || info.Unhealthy.Reason != "status 500" {
		t.Errorf("the withheld replica is %v with %+v", info.State, info.Unhealthy)
	}
	s.play(PageChecked{}, withheld) // The admission lasts for the rest of the run.
	if info := s.m.Info(); info.State != Running || info.Unhealthy.Reason != "" {
		t.Errorf("the admitted replica is %v with %+v", info.State, info.Unhealthy)
	}
}
