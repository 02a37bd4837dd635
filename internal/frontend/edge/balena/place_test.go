package balena

import (
	"errors"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/rest/device"
	"github.com/supvisors/supvisors/rules"
)

// TestPlace checks that Place starts only the processes that run on no node.
func TestPlace(t *testing.T) {
	c := newTeam("n2")
	c.application("all", true, map[string][]string{"a": nil, "b": nil}, "n1:1", "n2:1")
	c.application("half", true, map[string][]string{"a": nil, "b": {"n2:1"}}, "n2:1")
	c.application("up", true, map[string][]string{"a": {"n2:1"}, "b": {"n2:1"}}, "n2:1")
	c.application("free", false, map[string][]string{"a": nil}, "n2:1")
	w := newWorld(t, programs, func(cfg *Config) { cfg.Cluster = c })
	for _, tt := range []struct {
		app, namespec string
		on            int
		managed       bool
	}{{"all", "all:*", 0, true}, {"half", "half:a", 1, true}, {"up", "", 1, true}, {"free", "free:*", 0, false}} {
		on, managed := w.Placed(tt.app, "")
		if len(on) != tt.on || managed != tt.managed {
			t.Errorf("%s runs on %v, managed %t", tt.app, on, managed)
		}
		c.asked = nil
		if err := w.Place(t.Context(), tt.app, ""); err != nil {
			t.Error(err)
		}
		want := cluster.StartProcesses{Namespec: tt.namespec, Strategy: rules.Config, Wait: true, SkipsTasks: true}
		if tt.namespec == "" && len(c.asked) > 0 || tt.namespec != "" && (len(c.asked) != 1 || c.asked[0] != want) {
			t.Errorf("%s: the cluster was asked for %+v", tt.app, c.asked)
		}
	}
	if on, _ := w.Placed("half", "a"); len(on) > 0 {
		t.Errorf("half:a runs on %v", on)
	}
	c.refusal = errors.New("no resource")
	if err := w.Place(t.Context(), "half", ""); err == nil {
		t.Error("it was refused")
	}
	wantText[*device.UnknownApp](t, "place", w.Place(t.Context(), "nope", ""), "nope")
	if on, managed := w.Placed("nope", ""); len(on) > 0 || managed {
		t.Error("nobody has it")
	}
}
