package cluster

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// newAssignmentLab returns an operating cluster with discovery, and three processes that have an identifiers rule.
func newAssignmentLab(t *testing.T, identifiers string) *lab {
	t.Helper()
	text := `<application name="work"><programs><program pattern="p_"><identifiers>` + identifiers +
		`</identifiers></program></programs></application>`
	return operation(t, text, func(cfg *Config) { cfg.Discovery = true }, "work:p_0", "work:p_1", "work:p_2")
}

// assignedNodes returns the node of each process of newAssignmentLab, or "-" for a process that has none.
func (l *lab) assignedNodes() string {
	nicks := []string{"-", "-", "-"}
	for i := range nicks {
		if n := l.proc(fmt.Sprint("work:p_", i)).assigned; n != nil {
			nicks[i] = n.id.Nick
		}
	}
	return strings.Join(nicks, " ")
}

func assignmentOf(index int, rule, nick string, generation int, clock int64) NodeAssignment {
	name := process.Namespec{Group: "work", Process: fmt.Sprint("p_", index)}
	return NodeAssignment{Name: name, Rule: rule, Node: nick, Generation: generation, Clock: clock}
}

func TestAssignmentsConvergeInAnyOrder(t *testing.T) {
	list := []NodeAssignment{
		assignmentOf(0, "#", "n3", 1, 10),
		assignmentOf(0, "#", "n1", 1, 20), // A node that has started alone made this one.
		assignmentOf(1, "#", "gone", 1, 10),
		assignmentOf(1, "#", "n2", 2, 30),
		assignmentOf(2, "#,n2", "n2", 1, 10), // The local node has another rule.
	}
	for range 2 {
		l := newAssignmentLab(t, "#")
		for _, a := range list {
			l.delta("n2", Delta{Assignments: []NodeAssignment{a}})
		}
		if got, want := l.assignedNodes(), "n3 n2 -"; got != want {
			t.Errorf("after %v: got %s, want %s", list, got, want)
		}
		slices.Reverse(list)
	}
}

func TestNewAssignmentFillsGapAndIsPublished(t *testing.T) {
	l := newAssignmentLab(t, "@")
	l.delta("n2", Delta{Assignments: []NodeAssignment{
		assignmentOf(0, "@", "n1", 1, 10), assignmentOf(1, "@", "gone", 1, 10), assignmentOf(2, "@", "n2", 1, 10),
	}})
	l.ask(TestStartProcess{Namespec: "work:p_1"})
	if got, want := l.assignedNodes(), "n1 n3 n2"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if a := l.c.Report().Assignments[1]; a.Node != "n3" || a.Generation != 2 {
		t.Errorf("the Report has %+v, want n3 in generation 2", a)
	}
}

func TestReturningProcessDoesNotShareItsFormerNode(t *testing.T) {
	l := newAssignmentLab(t, "@")
	l.delta("n2", Delta{Assignments: []NodeAssignment{
		assignmentOf(0, "@", "n1", 1, 10), assignmentOf(1, "@", "n3", 2, 20), assignmentOf(3, "@", "n3", 1, 10),
	}})
	l.info("n1", stopped("work:p_3"))
	l.c.assignNumbered(l.app("work"))
	if n := l.proc("work:p_3").assigned; n != nil {
		t.Errorf("p_3 gets %s, although the others have %s", n, l.assignedNodes())
	}
}

func TestFixedListSharesNoAssignments(t *testing.T) {
	l := newAssignmentLab(t, "#")
	l.c.cfg.Discovery = false
	l.delta("n2", Delta{Assignments: []NodeAssignment{assignmentOf(0, "#", "n3", 1, 10)}})
	l.c.assignNumbered(l.app("work"))
	if got, shared := l.assignedNodes(), l.c.Report().Assignments; got != "n1 n2 n3" || shared != nil {
		t.Errorf("got %s and the shared assignments %v, want the order of the list and none", got, shared)
	}
}

// A Master of release 0.5 has started two processes in its own order, which the local node does not know.
func TestUpgradeKeepsNodesOfRunningProcesses(t *testing.T) {
	l := newAssignmentLab(t, "@")
	l.process("n2", "work:p_0", process.Starting, process.Running)
	l.process("n1", "work:p_1", process.Starting, process.Running)
	saved := l.c.Save(l.now)
	saved.Shared.Protocol = AssignmentsProtocol - 1
	for _, when := range []string{"the upgrade", "the next upgrade"} {
		var err error
		if l.c, err = Restore(l.now, l.c.cfg, saved); err != nil {
			t.Fatal(err)
		}
		l.c.assignNumbered(l.app("work"))
		if got, want := l.assignedNodes(), "n2 n1 n3"; got != want || len(l.c.Report().Assignments) != 3 {
			t.Errorf("after %s: got %s and shares %v, want %s", when, got, l.c.Report().Assignments, want)
		}
		l.step(Timer{})
		saved = l.c.Save(l.now)
	}
}
