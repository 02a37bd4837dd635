package top

import (
	"cmp"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/supvisors/supvisors/internal/ctl/console"
)

// topPeriod is how often the live view asks the daemon.
const topPeriod = 2 * time.Second

// liveView is what top shows, and what was typed so far.
type liveView struct {
	backend Backend

	width, height int
	all           []Process
	trouble       string // why the last question had no answer
	at            string // the chosen process
	by            string // what the list is sorted by
	filter        string
	filtering     bool   // what is typed belongs to the filter
	question      string // to be answered with y before act is done
	act           tea.Cmd
	text          []string // shown in place of the list; nil for none
}

// What the daemon has said.
type (
	listMsg struct {
		list []Process
		err  error
	}
	textMsg    []string
	refreshMsg struct{}
)

// fetch requests the list of processes from the backend.
func (m *liveView) fetch() listMsg {
	list, err := m.backend.List()
	return listMsg{list: list, err: err}
}

func (m *liveView) Init() tea.Cmd {
	return tea.Tick(topPeriod, func(time.Time) tea.Msg { return refreshMsg{} })
}

func (m *liveView) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width = msg.Width
		m.height = msg.Height
	case refreshMsg:
		return m, func() tea.Msg { return m.fetch() }
	case listMsg:
		m.take(msg)
		return m, m.Init()
	case textMsg:
		m.text = msg
	case tea.KeyPressMsg:
		return m, m.key(msg)
	}
	return m, nil
}

func (m *liveView) take(a listMsg) {
	m.trouble = ""
	if a.err != nil {
		m.trouble = console.Sanitize(a.err.Error())
		return
	}
	m.all = a.list
}

// shown returns the processes that the filter lets through, sorted.
func (m *liveView) shown() []Process {
	list := slices.DeleteFunc(slices.Clone(m.all), func(p Process) bool {
		return !strings.Contains(p.Node+" "+p.Name, m.filter)
	})
	if m.by != "name" {
		slices.SortStableFunc(list, func(a, b Process) int { return cmp.Compare(b.usage(m.by), a.usage(m.by)) })
	}
	return list
}

// identity names a process of the cluster.
func identity(p Process) string { return p.Node + " " + p.Name }

// chosenAt returns where in the list the chosen process is, the first one when it is gone.
func (m *liveView) chosenAt(list []Process) int {
	return max(0, slices.IndexFunc(list, func(p Process) bool { return identity(p) == m.at }))
}

func (m *liveView) key(k tea.KeyPressMsg) tea.Cmd {
	name := k.String()
	list := m.shown()
	at := m.chosenAt(list)
	switch {
	case name == "ctrl+c":
		return tea.Quit
	case m.question != "":
		act := m.act
		m.question = ""
		m.act = nil
		if name == "y" {
			return act
		}
		return nil
	case m.filtering:
		m.typed(k)
		return nil
	case m.text != nil:
		m.text = nil
		return nil
	}
	switch name {
	case "q", "f10":
		return tea.Quit
	case "P", "shift+p":
		m.by = "cpu"
	case "M", "shift+m":
		m.by = "memory"
	case "N", "shift+n":
		m.by = "name"
	case "f4", `\`:
		m.filtering = true
	case "up", "down", "pgup", "pgdown":
		at += map[string]int{"up": -1, "down": 1, "pgup": -m.rows(), "pgdown": m.rows()}[name]
		if len(list) > 0 {
			m.at = identity(list[min(max(at, 0), len(list)-1)])
		}
	case "k", "r", "l", "w":
		if len(list) > 0 {
			m.prepareAction(name, list[at])
			if m.question == "" {
				act := m.act
				m.act = nil
				return act
			}
		}
	}
	return nil
}

// typed changes the filter.
func (m *liveView) typed(k tea.KeyPressMsg) {
	switch k.String() {
	case "enter":
		m.filtering = false
	case "esc":
		m.filtering = false
		m.filter = ""
	case "backspace":
		if r := []rune(m.filter); len(r) > 0 {
			m.filter = string(r[:len(r)-1])
		}
	default:
		m.filter += k.Text
	}
}

// prepareAction sets m.act to the action that a key performs on p. Stop and restart also set a confirmation question.
func (m *liveView) prepareAction(key string, p Process) {
	m.at = identity(p)
	var action func(Process) []string
	switch key {
	case "k":
		m.question = "Stop " + m.at + "? (y)"
		action = m.backend.Stop
	case "r":
		m.question = "Restart " + m.at + "? (y)"
		action = m.backend.Restart
	case "l":
		action = m.backend.Log
	case "w":
		action = m.backend.Explain
	}
	m.act = func() tea.Msg {
		if lines := action(p); lines != nil {
			return textMsg(lines)
		}
		return refreshMsg{}
	}
}

// rows is how many processes have room.
func (m *liveView) rows() int { return max(1, m.height-3) }

func (m *liveView) View() tea.View {
	var b strings.Builder
	line := func(text string) {
		if r := []rune(text); m.width > 0 && len(r) > m.width {
			text = string(r[:m.width])
		}
		b.WriteString(text + "\n")
	}
	if m.text != nil {
		for _, text := range m.text[max(0, len(m.text)-m.rows()-1):] {
			line(console.Sanitize(text))
		}
		line("any key: back")
	} else {
		m.list(line)
	}
	v := tea.NewView(strings.TrimSuffix(b.String(), "\n"))
	v.AltScreen = true
	return v
}

// list writes the processes around the chosen one, and what was typed.
func (m *liveView) list(line func(string)) {
	list := m.shown()
	at := m.chosenAt(list)
	first := max(0, min(at-m.rows()/2, len(list)-m.rows()))
	for i, text := range m.backend.FormatTable(list) {
		i--
		switch {
		case i < 0:
			line("  " + text)
		case i < first || i >= first+m.rows():
		case i == at:
			line("> " + text)
		default:
			line("  " + text)
		}
	}
	switch {
	case m.question != "":
		line(m.question)
	case m.trouble != "":
		line(m.trouble)
	case m.filtering || m.filter != "":
		line("filter: " + m.filter)
	default:
		line("P M N sort  F4 filter  k stop  r restart  l log  w why  q quit")
	}
}
