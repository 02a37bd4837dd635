package top

import (
	"cmp"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// refreshInterval is the time between two requests for the list of processes.
const refreshInterval = 2 * time.Second

// liveView is the Bubble Tea model of the process table. Only the goroutine of the Bubble Tea program changes
// it.
type liveView struct {
	backend Backend

	width, height int
	all           []Process
	// errorText says why the last refresh failed. It is empty after a successful refresh.
	errorText string
	// selected is the identity of the selected process.
	selected string
	// sortKey is "cpu", "memory" or "name".
	sortKey string
	filter  string
	// isEditingFilter is set while key presses go to the filter.
	isEditingFilter bool
	// question is the pending confirmation prompt. If the user presses y, pendingAction runs.
	question      string
	pendingAction tea.Cmd
	// text is shown in place of the table, unless it is nil.
	text []string
}

// These Bubble Tea messages deliver a new process list, deliver a text to show, and trigger a refresh.
type (
	listMsg struct {
		list []Process
		err  error
		// isPeriodic is copied from the refreshMsg that requested the list.
		isPeriodic bool
	}
	textMsg    []string
	refreshMsg struct {
		// isPeriodic marks a refresh by the timer. Only such a refresh schedules the next one, so that the extra
		// refresh after an action does not start a second timer.
		isPeriodic bool
	}
)

// fetch requests the list of processes from the backend.
func (m *liveView) fetch() listMsg {
	list, err := m.backend.List()
	return listMsg{list: list, err: err}
}

func (m *liveView) Init() tea.Cmd {
	return tea.Tick(refreshInterval, func(time.Time) tea.Msg { return refreshMsg{isPeriodic: true} })
}

func (m *liveView) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width = msg.Width
		m.height = msg.Height
	case refreshMsg:
		return m, func() tea.Msg {
			list := m.fetch()
			list.isPeriodic = msg.isPeriodic
			return list
		}
	case listMsg:
		m.applyList(msg)
		if msg.isPeriodic {
			return m, m.Init()
		}
	case textMsg:
		m.text = msg
	case tea.KeyPressMsg:
		return m, m.handleKey(msg)
	}
	return m, nil
}

func (m *liveView) applyList(a listMsg) {
	m.errorText = ""
	if a.err != nil {
		m.errorText = console.Sanitize(a.err.Error())
		return
	}
	m.all = a.list
}

// visibleProcesses returns the processes that match the filter, in the selected sort order.
func (m *liveView) visibleProcesses() []Process {
	list := slices.DeleteFunc(slices.Clone(m.all), func(p Process) bool {
		return !strings.Contains(p.Node+" "+p.Name, m.filter)
	})
	if m.sortKey != "name" {
		slices.SortStableFunc(list, func(a, b Process) int {
			return cmp.Compare(b.usage(m.sortKey), a.usage(m.sortKey))
		})
	}
	return list
}

// identity returns the node and name of a process, which together are unique in the cluster.
func identity(p Process) string { return p.Node + " " + p.Name }

// selectedIndex returns the index of the selected process in list, or 0 if the process is not in the list.
func (m *liveView) selectedIndex(list []Process) int {
	return max(0, slices.IndexFunc(list, func(p Process) bool { return identity(p) == m.selected }))
}

func (m *liveView) handleKey(k tea.KeyPressMsg) tea.Cmd {
	name := k.String()
	list := m.visibleProcesses()
	at := m.selectedIndex(list)
	switch {
	case name == "ctrl+c":
		return tea.Quit
	case m.question != "":
		act := m.pendingAction
		m.question = ""
		m.pendingAction = nil
		if name == "y" {
			return act
		}
		return nil
	case m.isEditingFilter:
		m.editFilter(k)
		return nil
	case m.text != nil:
		m.text = nil
		return nil
	}
	switch name {
	case "q", "f10":
		return tea.Quit
	case "P", "shift+p":
		m.sortKey = "cpu"
	case "M", "shift+m":
		m.sortKey = "memory"
	case "N", "shift+n":
		m.sortKey = "name"
	case "f4", `\`:
		m.isEditingFilter = true
	case "up", "down", "pgup", "pgdown":
		at += map[string]int{"up": -1, "down": 1, "pgup": -m.pageSize(), "pgdown": m.pageSize()}[name]
		if len(list) > 0 {
			m.selected = identity(list[min(max(at, 0), len(list)-1)])
		}
	case "k", "r", "l", "w":
		if len(list) > 0 {
			m.prepareAction(name, list[at])
			if m.question == "" {
				act := m.pendingAction
				m.pendingAction = nil
				return act
			}
		}
	}
	return nil
}

// editFilter applies a key press to the filter text.
func (m *liveView) editFilter(k tea.KeyPressMsg) {
	switch k.String() {
	case "enter":
		m.isEditingFilter = false
	case "esc":
		m.isEditingFilter = false
		m.filter = ""
	case "backspace":
		if r := []rune(m.filter); len(r) > 0 {
			m.filter = string(r[:len(r)-1])
		}
	default:
		m.filter += k.Text
	}
}

// prepareAction sets m.pendingAction to the action that a key performs on p. Stop and restart also set a
// confirmation question.
func (m *liveView) prepareAction(key string, p Process) {
	m.selected = identity(p)
	var action func(Process) []string
	switch key {
	case "k":
		m.question = "Stop " + m.selected + "? (y)"
		action = m.backend.Stop
	case "r":
		m.question = "Restart " + m.selected + "? (y)"
		action = m.backend.Restart
	case "l":
		action = m.backend.Log
	case "w":
		action = m.backend.Explain
	}
	m.pendingAction = func() tea.Msg {
		if lines := action(p); lines != nil {
			return textMsg(lines)
		}
		return refreshMsg{}
	}
}

// pageSize returns the number of processes that fit on the screen.
func (m *liveView) pageSize() int { return max(1, m.height-3) }

func (m *liveView) View() tea.View {
	var b strings.Builder
	line := func(text string) {
		if r := []rune(text); m.width > 0 && len(r) > m.width {
			text = string(r[:m.width])
		}
		b.WriteString(text + "\n")
	}
	if m.text != nil {
		for _, text := range m.text[max(0, len(m.text)-m.pageSize()-1):] {
			line(console.Sanitize(text))
		}
		line("any key: back")
	} else {
		m.renderTable(line)
	}
	v := tea.NewView(strings.TrimSuffix(b.String(), "\n"))
	v.AltScreen = true
	return v
}

// renderTable passes the header, the rows around the selected process, and the status line to the function
// line.
func (m *liveView) renderTable(line func(string)) {
	list := m.visibleProcesses()
	at := m.selectedIndex(list)
	first := max(0, min(at-m.pageSize()/2, len(list)-m.pageSize()))
	for lineIndex, text := range m.backend.FormatTable(list) {
		i := lineIndex - 1 // The header is line 0, and has no index in list.
		switch {
		case i < 0:
			line("  " + text)
		case i < first || i >= first+m.pageSize():
		case i == at:
			line("> " + text)
		default:
			line("  " + text)
		}
	}
	switch {
	case m.question != "":
		line(m.question)
	case m.errorText != "":
		line(m.errorText)
	case m.isEditingFilter || m.filter != "":
		line("filter: " + m.filter)
	default:
		line("P M N sort  F4 filter  k stop  r restart  l log  w why  q quit")
	}
}
