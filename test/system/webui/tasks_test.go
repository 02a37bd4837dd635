package webui

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/chromedp/chromedp"
)

// workday has users, and programs that are not well: one is unhealthy, one flaps, and a job fails at each third run.
const workday = `[user:alice]
password=pw
role=admin
[user:bob]
password=pw
role=operate
[user:carol]
password=pw
role=read
[user:dave]
password=pw
role=operate
programs=shop:web
[program:hangs]
command=/bin/cat
autostart=false
startsecs=0
alive_check=unix:///nowhere
alive_period=0.2
alive_action=none
[program:crawler]
command=/bin/sh -c "echo no index >&2; sleep 0.5; exit 1"
autostart=false
startsecs=0
[program:backup]
command=/bin/sh -c "echo >>@DIR@/runs; n=$(wc -l <@DIR@/runs); echo copying; echo run $n is over; exit $((n == 2))"
autostart=false
autorestart=false
startsecs=0
schedule=@every 100d
`

// login is a transport that sends the login of alice.
type login struct{}

func (login) RoundTrip(r *http.Request) (*http.Response, error) {
	r = r.Clone(r.Context())
	r.SetBasicAuth("alice", "pw")
	return http.DefaultTransport.RoundTrip(r)
}

// look checks the present view with axe, and takes its pictures if they are wanted.
func (tb *tab) look(name string) {
	tb.t.Helper()
	tb.accessible(name)
	tb.pictures(name)
}

