package balena

import (
	"fmt"
	"strings"
	"testing"
)

// Some routes describe each application, so the description of one must not visit the others.
func TestAppCostIsIndependentOfOtherGroups(t *testing.T) {
	countAllocations := func(groups int) float64 {
		var programs strings.Builder
		for i := range groups {
			fmt.Fprintf(&programs, "[program:p%d]\ncommand=sleep 1000\nautostart=false\n", i)
		}
		w := newWorld(t, programs.String(), nil)
		return testing.AllocsPerRun(50, func() {
			if app, err := w.App(t.Context(), "p0", false); err != nil || len(app.Services) != 1 {
				t.Fatalf("App = %+v, %v", app, err)
			}
		})
	}
	const many = 1000
	if alone, amongMany := countAllocations(1), countAllocations(many); amongMany > alone+many/2 {
		t.Errorf("%v allocations among %d groups, and %v alone", amongMany, many, alone)
	}
}
