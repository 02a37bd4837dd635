package cluster

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// TestRemovedLeavesNoReference removes an application with a planned job and a process that was in conflict,
// and checks that the Core drops all references to both.
func TestRemovedLeavesNoReference(t *testing.T) {
	l := newLab(t,
		`<application name="first"><start_sequence>1</start_sequence><programs><program name="load"><start_sequence>1</start_sequence>
		<wait_exit>true</wait_exit></program></programs></application><application name="later"><start_sequence>2</start_sequence><programs>
		<program name="api"><start_sequence>1</start_sequence></program></programs></application>`, func(cfg *Config) {
			cfg.Sync = SyncOptions{rules.SyncTimeout: true}
		},
		"first:load", "later:api")
	l.wait(minSynchro)
	if !l.c.starter.isBusy() || !l.c.byApp["later"].startJob.isActive() {
		t.Fatalf("the start of later does not wait: %+v", l.c.starter)
	}
	l.c.conciliated = []*proc{l.c.find(process.ParseNamespec("later:api"))}
	l.step(LocalRemoved{Namespec: process.ParseNamespec("later:api")})
	saved := l.c.Save(l.now)
	if unknown := saved.Prune(); unknown != nil {
		t.Errorf("there are references to %q", unknown)
	}
}

// TestRestoreWithoutWhatIsMissing restores a state that still refers to removed objects.
func TestRestoreWithoutWhatIsMissing(t *testing.T) {
	l := newLab(t, "", nil, "shop:db")
	saved := l.c.Save(l.now)
	gone := process.ParseNamespec("gone:web")
	start := savedCommand{Namespec: gone}
	saved.Voters, saved.Conciliated, saved.Lost = []string{"n9"}, []process.Namespec{gone}, []savedLoss{{Namespec: process.Namespec{Group: "gone"}}}
	saved.AfterStop, saved.Failures.Restart = []savedRestart{{Application: "gone"}}, []string{"gone"}
	saved.Starter.Planned = map[int][]savedJob{1: {{Application: "gone", Current: []savedCommand{start}}}}
	saved.Stopper.Current = []savedJob{{
		Application: "shop",
		Among:       []string{"n9"},
		Refused:     []savedRejection{{Node: "n9"}},
		Planned:     map[int][]savedCommand{1: {start}},
	}}
	c, err := Restore(l.now, l.c.cfg, saved)
	if err != nil {
		t.Fatal(err)
	}
	again := c.Save(l.now)
	if unknown := again.Prune(); unknown != nil {
		t.Errorf("there are still references to %q", unknown)
	}
	if c.Step(l.now, Timer{}); !slices.Equal(applicationsOf(c), []string{"shop"}) {
		t.Errorf("the applications are %q", applicationsOf(c))
	}
}

func applicationsOf(c *Core) []string { return mapSlice(c.apps, applicationName) }
