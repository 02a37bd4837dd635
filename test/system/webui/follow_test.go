package webui

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/chromedp/cdproto/performance"
	"github.com/chromedp/chromedp"
)

// quiet is a program whose log the test writes. It has none before its first start.
const quiet = `[program:quiet]
command=/bin/cat
stdout_logfile=@DIR@/quiet.log
autostart=false
startsecs=0
`

// write appends lines to the log of quiet.
func (h *host) write(text string) {
	h.w.t.Helper()
	file, err := os.OpenFile(h.Path("quiet.log"), os.O_APPEND|os.O_WRONLY|os.O_CREATE, 0o644)
	h.w.must(err)
	defer file.Close()
	_, err = file.WriteString(text)
	h.w.must(err)
}

// TestLogGoesOn follows a log of another node from before its first line, through an upgrade of that node, and with a search.
func TestLogGoesOn(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 2, quiet)
	w.operating(w.nodes...)
	there := w.nodes[1]
	tb := b.open(t, w.nodes[0].site+"ui/processes/quiet/quiet?node="+there.name)
	tb.until("it is empty", `T.find('.pane', 'Nothing has been written yet') && !T.find('.log .note')`)
	there.must("supervisor.startProcess", "quiet", true)
	there.write("first\n")
	tb.until("the first line comes", `T.find('.l', 'first')`)

	there.must("ops.upgrade")
	there.write("ERROR during the upgrade\n")
	tb.until("it goes on", `T.text('.pane') === 'first ERROR during the upgrade' && !T.find('.log .note')`)

	tb.fill(".log .search", "error")
	tb.click(".log button", "Only matches")
	tb.until("there is one match", status+` === '1 lines'`)
	there.write("fine\nERROR again\n")
	tb.until("a new match comes", `T.text('.pane') === 'ERROR during the upgrade ERROR again'`)
}

// newestShows is true if the last line of a log is inside the window and inside its pane, and the controls take one row.
const newestShows = `(() => {
	const line = [...document.querySelectorAll('.l')].at(-1).getBoundingClientRect(), pane = document.querySelector('.pane').getBoundingClientRect();
	return pane.bottom <= innerHeight && pane.height > innerHeight / 5 && line.bottom <= pane.bottom && line.top >= pane.top
		&& document.querySelector('.controls').offsetHeight < 40 && document.documentElement.scrollWidth <= innerWidth;
})()`

func testLogFits(t *testing.T, b *browser, w *world) {
	tb := b.tab(t)
	for _, size := range [][2]int64{{1440, 900}, {1280, 720}, {390, 844}} {
		tb.do(chromedp.EmulateViewport(size[0], size[1]))
		for _, page := range []string{"ui/processes/shop/web", "ui/logs", "ui/nodes/node_a/log"} {
			tb.visit(w.nodes[0].site + page)
			tb.until(fmt.Sprintf("the newest line of %s shows at %v", page, size), newestShows)
		}
	}
}

// busy writes 6,000 lines at once, and then a hundred a second.
const busy = `[program:busy]
command=/bin/sh -c "seq -f 'GET / 200 %%g' 6000; i=6000; while :; do i=$((i+1)); echo GET / 200 $i; sleep 0.01; done"
`

// TestBusyLog counts how often a busy log is drawn, and prints which share of the main thread that takes.
func TestBusyLog(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 0, busy)
	w.nodes[0].answers()
	for _, page := range []string{"ui/processes/busy/busy", "ui/logs"} {
		tb := b.open(t, w.nodes[0].site+page)
		tb.until("there are lines", `document.querySelectorAll('.l').length > 400`)
		call(tb, performance.Enable, performance.EnableParams{TimeDomain: "threadTicks"})
		read := func() (busy, now float64) {
			for _, m := range call(tb, performance.GetMetrics, struct{}{}).Metrics {
				switch m.Name {
				case "TaskDuration":
					busy = m.Value
				case "Timestamp":
					now = m.Value
				}
			}
			return busy, now
		}
		busyBefore, began := read()
		const drawings = 20
		seconds := get[float64](tb, fmt.Sprintf(`new Promise((done) => {
			let n = 0;
			const began = performance.now();
			new MutationObserver(() => ++n === %d && done((performance.now() - began) / 1000)).observe(document.querySelector('.pane'), { childList: true, subtree: true });
		})`, drawings))
		busyAfter, ended := read()
		t.Logf("%s: %d lines, %.1f %% of the main thread", page, get[int](tb, `document.querySelectorAll('.l').length`), 100*(busyAfter-busyBefore)/(ended-began))
		if perSecond := drawings / seconds; perSecond > 6 {
			t.Errorf("%s is drawn %.0f times a second", page, perSecond)
		}
		tb.do(chromedp.Navigate("about:blank"))
	}
}

