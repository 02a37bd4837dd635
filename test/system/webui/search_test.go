package webui

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// A program with a log of a day, a line each ten seconds, of which the older two thirds were rotated.
const orders = `[program:orders]
command=/bin/sh -c "while read n; do i=0; while [ $i -lt $n ]; do echo late order $i; i=$((i+1)); done; done"
stdout_logfile=@DIR@/orders.log
stdout_logfile_maxbytes=0
autostart=false
startsecs=0
`

// history writes the log of the orders of a node. It ends an hour ago.
func (h *host) history() (begin time.Time) {
	h.w.t.Helper()
	const files, lines = 3, 2880
	begin = time.Now().Add(-25 * time.Hour).Truncate(time.Minute)
	at := begin
	for n := files - 1; n >= 0; n-- {
		var text strings.Builder
		for i := range lines {
			fmt.Fprintf(&text, "%s order %d of %s\n", at.UTC().Format("2006-01-02T15:04:05Z"), (files-1-n)*lines+i, h.name)
			if i%7 == 0 { // some are higher than others
				text.WriteString(strings.Repeat("and much that has to be said of it ", 20) + "\n")
			}
			at = at.Add(10 * time.Second)
		}
		name := filepath.Join(h.Dir, strings.TrimSuffix(fmt.Sprintf("orders.log.%d", n), ".0"))
		h.w.must(os.WriteFile(name, []byte(text.String()), 0o644))
		h.w.must(os.Chtimes(name, at, at))
	}
	return begin
}

// rests returns where in the pane of the log a line is when it does not move any more.
func (tb *tab) rests(line string) float64 {
	tb.t.Helper()
	return get[float64](tb, `new Promise((resolve) => {
		let last, same = 0;
		const look = () => {
			const at = `+line+`.getBoundingClientRect().top - document.querySelector('.pane').getBoundingClientRect().top;
			same = at === last ? same + 1 : 0;
			last = at;
			if (same < 20) requestAnimationFrame(look); else resolve(at);
		};
		look();
	})`)
}

// middle is the id of the line in the middle of the pane.
const middle = `(() => { const p = document.querySelector('.pane').getBoundingClientRect(); return document.elementFromPoint(p.left + 60, p.top + p.height / 2).closest('.l')?.id; })()`

const status = `T.text('.log [role=status]')`

// TestLogSearch is about a log that is longer than what a page has of it, on the other node.
func TestLogSearch(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 2, orders)
	w.operating(w.nodes...)
	begin := w.nodes[1].history()
	tb := b.open(t, w.nodes[0].site+"ui/processes/orders/orders?node="+w.nodes[1].name)
	tb.until("the end of the log is there", `T.find('.l', 'order 8639 of node_b') && !T.find('.l', 'order 17 of')`)

	// A slash leads to the field, Enter to the newest match and from there back.
	tb.keys("/")
	tb.until("the focus is in the field", `document.activeElement?.getAttribute('aria-label') === 'Find in the log'`)
	tb.keys("ORDER 17", "\r")
	tb.until("the whole log was searched", status+` === '111 of 111 lines' && T.find('.l.now mark', 'order 17') && T.text('.l.now').includes('order 1799 of')`)
	tb.keys("\r")
	tb.until("Enter goes back", status+` === '110 of 111 lines' && T.text('.l.now').includes('order 1798 of')`)
	tb.until("what is around it is there", `T.find('.l', 'order 1790 of') && T.find('.l', 'order 1805 of')`)

	// More lines come at both ends, and what is read stays where it is.
	tb.rests(`document.querySelector('.l.now')`)
	for _, end := range []string{"older", "newer"} {
		for range 2 {
			tb.until("there can be more", fmt.Sprintf(`T.point(T.find('.pane button', 'Load %s lines'))`, end))
			n := get[int](tb, `document.querySelectorAll('.l').length`)
			id := awaitValue[string](tb, "a line is in the middle", middle)
			line := `document.getElementById(` + quote(id) + `)`
			before := tb.rests(line)
			tb.click(".pane button", "Load "+end+" lines")
			tb.until(end+" lines come", fmt.Sprintf(`document.querySelectorAll('.l').length > %d`, n))
			if after := tb.rests(line); after < before-2 || after > before+2 {
				t.Errorf("%s lines have moved what is read from %v to %v", end, before, after)
			}
		}
	}

	tb.click(".log button", "Regex")
	tb.fill(".log .search", `order 4\d{3} of \w+$`)
	tb.until("an expression finds lines of a rotated file", status+` === '1000 lines'`)
	tb.click(".log button", "Only matches")
	tb.until("only they are shown", `document.querySelectorAll('.l').length === 1000 && T.find('.l', 'order 4999 of')`)
	tb.fill(".log .search", `order (`)
	tb.until("what is none is told", `T.find('.log .note.bad', 'missing closing )')`)
	tb.click(".log button", "Regex")
	tb.fill(".log .search", `order (`)
	tb.until("and can be a text", status+` === '0 lines' && T.find('.log .empty', 'No line matches')`)

	// Ten minutes are 60 orders.
	tb.visit(w.nodes[0].site + "ui/processes/orders/orders?node=" + w.nodes[1].name)
	for i, at := range []time.Time{begin.Add(time.Hour), begin.Add(70 * time.Minute)} {
		get[bool](tb, fmt.Sprintf(`(() => { const e = document.querySelectorAll('.log input[type=datetime-local]')[%d]; const d = new Date(%d); e.value = new Date(d - d.getTimezoneOffset() * 60000).toISOString().slice(0, 19); return e.dispatchEvent(new Event('change', { bubbles: true })); })()`, i, at.UnixMilli()))
	}
	tb.until("a time has its lines", `T.find('.l', 'order 360 of') && T.find('.l', 'order 419 of') && !T.find('.l', 'order 359 of') && !T.find('.l', 'order 420 of')`)
	tb.until("the page says what it went by", `T.find('.log', 'uses the timestamps of the lines')`)
	tb.clickOn(`T.find('.l', 'order 400 of')`)
	tb.until("a click shows what is around a line", `T.inPane(T.find('.l.now', 'order 400 of')) && T.find('.l', 'order 359 of') && T.find('.l', 'order 420 of')`)
	tb.click("[data-do=follow]", "")
	tb.until("it follows again", `T.find('.l', 'order 8639 of') && `+atEnd)

	// However much is written meanwhile, what a reader has on the screen stays there.
	tb.wheel(".pane", -600)
	tb.until("it is paused", `T.find('[data-do=follow]').getAttribute('aria-pressed') === 'false'`)
	line := `document.getElementById(` + quote(awaitValue[string](tb, "a line is in the middle", middle)) + `)`
	before := tb.rests(line)
	file, err := os.OpenFile(w.nodes[1].Path("orders.log"), os.O_APPEND|os.O_WRONLY, 0)
	w.must(err)
	defer file.Close()
	for i := range 12 {
		_, err := file.WriteString(strings.Repeat(fmt.Sprintf("late order of batch %d\n", i), 1000))
		w.must(err)
	}
	tb.until("the new lines are counted", `/^\d{4,} new lines$/.test(T.text('.fresh')) && T.find('.pane button', 'Load newer lines')`)
	if after := tb.rests(line); after < before-2 || after > before+2 {
		t.Errorf("new lines have moved what is read from %v to %v", before, after)
	}
	tb.click(".fresh", "new lines")
	tb.until("the end is there", `T.find('.l', 'late order of batch 11') && `+atEnd)
	tb.calm()
}
