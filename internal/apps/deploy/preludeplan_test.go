package deploy

import (
	"fmt"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

func TestFindPrelude(t *testing.T) {
	change := func(kind sequenceChangeKind, name string, application, program int) sequenceChange {
		return sequenceChange{Process: process.ParseNamespec(name), Kind: kind, Application: application, Program: program}
	}
	step, web := change(addsStep, "shop:migrate", 2, 2), change(restartsCopy, "shop:web", 2, 3)
	newDB, oldDB := change(addsProcess, "shop:db", 2, 1), change(removesCopy, "shop:pg", 2, 1)
	type changes = []sequenceChange
	for name, tt := range map[string]struct {
		n1, n2 changes
		want   string
	}{
		"on all nodes":       {changes{step, web}, changes{step}, "{[{shop:migrate [n1 n2]}] []}"},
		"on another node":    {changes{web}, changes{step}, "{[{shop:migrate [n2]}] []}"},
		"nothing restarts":   {changes{step, change(addsProcess, "shop:web", 2, 3)}, nil, "{[] []}"},
		"only earlier ones":  {changes{step, change(restartsCopy, "shop:db", 2, 1)}, nil, "{[] []}"},
		"later one removed":  {changes{step, change(removesCopy, "shop:web", 2, 3)}, nil, "{[{shop:migrate [n1]}] []}"},
		"new earlier one":    {changes{step, web}, changes{newDB}, "{[{shop:db [n2]} {shop:migrate [n1]}] []}"},
		"renamed one":        {changes{step, web, newDB}, changes{oldDB}, "{[{shop:migrate [n1]}] []}"},
		"later application":  {changes{step, change(restartsCopy, "mail:send", 3, 1)}, nil, "{[{shop:migrate [n1]}] []}"},
		"beside application": {changes{step, change(restartsCopy, "mail:send", 2, 3)}, nil, "{[] []}"},
		"changed earlier one": {changes{step, web, change(restartsCopy, "shop:db", 2, 1)}, nil,
			"{[{shop:migrate [n1]}] [shop:db]}"},
	} {
		prelude := findPrelude(sequenceChanges{"n1": tt.n1, "n2": tt.n2})
		var starts []string
		for _, start := range prelude.Starts {
			starts = append(starts, fmt.Sprintf("{%s %v}", start.Name, start.Nodes))
		}
		if got := fmt.Sprintf("{%v %v}", starts, prelude.Restarts); got != tt.want {
			t.Errorf("%s: got %s, want %s", name, got, tt.want)
		}
	}
}
