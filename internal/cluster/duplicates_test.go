package cluster

import (
	"slices"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// liveCopy returns a RUNNING copy of a:p.
func liveCopy(leased bool) ProcessInfo {
	info := stopped("a:p")
	info.State, info.PID, info.Leased = process.Running, 12, leased
	return info
}

// tickAfter lets time pass, and then delivers a tick of each named peer.
func (l *lab) tickAfter(d time.Duration, nicks ...string) {
	l.t.Helper()
	l.wait(d)
	for _, nick := range nicks {
		l.delta(nick, Delta{Tick: &Tick{Counter: 1}})
	}
}

func wantDuplicates(t *testing.T, v *View, want ...string) {
	t.Helper()
	var got []string
	for _, p := range v.Conflicts() {
		got = append(got, p.Duplicates...)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("duplicates: got %q, want %q", got, want)
	}
}

func TestDuplicatesAreAConflict(t *testing.T) {
	for _, tt := range []struct {
		name, rules string
		isJob       bool
	}{
		{name: "rule on all nodes", rules: policyRules("QUORUM")},
		{name: "job", rules: policyRules("QUORUM"), isJob: true},
		{name: "this node has no rule for the application", rules: `<application name="other"/>`},
	} {
		t.Run(tt.name, func(t *testing.T) {
			l := operation(t, tt.rules, nil, "a:p")
			owner := liveCopy(true)
			owner.Job = tt.isJob
			l.info("n2", owner)
			l.info("n3", liveCopy(false))
			l.tickAfter(overlapMargin, "n2", "n3")
			wantDuplicates(t, l.c.View(), "n2", "n3")
			l.wantOrders()
			l.wantState(Operation)

			restored, err := Restore(l.now, l.c.cfg, l.c.Save(l.now))
			if err != nil {
				t.Fatal(err)
			}
			wantDuplicates(t, restored.View(), "n2", "n3")

			l.info("n3", stopped("a:p"))
			wantDuplicates(t, l.c.View())
			var got []FactKind
			for _, f := range l.c.View().Facts {
				if f.Kind == ConflictBegan || f.Kind == ConflictEnded {
					got = append(got, f.Kind)
				}
			}
			if want := []FactKind{ConflictBegan, ConflictEnded}; !slices.Equal(got, want) {
				t.Errorf("facts: got %v, want %v", got, want)
			}
		})
	}
}

func TestHandoverIsNoConflict(t *testing.T) {
	for name, handover := range map[string]func(*lab){
		"the stop of the old owner arrives late": func(l *lab) {
			l.info("n3", liveCopy(true))
			l.tickAfter(overlapMargin/2, "n2", "n3")
		},
		"the old owner is cut off and not yet lost": func(l *lab) {
			l.info("n3", liveCopy(true))
			l.tickAfter(3*overlapMargin, "n3")
		},
		"the new owner waits for the lease": func(l *lab) {
			l.waitForLease("n3", "")
			l.tickAfter(3*overlapMargin, "n2", "n3")
		},
	} {
		t.Run(name, func(t *testing.T) {
			l := operation(t, policyRules("QUORUM"), nil, "a:p")
			l.info("n2", liveCopy(true))
			handover(l)
			wantDuplicates(t, l.c.View())
		})
	}
}
