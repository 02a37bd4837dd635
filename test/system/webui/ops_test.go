package webui

import (
	"testing"

	"github.com/chromedp/chromedp"
)

// TestQuestions has the pages answer what an operator asks: why something is as it is, and who did what.
func TestQuestions(t *testing.T) {
	b := newBrowser(t)
	w := newWorld(t, 0, `[program:mail]
command=/bin/sh -c "echo '<b>no</b> disk' >&2; exit 3"
autostart=false
startretries=0
[group:shop]
programs=web,db
[program:web]
command=/bin/cat
startsecs=0
[program:db]
command=/bin/cat
autostart=false
`)
	h := w.nodes[0]
	h.comes("shop:web", "RUNNING")
	if _, err := h.call("supervisor.startProcess", "mail"); err == nil {
		t.Fatal("mail was started")
	}
	h.comes("mail", "FATAL")

	tb := b.open(t, h.site+"ui/processes")
	tb.until("what is well has no question", `!T.row('shop:web').querySelector('[data-do=why]')`)
	tb.clickOn(`T.row('mail').querySelector('[data-do=why]')`)
	tb.until("the sentence is there", `T.text('dialog[open] .sentence').startsWith('mail is FATAL since')`)
	tb.until("with the status and the last words", `T.text('dialog[open] .sentence').includes('status 3') && T.text('dialog[open] .sentence').includes('<b>no</b> disk')`)
	tb.until("and its causes", `T.find('dialog[open] .moment', 'mail is FATAL')`)
	tb.accessible("why")
	tb.pictures("why")
	tb.click("dialog[open] a", "Full history")
	tb.until("the dialog has gone, its history is there", `!document.querySelector('dialog[open]') && location.pathname.endsWith('/ui/history') && T.find('.moment', 'mail is FATAL')`)
	tb.until("and nothing else", `![...document.querySelectorAll('.moment')].some((e) => e.innerText.includes('shop:web'))`)

	// the history goes on by itself, newest first
	tb.visit(h.site + "ui/history?app=shop")
	tb.until("that of an application", `T.find('.moment', 'shop:web is RUNNING') && !T.find('.moment', 'mail is')`)
	h.must("supervisor.stopProcess", "shop:web")
	tb.until("the newest comes first", `document.querySelector('.moment').innerText.includes('stopProcess')`)
	tb.choose(".choice:has(option[value=command]) select", "command")
	tb.until("one kind", `T.find('.moment', 'stopProcess') && !T.find('.moment', 'is RUNNING')`)
	tb.until("the caller is named whatever the text says", `T.find('.moment .caller', 'by 127.0.0.1')`)
	tb.accessible("history")
	tb.pictures("history")

	tb.visit(h.site + "ui/processes/mail/mail")
	tb.click(".tabs a", "Crashes (1)")
	tb.click("summary", "mail crashed")
	tb.until("a crash has its last lines as they are", `document.querySelector('.crash .tail').textContent === '<b>no</b> disk'`)
	tb.accessible("crash")

	tb.visit(h.site + "ui/apps/shop")
	tb.click("main .acts a", "History")
	tb.until("from the application", `location.search === '?app=shop' && T.find('.moment', 'shop:web')`)
	tb.visit(h.site + "ui/apps/shop")
	tb.clickOn(`document.querySelector('main header [data-do=why]')`)
	tb.until("an application is told by its processes", `T.text('dialog[open]').includes('shop:db is STOPPED: no user has started it')`)
	tb.leave()
	tb.visit(h.site + "ui/processes/shop/web?tab=events")
	tb.until("from the process", `T.find('.moment', 'shop:web is STOPPED')`)
	node := get[string](tb, `document.querySelector('#nav a[href*="ui/nodes/"]').getAttribute('href')`)
	tb.visit(h.site + node + "/history")
	tb.until("from the node", `T.find('.moment', 'supervisord') && T.find('.moment', 'mail is FATAL')`)
	tb.do(chromedp.EmulateViewport(390, 844, chromedp.EmulateMobile, chromedp.EmulateTouch))
	tb.until("it fits on a phone", `document.documentElement.scrollWidth <= 390`)
	tb.calm()
}

// accessible looks for serious findings in both themes.
func (tb *tab) accessible(what string) {
	tb.t.Helper()
	for _, scheme := range []string{"dark", "light"} {
		tb.scheme(scheme)
		for _, finding := range tb.findings() {
			tb.t.Errorf("%s, %s: %s", what, scheme, finding)
		}
	}
}
