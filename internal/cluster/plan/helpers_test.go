package plan

import (
	"fmt"
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// A world builds the input of a test. It has the nodes n1 and n2, each on a host of its own.
type world struct{ Cluster }

func newWorld() *world {
	w := &world{Cluster{IsSettled: true, HasMajority: true}}
	for _, id := range []string{"n1", "n2"} {
		w.Nodes = append(w.Nodes, Node{ID: id, Nick: id, Host: id, IsUp: true, IsAvailable: true})
	}
	return w
}

// app returns an application, and adds it with the start_sequence 0 if it is new.
func (w *world) app(name string) *Application {
	i := slices.IndexFunc(w.Applications, func(a Application) bool { return a.Name == name })
	if i < 0 {
		i = len(w.Applications)
		w.Applications = append(w.Applications, Application{Name: name, IsManaged: true})
	}
	return &w.Applications[i]
}

// service adds a required program that should run, and may run on both nodes.
func (w *world) service(namespec string, sequence int) *Process {
	p := &Process{Name: process.ParseNamespec(namespec), Sequence: sequence, HoldsUp: true, Want: WantRun}
	p.Nodes = []string{"n1", "n2"}
	app := w.app(p.Name.Group)
	index, _ := app.indexOf(p.Name.Process)
	app.Processes = slices.Insert(app.Processes, index, p)
	return p
}

// step adds a required step that may run on the given nodes, or on both.
func (w *world) step(namespec string, sequence int, nodes ...string) *Process {
	p := w.service(namespec, sequence)
	p.IsStep = true
	if len(nodes) > 0 {
		p.Nodes = nodes
	}
	return p
}

// issue adds a ticket. The pointer is valid until the application gets another one.
func (w *world) issue(p *Process, kind Kind) *Ticket {
	app := w.app(p.Name.Group)
	app.Tickets = append(app.Tickets, Ticket{Process: p.Name, Kind: kind, Owner: "n1"})
	return &app.Tickets[len(app.Tickets)-1]
}

func (p *Process) runs(node string) *Process {
	p.Phase, p.Shown, p.UpOn, p.LastNode = PhaseRunning, process.Running, []string{node}, node
	return p
}

func (p *Process) succeeded(nodes ...string) *Process {
	p.Phase, p.Shown, p.IsDone, p.SucceededOn = PhaseExited, process.Exited, true, nodes
	return p
}

func (p *Process) failed(node string) *Process {
	p.Phase, p.Shown, p.FailedOn = PhaseFailed, process.Fatal, []string{node}
	return p
}

func (p *Process) lost() *Process {
	p.Phase, p.Shown, p.LastNode = PhaseLost, process.Fatal, "n3"
	return p
}

// outcome is the part of a Verdict that the tests compare.
type outcome struct {
	act     Act
	reason  Reason
	blocker *Process
}

var starts = outcome{act: Start}

func (o outcome) String() string {
	return fmt.Sprintf("act %d, reason %d (%s)", o.act, o.reason, Verdict{Reason: o.reason, Blocker: o.blocker, Node: &Node{}})
}

// want checks the verdict for a process, and returns it.
func (w *world) want(t *testing.T, p *Process, want outcome) Verdict {
	t.Helper()
	verdicts := Decide(&w.Cluster)
	i := slices.IndexFunc(verdicts, func(v Verdict) bool { return v.Process == p })
	if i < 0 {
		t.Fatalf("%s has no verdict", p.Name)
	}
	v := verdicts[i]
	if got := (outcome{v.Act, v.Reason, v.Blocker}); got != want {
		t.Errorf("%s: got %v, want %v", p.Name, got, want)
	}
	return v
}
