package process

import (
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
)

func TestRolloutIsRemembered(t *testing.T) {
	release := Rollout{Name: "release 2 of shop", Rollback: "deploy shop --back"}
	byRelease := DoStart{For: Cause{By: caller.Caller{User: "ann", Rollout: release.Name, Rollback: release.Rollback}}}
	byRollback := DoStart{For: Cause{By: caller.Caller{Rollout: "release 1 of shop"}}}
	byUser := DoStart{For: Cause{By: caller.Caller{User: "bob"}}}
	for name, tt := range map[string]struct {
		then []any
		want Rollout
	}{
		"after a crash":          {then: []any{time.Minute, exit(1)}, want: release},
		"after a user's restart": {then: []any{DoStop{}, exit(0), byUser}, want: release},
		"not after a long run":   {then: []any{2 * time.Hour, exit(1)}},
		"not after a long pause": {then: []any{DoStop{}, exit(0), time.Hour, byUser}},
		"not after the rollback": {
			then: []any{DoStop{}, exit(0), byRollback},
			want: Rollout{Name: "release 1 of shop"},
		},
	} {
		t.Run(name, func(t *testing.T) {
			s := newStage(t, nil)
			s.play(byRelease, ChildSpawned{PID: 12}, time.Second, TimerFired{})
			s.play(tt.then...)
			if got := s.m.Info().Rollout; got != tt.want {
				t.Errorf("got %+v, want %+v", got, tt.want)
			}
		})
	}
}
