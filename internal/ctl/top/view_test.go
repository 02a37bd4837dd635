package top

import (
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// tableBackend is a Backend that can only format a table.
type tableBackend struct{ Backend }

func (tableBackend) FormatTable(list []Process) []string {
	lines := []string{"NODE NAME"}
	for _, p := range list {
		lines = append(lines, console.Sanitize(identity(p)))
	}
	return lines
}

// press sends key presses to the view.
func (m *liveView) press(keys ...tea.KeyPressMsg) {
	for _, k := range keys {
		m.Update(k)
	}
}

func letter(r rune) tea.KeyPressMsg { return tea.KeyPressMsg{Code: r, Text: string(r)} }

func TestTop(t *testing.T) {
	process := func(name string, cpu, memory float64) Process {
		return Process{Node: "n1", Name: name, CPU: cpu, Memory: memory}
	}
	m := newLiveView(tableBackend{}, nil)
	m.Update(tea.WindowSizeMsg{Width: 100, Height: 10})
	m.Update(listMsg{list: []Process{process("cat", 1, 300), process("db\x1b", 5, 100), process("web", 3, 200)}})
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
		m.press(step.key)
		if order() != step.want {
			t.Errorf("after %s: %s, want %s", step.key, order(), step.want)
		}
	}
	m.press(tea.KeyPressMsg{Code: tea.KeyDown}, tea.KeyPressMsg{Code: tea.KeyDown}, letter('k'))
	if !strings.Contains(m.View().Content, "Stop n1 web? (y)") {
		t.Errorf("a stop asks first: %s", m.View().Content)
	}
	m.press(letter('n'))
	if m.question != "" || m.pendingAction != nil {
		t.Error("any other key than y means no")
	}
}

// emptyBackend is a Backend without processes.
type emptyBackend struct{ Backend }

func (emptyBackend) List() ([]Process, error) { return nil, nil }

// TestOneRefreshTimer checks that the refresh after an action does not start a second timer.
func TestOneRefreshTimer(t *testing.T) {
	for _, isPeriodic := range []bool{true, false} {
		m := newLiveView(emptyBackend{}, nil)
		_, fetch := m.Update(refreshMsg{isPeriodic: isPeriodic})
		_, timer := m.Update(fetch())
		if got := timer != nil; got != isPeriodic {
			t.Errorf("periodic refresh: %v, but next refresh scheduled: %v", isPeriodic, got)
		}
	}
}
