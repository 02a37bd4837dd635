package api

import (
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/output"
)

// FuzzResumePositions checks that an accepted position survives the next trailer, and can be compared as text.
func FuzzResumePositions(f *testing.F) {
	f.Add("n1=2026-01-02T03:04:05.000006Z&n1=3&n%202=2026-01-02T03:04:05-01:00")
	f.Add("n1=2026-01-02T03:04:05Z&n1=-1")
	f.Add("n1=9999-12-31T23:59:59-01:00")
	f.Fuzz(func(t *testing.T, text string) {
		var first, second logPositions
		if first.parse(text) != nil {
			return
		}
		trailer := first.values().Encode()
		if err := second.parse(trailer); err != nil || second.values().Encode() != trailer {
			t.Fatalf("%q becomes %q, %v", trailer, second.values().Encode(), err)
		}
		for node, at := range first.byNode {
			line := output.Line{Node: node, Name: "web", Time: second.resume(node)}
			if isNew := second.add(&line); isNew == (at.written > 0) {
				t.Errorf("after %d lines at %s, add returns %v for the first", at.written, line.Time, isNew)
			}
		}
	})
}
