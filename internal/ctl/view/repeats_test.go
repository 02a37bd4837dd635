package view

import (
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
)

func TestWithoutRepeats(t *testing.T) {
	e := withoutRepeats(Explanation{
		Name:     "web",
		Summary:  []string{"web is STOPPED: it was killed", "last output: bye"},
		Problems: []ops.Problem{{Problem: "it should run, but it was killed"}},
		Causes:   []Record{{Text: "web is STOPPED: it was killed, conciliation, last output: bye"}},
	})
	if got, want := e.Problems[0].Problem, "it should run; the cause is above"; got != want {
		t.Errorf("got the problem %q, want %q", got, want)
	}
	if got, want := e.Causes[0].Text, "web is STOPPED: conciliation"; got != want {
		t.Errorf("got the record %q, want %q", got, want)
	}
}
