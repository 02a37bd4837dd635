package api

import (
	"testing"

	"github.com/supvisors/supvisors/internal/supervisor/output"
)

// A resumed stream must not repeat a rotated file whose lines have no times.
func TestResumeOmitsLinesWithoutTime(t *testing.T) {
	var p logPositions
	undated := &output.Line{Node: "n1", Name: "web"}
	p.resume("n1")
	p.advance("n1", "2026-01-02T03:04:05.000006Z")
	if !p.add(undated) {
		t.Error("the first stream omits the line")
	}
	p.resume("n1")
	if p.add(undated) {
		t.Error("the resumed stream repeats the line")
	}
}
