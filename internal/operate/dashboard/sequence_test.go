package dashboard

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// A page gets a long sequence once for many changes, and as it is after the last one.
func TestLongSequenceIsGathered(t *testing.T) {
	names := make([]string, longSequence+1)
	for i := range names {
		names[i] = fmt.Sprintf("shop:work_%02d", i)
	}
	l := newLab(t,
		`<application name="shop"><programs><program pattern="work_"><start_sequence>1</start_sequence></program></programs></application>`, names...)
	_, from, _ := l.look(t, "")
	for _, name := range names {
		l.process("n2", name, process.Starting)
	}
	l.flush()
	events, _, _ := l.stream.read(from)
	var lastReport []Sequence
	for _, m := range events {
		if m.event == "sequence" {
			lastReport = append(lastReport, Sequence{})
			decode(t, m.data, &lastReport[len(lastReport)-1])
		}
	}
	if len(lastReport) != 1 || len(lastReport[0].Steps) != len(names) ||
		lastReport[0].Steps[longSequence].State != "STARTING" {
		t.Errorf("%d sequences were told: %+v", len(lastReport), lastReport)
	}
}
