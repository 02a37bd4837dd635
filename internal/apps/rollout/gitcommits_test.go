package rollout

import (
	"testing"

	"github.com/supvisors/supvisors/internal/lib/git"
)

func TestMergeRestoresGitCommits(t *testing.T) {
	v1 := Version{Number: 1, Sum: "same", Commit: git.Commit{Hash: "a"}}
	v2 := Version{Number: 2, Sum: "same", Commit: git.Commit{Hash: "b"}}
	known := Rollout{ID: ID{Serial: 2}, Request: Request{To: v2}, From: v1, Phase: Preparing}
	stripped := known
	stripped.Phase = Changing
	stripped.To.Commit = git.Commit{}
	stripped.From.Commit = git.Commit{}
	for _, test := range []struct {
		name            string
		known, received Rollout
		retained        []Version
	}{
		{name: "the next step was stored without them", known: known, received: stripped},
		{name: "that copy arrived first", known: stripped, received: known},
		{name: "only the inventory has them", known: stripped, received: stripped, retained: []Version{v1, v2}},
	} {
		t.Run(test.name, func(t *testing.T) {
			got, hasChanged := mergeStates(test.known, test.received, test.retained)
			if !hasChanged || got.Phase != Changing || got.From != v1 || got.To != v2 {
				t.Errorf("got %+v, %v; want both commits", got, hasChanged)
			}
			if _, hasChanged := mergeStates(got, stripped, nil); hasChanged {
				t.Error("the copy without commits counts as a change")
			}
		})
	}
}
