package ctl

import (
	"slices"
	"strings"
	"testing"

	operation "github.com/supvisors/supvisors/internal/api/control"
)

func TestBareNameReachesDaemonInOneRequest(t *testing.T) {
	c := &control{locations: operation.NewLocations([]operation.Location{
		{Group: "shop", Name: "db"}, {Group: "shop", Name: "web"},
	})}
	known := []string{"mail", "shop:db", "shop:web"}
	for line, want := range map[string]string{
		"shop":             "shop",
		"shop !shop:db":    "shop !shop:db",
		"m* shop":          "shop mail",
		"m* shop !shop:db": "shop !shop:db mail",
		"* !shop":          "mail",
	} {
		words := c.expandClusterPatterns(strings.Fields(line), known)
		steps := c.planSteps(&invocation{command: commands.find("restart")}, words, known, nil)
		if len(steps) != 1 || steps[0].node != "" || !slices.Equal(steps[0].names, strings.Fields(want)) {
			t.Errorf("%s: got %+v, want one step with %s", line, steps, want)
		}
	}
}

func TestCrashesWithoutSomeNodes(t *testing.T) {
	type object = map[string]any
	server := newFake(t, object{
		"supervisor.getVersion": apiVersion,
		"ops.on": []any{
			nodeReply("n1", true),
			nodeReply("n2", true),
			object{"node": "n3", "error": "it is lost"},
		},
		"ops.crashes [[{names []} {nodes [n1 n2]}]]": []any{object{"time": "today", "node": "n2", "text": "web crashed"}},
	})
	want := result{out: "today web crashed\n", errOut: "warning: n3 is left out: it is lost\n"}
	if got := runWith(t, "", "-s", server.url, "crashes"); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
