package rpcorder

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rules"
)

// TestOrderOnTheWire checks that XML-RPC orders preserve the cause and the strategy, and tolerate missing or
// unknown values.
func TestOrderOnTheWire(t *testing.T) {
	o := cluster.Order{
		From:      "a:1",
		To:        "b:1",
		Term:      7,
		Action:    cluster.StopProcess,
		Namespec:  process.Namespec{Group: "g", Process: "p"},
		ExtraArgs: "-x",
		Cause:     cluster.Cause{Kind: cluster.ByConflict},
		Strategy:  rules.MostLoaded,
	}
	plain := o
	plain.Cause, plain.Strategy = cluster.Cause{}, rules.Config
	for name, test := range map[string]struct {
		edit func(*wireOrder)
		want cluster.Order
	}{
		"as it is":   {func(*wireOrder) {}, o},
		"from older": {func(w *wireOrder) { w.Cause, w.Strategy = "", "" }, plain},
		"from newer": {func(w *wireOrder) { w.Cause, w.Strategy = "boredom", "ANYWHERE" }, plain},
	} {
		w := toWire(o)
		test.edit(&w)
		if got, err := w.order("b:1"); err != nil || got != test.want {
			t.Errorf("%s: %+v %v", name, got, err)
		}
	}
}
