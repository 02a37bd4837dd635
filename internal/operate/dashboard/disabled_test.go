package dashboard

import (
	"slices"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

// The pages learn of each program that is disabled on a node, with or without rules, and only once.
func TestDisabledPrograms(t *testing.T) {
	names := []string{"plain", "shop:web_0", "shop:web_1"}
	l := newLab(t, `<application name="shop"/>`, names...)
	l.info("n3", "plain", func(i *cluster.ProcessInfo) { i.Disabled = true })
	for _, name := range names[1:] {
		for _, node := range []string{"n1", "n2", "n3"} {
			l.info(node, name, func(i *cluster.ProcessInfo) { i.Program, i.Disabled = "web", node == "n2" })
		}
	}
	want := []DisabledProgram{{Name: "plain", Target: "plain", Node: "n3"}, {Name: "shop:web", Target: "web", Node: "n2"}}
	if got := (renderer{view: l.current()}).cluster(Cluster{Clustered: true}).Disabled; !slices.Equal(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
