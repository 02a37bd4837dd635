package rollout

import (
	"slices"
	"testing"
)

func TestEndOfStartupWaitReachesPeers(t *testing.T) {
	start := func(self, peer string) *Core {
		c := New(Config{Self: self, Discovery: true, NewID: func() string { return self }}, Saved{})
		c.SetMembers("", []string{peer})
		c.Effects()
		return c
	}
	early, late := start("n1", "n2"), start("n2", "n1")
	if late.Ready() {
		t.Fatal("a node that does not know its peers has not waited for them")
	}
	early.StopWaiting()
	for _, node := range early.Effects().Notify {
		late.Receive(early.UpdateFor(node))
	}
	late.Effects()
	if !late.Ready() {
		t.Error("the node that started later is still waiting")
	}
}

func TestNodeIsReadyWhileItInstallsApp(t *testing.T) {
	runScenarios(t, 3, func(s *scenario) {
		n3 := s.host("n3")
		s.kill(n3)
		s.run()
		s.deployApp()
		s.run()
		s.boot(n3)
		s.until("n3:1")
		if late := n3.core.LateApps(); !n3.core.Ready() || !slices.Equal(late, []Subject{shopApp}) {
			t.Errorf("during the catch-up, Ready is %t and LateApps is %v", n3.core.Ready(), late)
		}
		s.run()
		if late := n3.core.LateApps(); len(late) > 0 {
			t.Errorf("after the catch-up, LateApps is %v", late)
		}
		s.checkIdle()
	})
}
