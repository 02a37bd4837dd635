package webui

import "testing"

const searchedPrograms = `[group:talk]
programs=loud,calm,mute
[program:loud]
command=/bin/sh -c "printf 'Timeout one\ntimeout two\n\033[31mred\033[0m alert\n'; exec cat"
stdout_logfile=@DIR@/talk.log
startsecs=0
[program:calm]
command=/bin/sh -c "echo calm words; exec cat"
stdout_logfile=@DIR@/talk.log
startsecs=0
[program:mute]
command=/bin/cat
startsecs=0
[program:alone]
command=/bin/sh -c "printf 'Timeout one\ntimeout two\n\033[31mred\033[0m alert\n'; exec cat"
startsecs=0
[program:spare]
command=/bin/sh -c "echo cannot bind >&2; exit 3"
autostart=false
autorestart=false
startsecs=0
`

// TestFindingLines searches logs that receive no new lines. Its subtests share one daemon.
func TestFindingLines(t *testing.T) {
	b, w := newBrowser(t), newWorld(t, 0, searchedPrograms)
	h := w.nodes[0]
	h.comes("alone", "RUNNING")
	open := func(t *testing.T, page string) *tab {
		tb := b.open(t, h.site+page)
		t.Cleanup(tb.calm)
		return tb
	}
	for name, page := range map[string]string{"merged": "ui/logs?p=alone", "file": "ui/processes/alone/alone"} {
		t.Run(name, func(t *testing.T) {
			tb := open(t, page)
			tb.until("the log is there", `T.find('.l', 'red alert')`)
			tb.fill(".log .search", "absent")
			tb.until("the search ends", status+` === '0 lines' && T.find('.log', 'No line matches.')`)
			tb.pictures("no-match-" + name)
			tb.fill(".log .search", "red alert")
			tb.until("a coloured word has its neighbour", status+` === '1 lines'`)
			tb.fill(".log .search", "Timeout")
			tb.until("case is ignored", status+` === '2 lines' && T.find('[data-do=ignorecase][aria-pressed=true]')`)
			tb.click("[data-do=ignorecase]", "")
			tb.until("case counts", status+` === '1 lines' && T.find('mark', 'Timeout') && !T.find('mark', 'timeout')`)
		})
	}
	t.Run("silent program", func(t *testing.T) {
		open(t, "ui/logs?p=talk:mute").until("it says so", `T.find('.log .empty', 'Nothing has been written yet')`)
	})
	t.Run("shared file", func(t *testing.T) {
		tb := open(t, "ui/logs?p=talk:loud")
		tb.until("the other program has written", `T.find('.l', 'red alert')`)
		tb.visit(h.site + "ui/processes/talk/calm")
		tb.until("the tab has only its own lines", `T.find('.l', 'calm words') && !T.find('.l', 'red alert')`)
	})
	t.Run("time range", func(t *testing.T) {
		tb := open(t, "ui/logs?p=alone&until=2001-01-01T00:00")
		tb.until("the range has no lines", `T.find('.log .empty', 'No line matches.')`)
		tb.click("button.more", "")
		tb.click(".more button", "Last hour")
		tb.until("the last hour has all", status+` === '3 lines'`)
		tb.until("the menu covers no button", `[...document.querySelectorAll('.log .b')].every(T.point)`)
		tb.pictures("time-range")
		tb.keys("\x1b")
		tb.until("Escape closes the menu", `!T.find('.acts.more')`)
		tb.click("button.more", "")
		tb.until("the menu is open", `T.find('.acts.more')`)
		tb.click("main h1", "")
		tb.until("a click elsewhere closes it", `!T.find('.acts.more')`)
	})
	t.Run("removed process", func(t *testing.T) {
		tb := open(t, "ui/history?name=spare")
		_, _ = h.call("supervisor.startProcess", "spare", false) // The call may already see the crash.
		w.until("the crash has a report", func() string {
			if _, err := h.call("ops.crash", "spare"); err != nil {
				return err.Error()
			}
			return ""
		})
		h.comes("spare", "EXITED")
		h.must("supervisor.removeProcessGroup", "spare")
		tb.until("the process is gone", `!T.find('#nav a', 'spare')`)
		tb.click(".moment a", "crash reports")
		tb.click(".crash summary", "")
		tb.until("the report has the output", `T.find('.crash pre', 'cannot bind')`)
		tb.pictures("removed-process")
	})
}
