package webui

import (
	"fmt"
	"io"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// troubled are programs that cannot be found, and that come up again and again.
const troubled = `[program:missing]
command=/nonexistent/importer --all
autostart=false
[program:flapper]
command=/bin/sh -c "echo cannot reach the queue >&2; sleep 1.2; exit 7"
autostart=false
[program:needy]
command=/bin/cat
autostart=false
depends_on=missing
`

// broken is a program that ends at once, and tells why.
const broken = `[program:broken]
command=/bin/sh -c "echo no disk >&2; exit 4"
startretries=0
`

// metric returns a line of /metrics.
func (h *host) metric(series string) string {
	h.w.t.Helper()
	r, err := client.Get(h.site + "metrics")
	h.w.must(err)
	defer r.Body.Close()
	text, err := io.ReadAll(r.Body)
	h.w.must(err)
	for line := range strings.Lines(string(text)) {
		if value, ok := strings.CutPrefix(line, series+" "); ok {
			return strings.TrimSpace(value)
		}
	}
	return ""
}

// TestTruth has the pages show what is wrong as it is, with the reason, first of all on the first page.
func TestTruth(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 2, troubled)
	w.operating(w.nodes...)
	tb := b.open(t, w.nodes[0].site+"ui/")
	tb.until("all is well", `T.find('main', 'Nothing is wrong')`)
	tb.until("each bar has its name", `['CPU', 'Memory', 'Expected load'].every((m) => [...document.querySelectorAll('.nodehead')].every((n) => [...n.querySelectorAll('.meter')].some((e) => e.innerText.startsWith(m))))`)

	w.nodes[0].call("supvisors.start_process", "LESS_LOADED", "missing", "", true) // a failure, as it should be
	w.nodes[0].comes("missing", "FATAL")
	tb.until("the first page tells what has failed and why, with a button", `(() => { const l = T.find('.wrong li', 'missing'); return l && /FATAL/.test(l.innerText) && /importer/.test(l.innerText) && l.querySelector('[data-do=start]'); })()`)
	list := b.open(t, w.nodes[0].site+"ui/processes?q=missing")
	list.until("so does the list", `T.state('missing') === 'FATAL' && T.find('.c-text', 'importer')`)
	if list.text("main table") == "" || strings.Contains(list.text("main table"), "Not started yet") {
		t.Errorf("the list shows %s", list.text("main table"))
	}

	w.nodes[0].must("supervisor.startProcess", "needy", false)
	tb.until("it tells what a start waits for in vain", `(() => { const l = T.find('.wrong li', 'needy'); return l && ['NEEDS', 'waits for missing'].every((s) => l.innerText.includes(s)) && l.querySelector('[data-do=stop]'); })()`)
	w.nodes[0].must("supervisor.stopProcess", "needy", true)
	tb.until("until it is stopped", `!T.find('.wrong li', 'needy')`)

	w.nodes[0].must("supervisor.startProcess", "flapper", true)
	flaps := func(want string) func() string {
		return func() string {
			if v := w.nodes[0].metric(`supvisors_process_flapping{group="flapper",name="flapper"}`); v != want {
				return fmt.Sprintf("supvisors_process_flapping is %q", v)
			}
			return ""
		}
	}
	w.until("the metrics tell that it flaps", flaps("1"))
	tb.until("the first page tells that it flaps, why, and what it has written", `(() => { const l = T.find('.wrong li', 'flapper'); return l && ['FLAPPING', 'restarted automatically', 'exit status 7', 'cannot reach the queue'].every((s) => l.innerText.includes(s)) && l.querySelector('[data-do=stop]'); })()`)
	for what, expression := range map[string]string{
		"the map": `T.find('.map .chip.warn', 'flapper')`, "the list of applications": `/degraded|down/.test(T.find('#nav li', 'flapper')?.innerText)`,
		"the top": `T.find('#top .counts a', '1 flapping')`, "the title": `document.title.startsWith('(2!)')`,
	} {
		tb.until(what+" shows it", expression)
	}
	tb.click("#top .counts a", "flapping")
	tb.until("the count leads to it", `T.rows().join() === 'flapper' && T.state('flapper') === 'FLAPPING'`)
	list.visit(w.nodes[1].site + "ui/processes/flapper/flapper")
	list.until("another node knows too", `T.text('main .big') === 'FLAPPING'`)

	tb.visit(w.nodes[0].site + "ui/apps/flapper")
	w.until("6 restarts", func() string {
		var n int
		if fmt.Sscan(w.nodes[0].metric(`supvisors_process_automatic_restarts{group="flapper",name="flapper"}`), &n); n < 6 {
			return fmt.Sprint(n)
		}
		return ""
	})
	tb.until("its start is shown", `document.querySelector('.lanes .lane')`)
	if n := get[int](tb, `document.querySelectorAll('.lanes .lane').length`); n != 1 {
		t.Errorf("starts and stops: %d lanes: %s", n, tb.text("main"))
	}
	tb.click("main .head [data-do=stop]", "")
	tb.agree()
	tb.toast("done", "Stop application flapper")
	w.until("it does not flap any more", flaps("0"))
	tb.until("nor is it shown so", `!T.find('#top .counts a', 'flapping')`)
	tb.calm()
	list.calm()
}

