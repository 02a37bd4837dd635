package ctl

import (
	"slices"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/supvisors/supvisors/internal/process"
)

// press has the view take keys as a terminal sends them.
func (m *liveView) press(keys ...tea.KeyPressMsg) {
	for _, k := range keys {
		m.Update(k)
	}
}

func letter(r rune) tea.KeyPressMsg { return tea.KeyPressMsg{Code: r, Text: string(r)} }

func TestTop(t *testing.T) {
	process := func(name string, cpu, memory float64) record {
		return record{
			{Name: "node", Value: "n1"},
			{Name: "group", Value: name},
			{Name: "name", Value: name},
			{Name: "statename", Value: "RUNNING"},
			{Name: "pid", Value: 7},
			{Name: "cpu", Value: cpu},
			{Name: "memory", Value: memory},
			{Name: "restarts", Value: 0},
			{Name: "description", Value: "pid 7, uptime 0:00:01"},
		}
	}
	m := &liveView{ctx: t.Context(), control: &control{}, by: "cpu"}
	m.Update(tea.WindowSizeMsg{Width: 100, Height: 10})
	m.Update(topAnswer{list: []record{process("cat", 1, 300), process("db\x1b", 5, 100), process("web", 3, 200)}})
	order := func() string {
		var names []string
		for line := range strings.Lines(m.View().Content) {
			if words := strings.Fields(strings.TrimPrefix(line, ">")); len(words) > 1 && words[0] == "n1" {
				names = append(names, words[1])
			}
		}
		return strings.Join(names, " ")
	}
	for _, step := range []struct {
		key  tea.KeyPressMsg
		want string
	}{
		{letter('P'), `db\x1b web cat`},
		{letter('M'), `cat web db\x1b`},
		{letter('N'), `cat db\x1b web`},
		{letter('\\'), `cat db\x1b web`},
		{letter('a'), `cat`},
		{tea.KeyPressMsg{Code: tea.KeyEscape}, `cat db\x1b web`},
	} {
		if m.press(step.key); order() != step.want {
			t.Errorf("after %s: %s, want %s", step.key, order(), step.want)
		}
	}
	m.press(tea.KeyPressMsg{Code: tea.KeyDown}, tea.KeyPressMsg{Code: tea.KeyDown}, letter('k'))
	if !strings.Contains(m.View().Content, "Stop n1 web? (y)") {
		t.Errorf("a stop asks first: %s", m.View().Content)
	}
	if m.press(letter('n')); m.question != "" || m.act != nil {
		t.Error("any other key than y means no")
	}
}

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