// TestTasks does the daily tasks of an operator by clicking. Each begins on the first page and has a limit of clicks.
func TestTasks(t *testing.T) {
	client.Transport = login{}
	t.Cleanup(func() { client.Transport = nil })
	b := newBrowser(t)
	w := newWorld(t, 3, workday)
	w.operating(w.nodes...)
	h := w.nodes[0]
	h.call("supervisor.startProcess", "batch:flaky", true) // it fails
	for _, name := range []string{"hangs", "crawler", loose, "batch:worker_0", "batch:worker_1"} {
		w.nodes[1].must("supervisor.startProcess", name, true)
	}
	for range 3 {
		w.nodes[2].call("supervisor.startProcess", "backup", true) // the second run fails
		w.until("the run is over", func() string {
			if info, _ := w.nodes[2].call("supervisor.getProcessInfo", "backup"); !strings.Contains(info, "EXITED") {
				return info
			}
			return ""
		})
	}
	task := func(name, user string, most int, do func(*tab)) {
		t.Run(name, func(t *testing.T) {
			tb := b.tab(t)
			tb.as(user)
			tb.visit(h.site + "ui/")
			if do(tb); tb.clicks > most {
				t.Errorf("it took %d clicks, more than %d", tb.clicks, most)
			}
			tb.calm()
		})
	}

	task("what is wrong and why", "carol", 1, func(tb *tab) {
		tb.until("the reason and the last line are there", `['exit status 3', 'cannot open'].every((s) => T.find('.wrong li', 'flaky').innerText.includes(s))`)
		tb.until("an unhealthy process has its answer and its checks", `T.find('.wrong li', '/nowhere').querySelectorAll('.checks rect.r3').length >= 3`)
		tb.until("a reader has no button that acts", `!document.querySelector('main :is([data-do=start], [data-do=stop], [data-do=restart])')`)
		tb.look("wrong")
		tb.clickOn(`T.find('.wrong li', 'flaky').querySelector('[data-do=why]')`)
		tb.until("the causes are there", `T.find('dialog[open] .moment', 'flaky is FATAL')`)
	})
	task("restart one process", "bob", 3, func(tb *tab) {
		tb.click(".chip", "loose")
		tb.click("main .head [data-do=restart]", "")
		tb.agree()
		tb.toast("done", "Restart loose")
	})
	task("restart an application", "bob", 3, func(tb *tab) {
		tb.click("#nav a", "shop")
		tb.click("main .head [data-do=restart]", "")
		tb.agree()
		tb.toast("done", "Restart application shop")
	})
	task("which user stopped it", "carol", 2, func(tb *tab) {
		tb.click(".chip", "loose")
		tb.click(".tabs a", "History")
		tb.until("the user is named", `T.find('.moment', 'loose is STOPPED').innerText.includes('by bob')`)
	})
	task("memory of five programs", "carol", 7, func(tb *tab) {
		tb.click("#nav a", "Processes")
		five := []string{"shop:db", "shop:web", loose, "hangs", "batch:worker_0"}
		for _, name := range five {
			tb.until("the list has MB", fmt.Sprintf(`/\d MB/.test(T.row(%s).querySelector('.c-mem').innerText)`, quote(name)))
			tb.deed(name, "select")
		}
		tb.click(".bulk a", "Compare")
		tb.until("they are compared over an hour", fmt.Sprintf(`T.rows().join() === %s && T.find('main select:has([value="3600"])').value === '3600'`, quote(strings.Join(five, ","))))
	})
	task("create a token", "alice", 2, func(tb *tab) {
		tb.click("#nav a", "Tokens")
		tb.fill("main [name=name]", "ci")
		tb.click("main form button", "Create")
		tb.until("it is shown", `document.querySelector('main .secret').value`)
	})
	task("did the backup run", "carol", 3, func(tb *tab) {
		tb.click("#nav a", "Processes")
		tb.click("main th a", "backup")
		tb.untilEqual("the runs are listed", `[...document.querySelectorAll('.runs tbody tr')].map((r) => r.cells[1].innerText.trim() + ': ' + r.cells[5].innerText).join('; ')`,
			"succeeded: run 3 is over; failed exit status 1: run 2 is over; succeeded: run 1 is over")
		tb.until("a job has no availability", `!document.querySelector('.uptime')`)
		tb.look("runs")
	})

	t.Run("roles", func(t *testing.T) { testRoles(t, b, w) })
	t.Run("folded", func(t *testing.T) { testFolded(t, b, w) })
	t.Run("measures", func(t *testing.T) { testMeasures(t, b, w) })
	t.Run("late responses", func(t *testing.T) { testLateResponses(t, b, w) })
	t.Run("loading", func(t *testing.T) { testLoading(t, b, w) })

	task("drain a node", "alice", 3, func(tb *tab) {
		tb.click("#nav a", "node_b")
		tb.click("main .head button", "Drain")
		tb.until("the question tells what stays", `T.find('dialog[open] li', 'loose stays on node_b: the rules do not manage it')`)
		moves := get[[][]string](tb, `[...T.text('dialog[open] ul').matchAll(/(\S+) ends on node_b and starts on (\S+)/g)].map((m) => m.slice(1))`)
		tb.look("drain")
		tb.fill("dialog[open] input", "node_b")
		tb.agree()
		tb.toast("done", "node_b is drained")
		if len(moves) < 2 {
			tb.t.Errorf("the forecast has %q", moves)
		}
		for _, m := range moves {
			w.until(m[0]+" runs on "+m[1]+" as forecast", func() string {
				s, err := h.snapshot()
				w.must(err)
				if p := s.process(m[0]); p.State != "RUNNING" || s.nick(p.Where) != m[1] {
					return fmt.Sprintf("it is %s on %s", p.State, s.nick(p.Where))
				}
				return ""
			})
		}
	})
	named := func(tb *tab, text string) {
		for _, address := range []string{"ui/?view=cards", "ui/?view=nodes", "ui/nodes/node_b", "ui/?view=map"} {
			tb.visit(w.nodes[2].site + address)
			tb.until(address+" names the user", fmt.Sprintf(`T.find('main', %[1]s) && T.find('#nav a', %[1]s) && !T.find('#top a', 'lost')`, quote(text)))
		}
	}
	task("let it in again", "alice", 3, func(tb *tab) {
		named(tb, "drained by alice")
		tb.look("drained")
		tb.click("#nav a", "node_b")
		tb.until("its state says it", `T.find('main .head .st', 'DRAINED')`)
		tb.look("node")
		tb.click("main .head button", "Undrain")
		tb.agree()
		tb.toast("done", "node_b can run processes again")
		tb.until("it serves", `T.find('main .head button', 'Drain') && !T.find('#nav', 'drained')`)
	})
	task("shut it down", "alice", 3, func(tb *tab) {
		tb.click("#nav a", "node_b")
		tb.click("main .head button", "Shut down")
		tb.fill("dialog[open] input", "node_b")
		tb.agree()
		tb.toast("done", "Shut down")
		named(tb, "shut down by alice")
	})
}