// Of an application whose processes have failed, no sequence shows that they wait.
func TestWaiting(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 2, "")
	w.operating(w.nodes...)
	for _, name := range []string{"shop:web", "shop:db"} {
		w.nodes[0].must("supvisors.stop_process", name, true)
	}
	w.nodes[0].call("supervisor.startProcess", "batch:flaky", true) // a failure, as it should be
	w.nodes[0].comes("batch:flaky", "FATAL")
	w.nodes[0].must("supvisors.start_process", "CONFIG", "shop:web", "", true)
	tb := b.open(t, w.nodes[0].site+"ui/apps/shop")
	tb.until("the start of web alone is over, and nothing waits", `/Start at.*took/.test(T.text('main > details.lanes summary')) &&
		!/waits|db/.test(T.text('main > details.lanes'))`)
	tb.calm()
}

// A single node shows failures as such, in all lists.
func TestTruthAlone(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 0, troubled+broken)
	w.nodes[0].comes("broken", "FATAL")
	tb := b.open(t, w.nodes[0].site+"ui/")
	tb.until("the list of applications does", `T.find('#nav li', 'broken')?.innerText.includes('down') && T.find('#nav li', 'broken').querySelector('.bad')`)
	tb.until("the first page does", `(() => { const l = T.find('.wrong li', 'broken'); return l && ['FATAL', 'exit status 4', 'no disk'].every((s) => l.innerText.includes(s)) && l.querySelector('[data-do=start]'); })()`)
	w.nodes[0].call("supervisor.startProcess", "missing", true) // a failure, as it should be
	w.nodes[0].must("supervisor.startProcess", "needy", false)
	tb.until("it tells what a start waits for in vain", `T.find('.wrong li', 'needy')?.innerText.includes('waits for missing')`)
	tb.do(chromedp.Navigate(w.nodes[0].site))
	tb.click("a", "Dashboard")
	tb.until("the page of Supervisor leads to it", `location.pathname === '/ui/' && T.live()`)
	tb.calm()
}

// TestUnhealthy: a program that runs and fails its alive_check looks well nowhere, nor does a job whose last run has failed.
func TestUnhealthy(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 0, "[program:hangs]\ncommand=sleep 1000\nstartsecs=0\nalive_check=unix:///nowhere\nalive_period=0.1\nalive_action=none\n"+
		"[program:nightly]\ncommand=sh -c 'exit 3'\nstartsecs=0\nautostart=true\nautorestart=false\nschedule=@every 100d\n")
	w.nodes[0].answers()
	tb := b.open(t, w.nodes[0].site+"ui/")
	for what, expression := range map[string]string{
		"the first page tells that it is unhealthy, and why": `(() => { const l = T.find('.wrong li', 'hangs'); return l && ['UNHEALTHY', '/nowhere'].every((s) => l.innerText.includes(s)) && l.querySelector('[data-do=restart]'); })()`,
		"the failed job has no tick":                         `T.find('.wrong li', 'nightly')?.querySelector('.st.bad')`,
		"the top counts it":                                  `T.find('#top .counts a', '1 unhealthy')`,
		"the list of applications shows it":                  `T.find('#nav li', 'hangs')?.innerText.includes('down')`,
	} {
		tb.until(what, expression)
	}
	tb.click("#top .counts a", "unhealthy")
	tb.until("the count leads to it", `T.rows().join() === 'hangs' && T.state('hangs') === 'UNHEALTHY'`)
	tb.calm()
}

// TestJob shows how long the last run of a job took, and when the next one comes.
func TestJob(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 0, "[program:nightly]\ncommand=sleep 1.2\nschedule=@every 4s\n")
	w.nodes[0].answers()
	tb := b.open(t, w.nodes[0].site+"ui/processes")
	tb.until("the last run and the next one are told", `/took 1 s, next run [0-9:]{8}/.test(T.find('tr', 'nightly')?.innerText)`)
}
