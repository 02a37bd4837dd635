package ctl

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/ctl/top"
	"github.com/supvisors/supvisors/internal/process"
)

func TestTopOmitsIdleCopies(t *testing.T) {
	row := func(node, name string, state process.State, start int) any {
		return map[string]any{"node": node, "group": name, "name": name, "state": int(state), "start": start}
	}
	server := newFake(t, map[string]any{
		"supervisor.getVersion": apiVersion,
		"ops.locate":            []any{map[string]any{"group": "db", "name": "db", "running": []any{"n1"}}},
		"ops.status": []any{
			row("n1", "db", process.Running, 1), row("n2", "db", process.Stopped, 1), row("n3", "db", process.Fatal, 1),
			row("n1", "own", process.Running, 1), row("n2", "own", process.Stopped, 1),
			row("n3", "own", process.Stopped, 0),
			row("n1", "down", process.Stopped, 0),
		},
	})
	var got []string
	for line := range strings.Lines(runWith(t, "", "-s", server.url, "top").out) {
		got = append(got, strings.Join(strings.Fields(line)[:2], " "))
	}
	if want := []string{"NODE NAME", "n1 db", "n3 db", "n1 own", "n2 own", "n1 down"}; !slices.Equal(got, want) {
		t.Errorf("got the rows %q, want %q", got, want)
	}
}

func TestTopEscapesControlCharacters(t *testing.T) {
	var info statusRow
	info.Node, info.Group, info.Name = "n1", "db\x1b", "db\x1b"
	lines := topBackend{}.FormatTable([]top.Process{{Cells: info.cells()}})
	if got := strings.Fields(lines[1])[1]; got != `db\x1b` {
		t.Errorf("got the name %q, want it escaped", got)
	}
}
