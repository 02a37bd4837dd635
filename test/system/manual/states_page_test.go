package manual

import (
	"regexp"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
)

// TestStatesPage checks that docs/reference/states.md has every state of the cluster in its table and its diagram,
// and that the diagram shows only transitions that exist.
func TestStatesPage(t *testing.T) {
	page := manual(t)["../../../docs/reference/states.md"]
	states := map[string]cluster.State{}
	for state := cluster.Off; state <= cluster.Final; state++ {
		name := state.String()
		states[name] = state
		if !strings.Contains(page, "\n| "+name+" |") || !strings.Contains(page, "--> "+name) {
			t.Errorf("the table or the diagram lacks the state %s", name)
		}
	}
	for _, arrow := range regexp.MustCompile(`([A-Z_]+) --> ([A-Z_]+)`).FindAllStringSubmatch(page, -1) {
		from, hasFrom := states[arrow[1]]
		to, hasTo := states[arrow[2]]
		if !hasFrom || !hasTo || !cluster.Allowed(from, to) {
			t.Errorf("the cluster has no transition %s", arrow[0])
		}
	}
}
