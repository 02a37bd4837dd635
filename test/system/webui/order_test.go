package webui

import (
	"fmt"
	"strings"
	"testing"
)

// twoChannels copies its input to stdout, or to stderr if the line starts with "error".
const twoChannels = `[program:both]
command=/bin/sh -c 'while read l; do case $l in error*) echo $l >&2;; *) echo $l;; esac; done'
stdout_logfile=@DIR@/both.log
startsecs=0
`

// TestBothChannels reads output without timestamps, which follows lines that were logged before the daemon ran.
func TestBothChannels(t *testing.T) {
	b, w := newBrowser(t), configureWorld(t, 0, twoChannels)
	h := w.nodes[0]
	var lines []string
	for i := range 1300 {
		lines = append(lines, fmt.Sprintf("inherited %d.", i))
	}
	h.Write("both.log", strings.Join(lines, "\n")+"\n")
	h.boot()
	h.comes("both", "RUNNING")
	page := h.site + "ui/processes/both/both?channel=both"
	tb := b.open(t, page)
	for _, text := range []string{"first", "error one", "second", "error two", "third"} {
		h.must("supervisor.sendProcessStdin", "both", text+"\n")
		tb.until("the log is followed", `T.find('.l', `+quote(text)+`)`)
		lines = append(lines, text)
	}
	shows := func(what string, want []string) {
		t.Helper()
		tb.untilEqual(what, `[...document.querySelectorAll('.l')].map((l) => l.textContent.trim()).join()`, strings.Join(want, ","))
	}
	tb.visit(page)
	shows("the channels are merged in order", lines[805:])
	tb.click(".pane button", "Load older lines")
	shows("older lines need no time", lines[305:])

	tb.fill(".log .search", "inherited 20.")
	tb.keys("\r")
	tb.until("Enter goes to the match", status+` === '1 of 1 lines' && T.inPane(T.find('.l.now', 'inherited 20.'))`)
	shows("the match has its surroundings", lines[:521])
	tb.click(".pane button", "Load newer lines")
	shows("newer lines come once each", lines[:1021])
	tb.click("[data-do=follow]", "")
	tb.until("it follows again", `T.inPane(T.find('.l', 'third'))`)

	tb.visit(h.site + "ui/logs?find=error")
	tb.until("the page of all logs shows only matches", status+` === '2 lines' && !T.find('.l', 'second')`)
	tb.click(".l mark", "error")
	tb.until("a click shows the lines around one", `T.inPane(T.find('.l.now', 'error one')) && T.find('.l', 'second')`)
	tb.calm()
}

// TestUnreadableLog checks that a gap is reported above the pane, where newer lines cannot push it out of sight.
func TestUnreadableLog(t *testing.T) {
	b, w := newBrowser(t), configureWorld(t, 0, twoChannels)
	h := w.nodes[0]
	h.Write("both.log.1.gz", "This is not compressed.")
	h.Write("both.log", "readable\n")
	h.boot()
	h.comes("both", "RUNNING")
	tb := b.open(t, h.site+"ui/logs")
	tb.until("a note names the node", `T.find('.log > .note', 'supervisor (lines are missing') && T.find('.l', 'readable')`)
	tb.calm()
}
