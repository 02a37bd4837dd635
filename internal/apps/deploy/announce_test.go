package deploy

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

func TestHasJustEnded(t *testing.T) {
	at := func(serial int, master string, phase rollout.Phase) rollout.Rollout {
		return rollout.Rollout{ID: rollout.ID{Serial: serial, Master: master}, Phase: phase}
	}
	for _, tc := range []struct {
		name        string
		before, now rollout.Rollout
		want        bool
	}{
		{"still running", at(1, "n1", rollout.Preparing), at(1, "n1", rollout.Changing), false},
		{"ended", at(1, "n1", rollout.Changing), at(1, "n1", rollout.Done), true},
		{"taken over from a lost Master", at(1, "n2", rollout.Changing), at(1, "n2", rollout.RolledBack), true},
		{"ended before", at(1, "n1", rollout.Done), at(1, "n1", rollout.Done), false},
		{"begun and ended between two looks", at(1, "n1", rollout.Done), at(2, "n1", rollout.RolledBack), true},
		{"ended while this node was away", at(1, "n1", rollout.Done), at(2, "n2", rollout.RolledBack), false},
	} {
		t.Run(tc.name, func(t *testing.T) {
			if got := hasJustEnded(tc.before, tc.now, "n1"); got != tc.want {
				t.Errorf("got %v, want %v", got, tc.want)
			}
		})
	}
}

func TestResultRecord(t *testing.T) {
	for _, tc := range []struct {
		rollout     rollout.Rollout
		alarm, text string
	}{
		{rollout.Rollout{Phase: rollout.Done}, config.NotifyRolloutDone, "release 3 of shop is in use"},
		{rollout.Rollout{Phase: rollout.Done, Failing: []string{"web ends"}}, config.NotifyRolloutFailed, "web ends"},
		{rollout.Rollout{Phase: rollout.RolledBack, FailedNode: "n1", Reason: "exits"}, config.NotifyRolloutFailed, "n1: exits"},
		{rollout.Rollout{Phase: rollout.RollbackFailed, RollbackErrors: "n1: disk full"}, config.NotifyRolloutFailed, "n1: disk full"},
	} {
		t.Run(tc.rollout.State(), func(t *testing.T) {
			tc.rollout.Request = rollout.Request{Subject: "release shop", To: rollout.Version{Number: 3}}
			if got := resultRecord(tc.rollout); got.Alarm != tc.alarm || !strings.Contains(got.Text, tc.text) {
				t.Errorf("got %s %q, want %s and %q", got.Alarm, got.Text, tc.alarm, tc.text)
			}
		})
	}
}
