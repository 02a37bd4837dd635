package supervisor

import (
	"context"
	"errors"
	"sync/atomic"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/dependency"
)

// elsewhere is a fake cluster in which the process shop:pay exists only on another node.
type elsewhere struct{ pay atomic.Int64 }

func (e *elsewhere) status() dependency.Status {
	return dependency.Status{State: process.State(e.pay.Load())}
}
func (e *elsewhere) Managed(string) bool                         { return false }
func (e *elsewhere) MayRetryHere(process.Namespec) bool          { return false }
func (e *elsewhere) IsLeftToPeers(string) bool                   { return false }
func (e *elsewhere) Sequence(process.Namespec) int               { return 0 }
func (e *elsewhere) StoppingSpreadGroup(string)                  {}
func (e *elsewhere) StoppingGroup(string)                        {}
func (e *elsewhere) Stopping(intent.Command, []process.Namespec) {}
func (e *elsewhere) UpdatingGroup(string) func()                 { return func() {} }

func (e *elsewhere) Autostarts(_ *config.Config, spec *process.Spec) bool { return spec.Autostart }

func (e *elsewhere) Book(process.Namespec) intent.Book { return nil }

func (e *elsewhere) DesiredState(process.Namespec) (isKept, isStopped bool) { return false, false }
func (e *elsewhere) AwaitDesiredState(context.Context)                      {}

func (e *elsewhere) Status(process.Namespec) (dependency.Status, bool) {
	return dependency.Status{}, false
}

func (e *elsewhere) Add(missing *dependency.Missing, need process.Dependency) bool {
	if !need.Matches("pay", ns("shop:pay")) {
		return false
	}
	missing.Add("shop:pay", need.Exited, e.status())
	return true
}

// TestGroupOnSeveralNodes checks that a dependency on a group covers both its local and its remote processes.
func TestGroupOnSeveralNodes(t *testing.T) {
	needing := func(name string, restartWith bool) func(*process.Spec) {
		return func(s *process.Spec) { s.Dependencies = []process.Dependency{{Name: name, RestartWith: restartWith}} }
	}
	cfg := &config.Config{Groups: []config.Group{
		groupOf("shop", 999, member1("cart", "run")),
		program("web", "run", needing("shop:*", false)),
		program("bank", "run", needing("shop:*", true)),
		program("till", "run", needing("shop:cart", false)),
	}}
	var other elsewhere
	other.pay.Store(int64(process.Starting))
	inWorldOf(t, cfg, func(d *Deps) { d.Remote = &other }, func(t *testing.T, w *world) {
		w.Start()
		time.Sleep(5 * time.Second)
		expectText(t, "while shop:pay starts", w.states(),
			"bank STARTING, shop:cart RUNNING, till RUNNING, web STARTING")
		p, err := w.Process(ns("web"))
		if err != nil {
			t.Fatal(err)
		}
		expectText(t, "web waits for", p.Info.Waiting, "shop:pay (STARTING)")

		other.pay.Store(int64(process.Running))
		w.CheckNeeds()
		time.Sleep(5 * time.Second)
		expectText(t, "while it runs", w.states(), "bank RUNNING, shop:cart RUNNING, till RUNNING, web RUNNING")

		other.pay.Store(int64(process.Fatal))
		w.CheckNeeds()
		time.Sleep(5 * time.Second)
		expectText(t, "when it has failed", w.states(), "bank STARTING, shop:cart RUNNING, till RUNNING, web RUNNING")
	})
}

// lagging is a fake cluster that manages every group, and handles announcements only when someone waits for them.
type lagging struct {
	elsewhere
	announced, handled atomic.Int64
}

func (l *lagging) Managed(string) bool               { return true }
func (l *lagging) AwaitDesiredState(context.Context) { l.handled.Store(l.announced.Load()) }

func (l *lagging) UpdatingGroup(string) func() {
	l.announced.Add(1)
	return func() {}
}

func TestAddGroupWaitsForDesiredState(t *testing.T) {
	cfg := &config.Config{Groups: []config.Group{program("web", "run", func(s *process.Spec) { s.Autostart = false })}}
	var remote lagging
	inWorldOf(t, cfg, func(d *Deps) { d.Remote = &remote }, func(t *testing.T, w *world) {
		w.Start()
		if err := errors.Join(w.RemoveGroup(t.Context(), "web"), w.AddGroup(t.Context(), "web")); err != nil {
			t.Fatal(err)
		}
		if got, want := remote.handled.Load(), remote.announced.Load(); got != want || want == 0 {
			t.Errorf("the cluster has handled %d of %d announcements", got, want)
		}
	})
}
