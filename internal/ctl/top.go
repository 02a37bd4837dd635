package ctl

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	tea "charm.land/bubbletea/v2"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// topPeriod is how often the live view asks the daemon.
const topPeriod = 2 * time.Second

func top(ctx context.Context, c *control, in *invocation) error {
	if _, ok, err := c.toThose(ctx, in.members); !ok {
		return err
	}
	m := &liveView{ctx: ctx, control: c, nodes: cmp.Or(in.text("nodes"), "all"), by: "cpu"}
	first := m.ask()
	if first.err != nil {
		return c.complain(first.err)
	}
	m.take(first)
	if !c.console.terminal {
		return c.showRecords(m.shown(), nil, processColumns(), processCells)
	}
	_, err := tea.NewProgram(m, tea.WithContext(ctx)).Run()
	if errors.Is(err, tea.ErrInterrupted) {
		return context.Canceled
	}
	return err
}

// liveView is what top shows, and what was typed so far.
type liveView struct {
	ctx     context.Context
	control *control
	nodes   string

	width, height int
	all           []record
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
	topAnswer struct {
		list []record
		err  error
	}
	topText []string
	topTick struct{}
)

// ask gets all processes. The control of the command is left to its goroutine.
func (m *liveView) ask() topAnswer {
	one := *m.control
	list, err := one.records(m.ctx, "ops.status", rpc.Map{{Name: "nodes", Value: m.nodes}})
	if err != nil {
		return topAnswer{err: err}
	}
	managed, _ := one.locate(m.ctx) // Without the locations, the view only has more rows.
	return topAnswer{list: withoutIdleCopies(list, managed)}
}

// withoutIdleCopies removes the STOPPED rows of processes that run on another node. The row of an unmanaged process
// stays if its node has ever started it, because each node controls its own copy.
func withoutIdleCopies(list []record, managed locations) []record {
	isUp := map[string]bool{}
	for _, p := range list {
		if !process.State(p.number("state")).IsStopped() {
			isUp[p.namespec()] = true
		}
	}
	return slices.DeleteFunc(list, func(p record) bool {
		name := p.namespec()
		isElsewhere := len(managed[name].Running) > 0 || isUp[name] && p.seconds("start") == 0
		return isElsewhere && process.State(p.number("state")) == process.Stopped
	})
}

func (m *liveView) Init() tea.Cmd {
	return tea.Tick(topPeriod, func(time.Time) tea.Msg { return topTick{} })
}

func (m *liveView) Update(msg tea.Msg) (tea.Model, tea.Cmd) {
	switch msg := msg.(type) {
	case tea.WindowSizeMsg:
		m.width = msg.Width
		m.height = msg.Height
	case topTick:
		return m, func() tea.Msg { return m.ask() }
	case topAnswer:
		m.take(msg)
		return m, m.Init()
	case topText:
		m.text = msg
	case tea.KeyPressMsg:
		return m, m.key(msg)
	}
	return m, nil
}

func (m *liveView) take(a topAnswer) {
	m.trouble = ""
	if a.err != nil {
		m.trouble = visible(a.err.Error())
		return
	}
	m.all = a.list
}

// shown returns the processes that the filter lets through, sorted.
func (m *liveView) shown() []record {
	list := slices.DeleteFunc(slices.Clone(m.all), func(p record) bool {
		return !strings.Contains(p.text("node")+" "+p.namespec(), m.filter)
	})
	if m.by != "name" {
		slices.SortStableFunc(list, func(a, b record) int { return cmp.Compare(b.seconds(m.by), a.seconds(m.by)) })
	}
	return list
}

// identity names a process of the cluster.
func identity(p record) string { return p.text("node") + " " + p.namespec() }

// chosenAt returns where in the list the chosen process is, the first one when it is gone.
func (m *liveView) chosenAt(list []record) int {
	return max(0, slices.IndexFunc(list, func(p record) bool { return identity(p) == m.at }))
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
			m.do(name, list[at])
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

// do prepares what a key does to a process; what stops it asks first.
func (m *liveView) do(key string, p record) {
	one := *m.control
	one.node = p.text("node")
	name := p.namespec()
	m.at = identity(p)
	call := func(method string, out any, args ...any) error { return one.call(m.ctx, method, out, args...) }
	switch key {
	case "k":
		m.question = "Stop " + m.at + "? (y)"
		m.act = func() tea.Msg { return done(call("supervisor.stopProcess", nil, name)) }
	case "r":
		m.question = "Restart " + m.at + "? (y)"
		m.act = func() tea.Msg {
			var err error
			one.locations, err = one.locate(m.ctx)
			if err != nil {
				return done(err)
			}
			if r := one.routeOf(startAction, name); r.refusal != "" {
				return topText{name + " was not restarted: " + r.refusal}
			}
			if err := call("supervisor.stopProcess", nil, name); err != nil && !isFault(err, rpc.NotRunning) {
				return done(err)
			}
			return done(call("supervisor.startProcess", nil, name))
		}
	case "l":
		m.act = func() tea.Msg {
			var tail []any
			err := one.withJSON().call(m.ctx, "supervisor.tailProcessStdoutLog", &tail, name, 0, 64<<10)
			if err != nil {
				return done(err)
			}
			text := filterEscapes(fmt.Sprint(tail[0]), false, visibleLines)
			return topText(strings.Split(strings.TrimRight(text, "\n"), "\n"))
		}
	case "w":
		m.act = func() tea.Msg {
			why, err := one.record(m.ctx, "ops.why", name)
			if err != nil {
				return done(err)
			}
			return topText(strings.Split(why.text("text"), "\n"))
		}
	}
}

// done is what a call leaves on the screen: nothing, or what went wrong.
func done(err error) tea.Msg {
	if err == nil {
		return topTick{}
	}
	return topText{describe(err)}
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
			line(visible(text))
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
	rows := make([]row, len(list))
	for i, p := range list {
		rows[i].cells = processCells(p)
	}
	for i, text := range tableLines(processColumns(), rows) {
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
