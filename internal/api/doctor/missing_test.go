package doctor

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// A replica has no rules, so its user knows only the option exclusive.
func TestAdviceForReplicasDoesNotNameQuorum(t *testing.T) {
	spec := &process.Spec{Name: "db", Group: "db", TakeoverCheck: "true", Overlap: process.OverlapAllow}
	if got := TakeoverCheck(spec, false); len(got) != 1 || !strings.Contains(got[0].Hint, "QUORUM") {
		t.Errorf("for a program with rules, got %+v, want the rule in the hint", got)
	}
	spec.Replica = &process.Replica{}
	found := slices.Concat(TakeoverCheck(spec, false), ParallelRuns(spec, true))
	if len(found) != 2 {
		t.Fatalf("got %+v, want two problems", found)
	}
	for _, p := range found {
		if text := p.Problem + ": " + p.Hint; strings.Contains(text, "QUORUM") || !strings.Contains(text, "exclusive") {
			t.Errorf("got %q, want exclusive instead of QUORUM", text)
		}
	}
}