// Users get no button that their role or their programs do not allow.
func testRoles(t *testing.T, b *browser, w *world) {
	tb := b.tab(t)
	for _, c := range []struct{ user, address, want string }{
		{"alice", "nodes/node_a", "Update,Start all,Stop all,Drain,Restart,Shut down"}, {"bob", "nodes/node_a", "Start all,Stop all"}, {"carol", "nodes/node_a", ""},
		{"bob", "help", "Restart the start sequence"}, {"dave", "help", ""}, {"dave", "apps/shop", "On each node"},
	} {
		tb.as(c.user)
		tb.visit(w.nodes[0].site + "ui/" + c.address)
		tb.untilEqual(c.user+" has the right buttons on "+c.address, `[...document.querySelectorAll('main .acts button')].map((e) => e.innerText.trim()).join()`, c.want)
	}
}

func testFolded(t *testing.T, b *browser, w *world) {
	tb := b.tab(t)
	tb.as("carol")
	for _, address := range []string{"ui/events", "ui/history"} {
		tb.visit(w.nodes[0].site + address)
		tb.until("the restarts are one row", `/crawler restarted \d+ times on node_b, [\d: -]+ to /.test(T.find('.fold', 'crawler').innerText) && T.text('h1') === 'History'`)
	}
	tb.until("it leaves room for the rest", `[...document.querySelectorAll('.moment')].filter((e) => e.innerText.includes('crawler is')).length < 6 && T.find('.moment', 'bob')`)
	// If the earlier tasks were slow, the crawler's restarts have pushed the runs of the job off the first page.
	tb.until("all entries are loaded",
		`(T.find('main button', 'Load older entries')?.click(), T.find('main p', 'There are no older entries'))`)
	tb.until("a failed run has the symbol of a failure", `T.find('.moment', 'backup is EXITED: exit status 1').querySelector('.st.bad')`)
	tb.look("history")
	tb.click(".fold summary", "crawler")
	tb.until("it opens", `T.find('.fold .moment', 'crawler is EXITED')`)
	tb.visit(w.nodes[0].site + "ui/history?level=bad&q=backup")
	tb.until("the filter holds", `document.querySelectorAll('.moment').length === 1`)
	if n := get[int](tb, `fetch(T.find('a[download]', 'JSON').href).then((r) => r.json()).then((r) => r.moments.length)`); n != 1 {
		t.Errorf("the export has %d entries", n)
	}
}