// talkers write what they are told.
const talkers = `[group:talk]
programs=ann,bob
[program:ann]
command=/bin/cat
startsecs=0
[program:bob]
command=/bin/cat
startsecs=0
[program:eve]
command=/bin/cat
startsecs=0
`

// TestLogsOfSeveral is the task "logs of several programs together".
func TestLogsOfSeveral(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 2, talkers)
	w.operating(w.nodes...)
	w.nodes[0].must("supvisors.stop_application", "shop", true)
	for _, n := range w.nodes {
		n.must("supervisor.clearAllProcessLogs")
	}
	tb := b.open(t, w.nodes[0].site+"ui/logs")
	say := func(node int, name, text string) {
		w.nodes[node].must("supervisor.sendProcessStdin", name, text+"\n")
		last := text[strings.LastIndexAny(text, "\n>")+1:]
		w.until(name+" has written", func() string {
			if log, _ := w.nodes[node].call("supervisor.readProcessStdoutLog", name, 0, 0); !strings.Contains(log, last) {
				return log + "."
			}
			return ""
		})
	}
	shows := func(what string, lines ...string) {
		t.Helper()
		tb.until(what, `[...document.querySelectorAll('.l')].map((l) => l.textContent.trim().replace(/^\S+ /, '')).join() === `+quote(strings.Join(lines, ",")))
	}
	say(1, "talk:ann", "one")
	say(0, "eve", "two")
	say(0, "talk:bob", "&lt;i>three")

	// Four clicks: the list, two programs, Logs.
	tb.click("#nav a", "Processes")
	tb.clickOn(`T.row('talk:ann')?.querySelector('input')`)
	tb.clickOn(`T.row('eve')?.querySelector('input')`)
	tb.click(".bulk a", "Logs")
	shows("a selection is merged by time", "node_b talk:ann one", "node_a eve two")
	say(0, "talk:bob", "four")
	say(0, "talk:ann", "Five (5)")
	shows("it is followed", "node_b talk:ann one", "node_a eve two", "node_a talk:ann Five (5)")
	tb.fill(".log .search", "five (")
	shows("it is searched", "node_a talk:ann Five (5)")

	tb.visit(w.nodes[0].site + "ui/apps/talk")
	tb.click("main a", "Logs")
	shows("an application", "node_b talk:ann one", "node_a talk:bob <i>three", "node_a talk:bob four", "node_a talk:ann Five (5)")
	tb.visit(w.nodes[0].site + "ui/nodes/node_b")
	tb.click("main a", "Program logs")
	shows("a node", "node_b talk:ann one")
	w.nodes[1].must("ops.upgrade")
	say(1, "eve", "six")
	shows("it goes on after an upgrade of that node", "node_b talk:ann one", "node_b eve six")
	tb.visit(w.nodes[0].site + "ui/logs?app=talk&until=2020-01-01T00:00")
	tb.until("a time range leaves lines out", `T.find('.pane', 'No line matches')`)
	tb.visit(w.nodes[0].site + "ui/logs?find=(&regex=1")
	tb.until("a wrong expression is explained", `T.find('.log .note.bad', 'missing closing )')`)

	var many []string
	for i := range 700 {
		many = append(many, fmt.Sprint("line ", i))
	}
	say(1, "talk:bob", strings.Join(many, "\n"))
	tb.visit(w.nodes[0].site + "ui/logs?node=node_b")
	tb.until("the newest lines are there", `T.find('.l', 'line 699') && `+atEnd)
	tb.wheel(".pane", -20000)
	tb.until("the reader is at the top", `document.querySelector('.pane').scrollTop === 0`)
	tb.click(".pane button", "Load older lines")
	for i, text := range many {
		many[i] = "node_b talk:bob " + text
	}
	shows("older lines come once each", append([]string{"node_b talk:ann one", "node_b eve six"}, many...)...)

	w.nodes[1].Kill()
	tb.until("a node that is down is named", `T.find('.log .note', 'The logs of node_b are missing')`)
}
