package dashboard

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

// TestNoProblemStartsPastAStep lets web fail after a step has had one of its results.
func TestNoProblemStartsPastAStep(t *testing.T) {
	const rulesFormat = `<application name="shop"><start_sequence>%d</start_sequence><programs>
		<program name="migrate"><start_sequence>1</start_sequence><wait_exit>true</wait_exit><required>%t</required></program>
		<program name="web"><start_sequence>2</start_sequence></program></programs></application>`
	const startsWeb = "start_process CONFIG shop:web"
	for name, c := range map[string]struct {
		sequence   int
		isOptional bool
		result     string
		hint       string
	}{
		"failed":                    {sequence: 1, result: "failure", hint: "supervisorctl start shop starts the rest"},
		"running":                   {sequence: 1, hint: "let the step shop:migrate end; then supervisorctl start shop "},
		"succeeded":                 {sequence: 1, result: "success", hint: startsWeb},
		"optional and failed":       {sequence: 1, isOptional: true, result: "failure", hint: startsWeb},
		"failed without a sequence": {result: "failure", hint: "start_process CONFIG shop:migrate runs it"},
		"runs without a sequence":   {hint: "let the step shop:migrate end before"},
	} {
		t.Run(name, func(t *testing.T) {
			programs := []string{"shop:migrate", "shop:web"}
			l := startLab(t, fmt.Sprintf(rulesFormat, c.sequence, !c.isOptional), nil, programs...)
			l.join("n2", programs...)
			l.join("n3", programs...)
			// The cluster's own start gets its results first, so that no ticket remains.
			l.process("n1", "shop:migrate", process.Starting, process.Running, process.Exited)
			l.process("n1", "shop:web", process.Starting, process.Running)
			l.process("n1", "shop:migrate", process.Starting, process.Running)
			switch c.result {
			case "success":
				l.process("n1", "shop:migrate", process.Exited)
			case "failure":
				l.fails("n1", "shop:migrate", process.Exited, "", "exit status 1")
			}
			l.fails("n1", "shop:web", process.Exited, "", "exit status 1")

			rows := l.Snapshot().Problems.Items
			i := slices.IndexFunc(rows, func(row ProblemRow) bool { return row.Name == "shop:web" })
			if i < 0 {
				t.Fatalf("got %+v, want a problem of shop:web", rows)
			}
			isHarmless := c.hint == startsWeb
			row := rows[i]
			if !strings.Contains(row.Hint, c.hint) || strings.Contains(row.Hint, startsWeb) != isHarmless {
				t.Errorf("got the hint %q, want %q", row.Hint, c.hint)
			}
			if row.IsBehindStep == isHarmless {
				t.Errorf("IsBehindStep = %t, want %t", row.IsBehindStep, !isHarmless)
			}
		})
	}
}
