package webui

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"

	"github.com/chromedp/chromedp"
)

// TestConnection checks that a page shows nothing as current without a word from its node, and says why.
func TestConnection(t *testing.T) {
	w := newWorld(t, 2, "[user:ada]\npassword=pw\nrole=admin\n")
	b := newBrowser(t)
	for _, h := range w.nodes {
		h.answers()
	}
	w.nodes[0].admin(t, "", "wait", "shop")
	t.Run("login", func(t *testing.T) { testEndedLogin(t, b, w.nodes[0]) })
	t.Run("silence", func(t *testing.T) { testSilence(t, b, w) })
}

// signIn opens a page with a login that the browser remembers, as after its password prompt.
func (tb *tab) signIn(login, address string) {
	tb.t.Helper()
	tb.do(chromedp.Navigate(strings.Replace(address, "://", "://"+login+"@", 1)))
	tb.until("the page is live", `!new URL(document.baseURI).username && T.live()`)
}

// isGrey is true if the page is marked as stale, and all states have one colour. The menu is always dark.
const isGrey = `document.title.startsWith('(?)') && T.find('#top .pill', 'unknown') && !T.find('.fine') &&
	['#nav', 'main'].every((part) =>
		new Set([...document.querySelectorAll(part + ' :is(.st, .chip)')].map((e) => getComputedStyle(e).color)).size === 1)`

func testEndedLogin(t *testing.T, b *browser, h *host) {
	const hasEnded = `T.find('.banner', 'Your login has ended') && !T.find('body', 'does not respond') && ` + isGrey
	token, err := h.adminCommand(t, "token", "create", "ann", "--role", "read").Output()
	if err != nil {
		t.Fatal(err)
	}
	tb, other := b.tab(t), b.tab(t)
	tb.signIn("token:"+strings.TrimSpace(string(token)), h.site+"ui/")
	h.admin(t, "", "token", "revoke", "ann")
	tb.until("a revoked token is no outage", hasEnded)
	tb.accessible("ended")
	tb.pictures("ended")

	tb.signIn("ada:pw", h.site+"ui/")
	other.visit(h.site + "ui/processes")
	tb.click("#nav a", "Sign out")
	tb.until("the user is signed out", `T.find('h1', 'You are signed out')`)
	other.until("the other tab is signed out too", hasEnded)

	tb.signIn("ada:pw", h.site+"ui/")
	other.click(".banner a", "Sign in again")
	other.until("it returns to its page", `T.live() && !T.find('.banner') && T.state('shop:web') === 'RUNNING'`)
	tb.calm()
	other.calm()
}

// A link is a proxy between the browser and a node. A cut holds up new requests, and silences open responses for good.
type link struct {
	node   http.Handler
	isCut  atomic.Bool
	mended chan struct{}
}

func (l *link) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	if l.isCut.Load() {
		select {
		case <-l.mended:
		case <-r.Context().Done():
		}
	}
	l.node.ServeHTTP(&linkWriter{ResponseWriter: w, link: l}, r)
}

func (l *link) mend() {
	l.isCut.Store(false)
	close(l.mended)
}

type linkWriter struct {
	http.ResponseWriter
	link     *link
	isSilent bool
}

func (w *linkWriter) Unwrap() http.ResponseWriter { return w.ResponseWriter }

func (w *linkWriter) Write(data []byte) (int, error) {
	w.isSilent = w.isSilent || w.link.isCut.Load()
	if w.isSilent {
		return len(data), nil
	}
	return w.ResponseWriter.Write(data)
}

// watchBanner sets T.hadBanner if a banner ever appears.
const watchBanner = `!!T.when(() => T.find('.banner'), 600000).then((banner) => { T.hadBanner = !!banner; })`

// These scripts take a tab through what is no outage. The first hides it, and skips the wait until it closes its
// stream. The second lets an hour pass in each second, as if the computer slept between any two checks.
const (
	hideTab = `(() => {
		const wait = setTimeout;
		Object.defineProperty(document, 'hidden', { value: true, configurable: true });
		window.setTimeout = (f) => wait(f);
		document.dispatchEvent(new Event('visibilitychange'));
		window.setTimeout = wait;
		return true;
	})()`
	sleepOften = `(Date.now = () => performance.timeOrigin + 3600 * performance.now(), true)`
)

// testSilence freezes one node, and meanwhile cuts the link to the other, so that the test waits only once.
func testSilence(t *testing.T, b *browser, w *world) {
	healthy, frozen := w.nodes[0], w.nodes[1]
	target, err := url.Parse(healthy.site)
	w.must(err)
	l := &link{node: httputil.NewSingleHostReverseProxy(target), mended: make(chan struct{})}
	proxy := httptest.NewServer(l)
	t.Cleanup(proxy.Close)
	t.Cleanup(proxy.CloseClientConnections)
	open := func(address string) *tab {
		tb := b.tab(t)
		tb.as("ada")
		tb.visit(address)
		return tb
	}
	overview, app := open(frozen.site+"ui/"), open(proxy.URL+"/ui/apps/shop?copies=1")
	overview.until("all is well", `T.find('.fine') && T.find('#top .pill', 'healthy')`)
	app.until("the application is served", `T.find('.appsummary', 'shop is served')`)
	quiet := map[string]*tab{}
	for name, script := range map[string]string{"idle": "true", "hidden": hideTab, "waking": sleepOften} {
		quiet[name] = open(healthy.site + "ui/help")
		get[bool](quiet[name], watchBanner+" && "+script)
	}

	frozen.Signal(syscall.SIGSTOP)
	defer frozen.Signal(syscall.SIGCONT)
	l.isCut.Store(true)
	overview.until("the frozen node is named", `T.find('.banner', 'node_b does not respond') && `+isGrey)
	overview.untilEqual("the other node is offered", `T.find('.banner a').href`, healthy.site+"ui/")
	overview.accessible("frozen")
	overview.pictures("frozen")
	app.until("the cut is noticed", `T.find('.banner', 'node_a does not respond') && !T.find('main', 'is served') && `+isGrey)
	app.pictures("cut")
	app.do(chromedp.EmulateViewport(390, 400))
	app.until("the banner stays in view", `(scrollTo(0, 1e6), scrollY > 0 && T.find('.banner').getBoundingClientRect().top >= 0)`)
	const uptime = `T.find('tr.sub .n').innerText`
	before := get[string](app, uptime)
	for range 2 {
		app.until("a second passes", fmt.Sprintf(`T.text('.lamp') !== %s`, quote(app.text(".lamp"))))
	}
	if after := get[string](app, uptime); after != before {
		t.Errorf("the uptime went on from %s to %s", before, after)
	}
	for name, tb := range quiet {
		if get[bool](tb, `!!T.hadBanner`) {
			t.Errorf("the %s tab had a banner", name)
		}
	}

	frozen.Signal(syscall.SIGCONT)
	l.mend()
	for _, tb := range []*tab{overview, app} {
		tb.until("the page is current again", `T.live() && !T.find('.banner') && !document.querySelector('.stale')`)
		tb.calm()
	}
}
