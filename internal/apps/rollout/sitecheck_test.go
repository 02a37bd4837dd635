package rollout

import (
	"errors"
	"slices"
	"strings"
	"testing"
	"time"
)

func (w *world) badPagesOf(v Version) []string {
	if w.hasBadPages && v.Number%3 == 0 {
		return []string{"shop:web gives status 500"}
	}
	return nil
}

// checkSite checks that a roll-out ends only after a whole site check, and with its result.
func (w *world) checkSite(r *Rollout) {
	switch {
	case r.Phase != Done || !r.NeedsSiteCheck():
	case !w.sites[r.To.Sum]:
		w.violate("%s has ended without a site check", r.Subject.Title(r.To))
	case w.badPagesOf(r.To) != nil && r.State() != Degraded:
		w.violate("%s has ended as %s, but its site does not serve", r.Subject.Title(r.To), r.State())
	}
}

// recordLastSteps returns a list that grows with each start of the after command or the site check. Both fail.
func (s *scenario) recordLastSteps() *[]Action {
	steps := new([]Action)
	s.hasSpares = true
	s.decide = func(task Task, o *Outcome) {
		switch task.Action {
		case RunAfter:
			o.Err = errors.New("cold cache")
		case CheckSite:
			o.Failing = []string{"shop:web gives status 500"}
		default:
			return
		}
		*steps = append(*steps, task.Action)
	}
	return steps
}

func TestNewMasterRepeatsOnlyTheSiteCheck(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		steps := s.recordLastSteps()
		s.deployApp()
		s.runUntil(func() bool { return slices.Contains(*steps, CheckSite) })
		s.kill(s.host("n1"))
		r := s.want("n2", Degraded, "n1:1 n2:1 n3:1")
		if !slices.Equal(*steps, []Action{RunAfter, CheckSite, CheckSite}) {
			t.Errorf("the last steps were %v", *steps)
		}
		lines := r.ProgressLines()
		if last := lines[len(lines)-1]; !strings.Contains(last, "and the site does not serve:\nshop:web gives") {
			t.Errorf("the result is %q", last)
		}
		s.boot(s.host("n1"))
		s.run()
		s.checkIdle()
	})
}

func TestWhichRequestsSkipTheSiteCheck(t *testing.T) {
	for name, test := range map[string]struct {
		Request
		wantSkip bool
	}{
		"deploy":           {Request: Request{Soak: time.Second}},
		"rollback":         {Request: Request{ReusesVersion: true}},
		"deploy --soak 0":  {wantSkip: true},
		"deploy --force":   {Request: Request{Soak: time.Second, IsSpareOptional: true}, wantSkip: true},
		"rollback --force": {Request: Request{ReusesVersion: true, IsForced: true}, wantSkip: true},
	} {
		test.Subject, test.To = shopApp, Version{Number: 1}
		if got := test.SkipsSiteCheck(); got != test.wantSkip {
			t.Errorf("%s skips the site check: got %t", name, got)
		}
	}
}
