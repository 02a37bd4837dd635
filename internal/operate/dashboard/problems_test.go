package dashboard

import (
	"context"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// viewChecker lists the problems of the processes in a lab.
type viewChecker struct{ *lab }

func (c viewChecker) Latest() doctor.List {
	return doctor.List{Time: time.Now(), Problems: doctor.Programs(c.view, c.now)}
}
func (c viewChecker) Refresh(context.Context) doctor.List { return c.Latest() }
func (viewChecker) Watch() (<-chan struct{}, func())      { return nil, func() {} }

func TestRetryIsAwaitedUntilTheProcessRuns(t *testing.T) {
	l := newLab(t, "", "loose")
	for _, state := range []process.State{process.Starting, process.Backoff, process.Starting, process.Running} {
		l.process("n2", "loose", state)
		if p := l.shown("loose"); p.Awaited != (state != process.Running) {
			t.Errorf("%s: got %+v", state, p)
		}
	}
}

func TestProcessIsAwaitedBeforeTheStartSequence(t *testing.T) {
	l := startLab(t, `<application name="shop"><start_sequence>1</start_sequence><programs>
		<program name="db"><start_sequence>1</start_sequence></program></programs></application>`, nil, "shop:db")
	if p := l.shown("shop:db"); !p.Awaited {
		t.Errorf("got %+v, want an awaited process", p)
	}
}

func TestOldListOfProblemsIsUnknown(t *testing.T) {
	for collected, want := range map[time.Time]bool{{}: false, time.Now().Add(-time.Hour): false, time.Now(): true} {
		if got := newProblemList(doctor.List{Time: collected}).Known; got != want {
			t.Errorf("the list of %v is known: %v, want %v", collected, got, want)
		}
	}
}

func TestLimitedUserSeesOwnProblems(t *testing.T) {
	l := newLab(t, "", "shop:db", "loose")
	l.process("n2", "shop:db", process.Fatal)
	l.process("n2", "loose", process.Fatal)
	limited := accessFilter{caller.Caller{Programs: "shop:*"}}
	if got := limited.filterSnapshot(l.Snapshot()).Problems.Items; len(got) != 1 || got[0].Name != "shop:db" {
		t.Errorf("got %+v, want only the problem of shop:db", got)
	}
	if got := l.Snapshot().Problems.countFailures(); got != 2 {
		t.Errorf("an admin sees %d failures, want 2", got)
	}
}

func TestStreamWithholdsProblemsOfNodeWithLogin(t *testing.T) {
	origin := doctor.Origin{Node: "n2", RequiresLogin: true}
	problems := newProblemList(doctor.List{Time: time.Now(), Problems: []doctor.Problem{
		{Check: doctor.Fatal, Name: "web", Evidence: []string{"private output"}, Origin: origin},
		{Check: doctor.Disk, Node: "n2", Problem: "private path", Origin: origin},
	}})
	s := newStream("epoch")
	s.addClient(t.Context())
	s.publish("change", Change{Problems: &problems})
	for isAnonymous, want := range map[bool]int{true: 0, false: 2} {
		m, _ := accessFilter{caller.Caller{Anonymous: isAnonymous}}.filterMessage(s.ring[0])
		got := string(m.data)
		if strings.Count(got, "private") != want || strings.Contains(got, `"unknown":["n2"]`) != isAnonymous {
			t.Errorf("anonymous %v: got %s", isAnonymous, got)
		}
	}
}