func testMeasures(t *testing.T, b *browser, w *world) {
	tb := b.tab(t)
	tb.as("alice")
	site := w.nodes[0].site
	for _, address := range []string{"ui/?view=nodes", "ui/apps/batch", "ui/nodes/node_b", "ui/processes"} {
		tb.visit(site + address)
		if broken := get[[]string](tb, `[...document.querySelectorAll('main table a')].filter((a) => a.getClientRects().length > 1).map((a) => a.innerText)`); len(broken) > 0 {
			t.Errorf("%s breaks %q", address, broken)
		}
	}
	tb.look("processes")
	tb.visit(site + "ui/help")
	get[bool](tb, `(() => { const real = fetch; window.fetch = (url, more) => (String(url).includes('/stream/') ? new Promise(() => {}) : real(url, more)); return true; })()`)
	tb.click("#nav a", "Processes")
	tb.until("values are there before the stream brings a sample", `/\d MB/.test(T.row('hangs').querySelector('.c-mem').innerText)`)
	if got := get[string](tb, `import('./ui/static/chart.js').then((m) => [1, 12.5, 100, 54.9].map((v) => m.ticks(v).join(' ')).join('; '))`); got != "0 0.2 0.4 0.6 0.8 1; 0 5 10 15; 0 20 40 60 80 100; 0 20 40 60" {
		t.Errorf("the axes have %s", got)
	}
	tb.visit(site + "ui/processes/shop/web?tab=stats")
	tb.until("memory has one unit", `T.find('h2 + .charts figcaption', 'Memory MB')`)
	tb.look("statistics")
	tb.scheme("dark")
	tb.visit(site + "ui/nodes/node_a/host")
	tb.until("rates are in MB too", `T.find('.chart', 'Memory') && !T.find('.chart', 'Kibit')`)
	tb.visit(site + "ui/processes/crawler/crawler")
	tb.until("it has crashed", `T.find('.tabs a', 'Crashes (') && T.find('.l') && T.find('.note.slim:is(.warn, .bad)')`)
	tb.look("process")
	for _, size := range [][3]int64{{1280, 720, 720 / 3}, {390, 844, 844 * 2 / 5}} { // the rest is for the log
		tb.do(chromedp.EmulateViewport(size[0], size[1]))
		tb.until(fmt.Sprint("the tabs leave room at a width of ", size[0]),
			fmt.Sprintf(`innerWidth === %d && T.find('.tabs + .log') &&
				T.find('.tabs').getBoundingClientRect().bottom + scrollY <= %d`, size[0], size[2]))
	}
	tb.click(".tabs a", "Crashes")
	tb.until("other tabs have the whole problem", `T.find('.wrong li', 'crawler')`)
	tb.visit(site + "ui/processes")
	if height := get[float64](tb, `T.row('shop:web').offsetHeight`); height > 65 {
		t.Errorf("a row on a phone is %v pixels high", height)
	}
}

// testLateResponses checks that a late response is shown, unless it is about another process or a newer one has arrived.
func testLateResponses(t *testing.T, b *browser, w *world) {
	tb := b.tab(t)
	tb.as("alice")
	tb.visit(w.nodes[0].site + "ui/help")
	got := get[string](tb, `(async () => {
		const { html, render } = await import('./ui/static/vendor/standalone.module.js');
		const { useFetch } = await import('./ui/static/ui.js');
		const box = document.createElement('div'), respond = {}, shown = [];
		const View = ({ id }) => useFetch(() => new Promise((resolve) => { respond[id] = resolve; }), [id[0]], id[1]).value ?? 'none';
		const draw = (id) => render(html(['<', ' id=', ' />'], View, id), box);
		['a1', 'b1', 'b2', 'b3'].forEach(draw);
		for (const id of ['a1', 'b1', 'b3', 'b2']) {
			respond[id](id);
			await new Promise((resolve) => setTimeout(resolve));
			draw('b3');
			shown.push(box.textContent);
		}
		return shown.join(' ');
	})()`)
	if want := "none b1 b3 b3"; got != want {
		t.Errorf("the page has shown %q, want %q", got, want)
	}
}

// A page whose scripts do not arrive shows no list of processes. It offers a second try.
func testLoading(t *testing.T, b *browser, w *world) {
	target, err := url.Parse(w.nodes[0].site)
	w.must(err)
	var mended atomic.Bool
	proxy := &httputil.ReverseProxy{Rewrite: func(r *httputil.ProxyRequest) { r.SetURL(target) }, Transport: login{}}
	site := httptest.NewServer(http.HandlerFunc(func(rw http.ResponseWriter, r *http.Request) {
		if strings.HasSuffix(r.URL.Path, "/ui.js") && !mended.Load() {
			http.Error(rw, "", http.StatusBadGateway)
			return
		}
		proxy.ServeHTTP(rw, r)
	}))
	defer site.Close()
	defer site.CloseClientConnections() // streams would keep it open
	tb := b.tab(t)
	tb.do(chromedp.Navigate(site.URL + "/ui/history?q=bob"))
	if get[bool](tb, `!!T.find('main table')`) {
		t.Error("the list of processes is shown")
	}
	mended.Store(true)
	tb.until("the page says it", `T.find('main', 'has not loaded')`)
	tb.click("main a", "Try again")
	tb.until("the same page loads", `T.live() && location.search === '?q=bob' && T.find('.moment')`)
	tb.do(chromedp.Navigate("about:blank"))
}
