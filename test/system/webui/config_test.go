package webui

import (
	"os"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

const (
	editingOn = "[supervisord]\nedit_programs=true\n[include]\nfiles=*.ini\n[user:ada]\npassword=pw\nrole=admin\n[user:otto]\npassword=pw\nrole=operate\n"
	mailFile  = "; f\xfcr alle\r\n[program:mail]\r\ncommand=/bin/cat ; gr\xfcn\r\nenvironment=KEY=\"s3cret\"\r\n"
)

// counting has the page count the clicks, and returns the function that asserts their number.
func (tb *tab) counting() func(want int) {
	get[bool](tb, `(window.clicks = 0, window.onclick = () => { window.clicks++; }, true)`)
	return func(want int) {
		tb.t.Helper()
		if got := get[int](tb, "window.clicks"); got != want {
			tb.t.Errorf("the task took %d clicks, not %d", got, want)
		}
	}
}

// usable checks a view with axe, and on a phone.
func (tb *tab) usable(what string) {
	tb.t.Helper()
	tb.accessible(what)
	tb.do(chromedp.EmulateViewport(390, 844))
	tb.until(what+" fits on a phone", `document.documentElement.scrollWidth <= 390`)
	tb.do(chromedp.EmulateViewport(1440, 900))
}

// TestEditing changes the files of node_b through the pages of node_a.
func TestEditing(t *testing.T) {
	b, w := newBrowser(t), newWorld(t, 2, editingOn)
	site, mail := w.nodes[0].site+"ui/", w.nodes[1].Path("mail.ini")
	holds := func(t *testing.T, file, want string) {
		t.Helper()
		if got, _ := os.ReadFile(file); string(got) != want {
			t.Errorf("%s has %q, not %q", file, got, want)
		}
	}
	open := func(t *testing.T, user, page string) *tab {
		tb := b.tab(t)
		tb.as(user)
		tb.visit(site + page)
		return tb
	}
	w.nodes[0].answers()
	open(t, "ada", "processes").until("the cluster works", `T.state('shop:web').includes('RUNNING')`)
	button := "main button"

	t.Run("add a program", func(t *testing.T) {
		tb := open(t, "ada", "nodes/node_b")
		took := tb.counting()
		tb.click(".tabs a", "Configuration")
		tb.until("it lists the programs", `T.find('main td a', 'loose')`)
		tb.usable("files")
		tb.click(button, "Add a program")
		tb.fill("main textarea", "[program:mail]\rcommand=/bin/cat")
		get[bool](tb, `!history.back()`)
		tb.until("another tab is open", `!T.find('.editor')`)
		get[bool](tb, `!history.forward()`)
		tb.until("the editor has kept its text", `T.find('.editor textarea')?.value.endsWith('/bin/cat')`)
		tb.click(button, "Check")
		tb.until("it plans", `T.find('.editor li', 'mail is added and starts') && T.find('.editor code', `+quote(mail)+`)`)
		holds(t, mail, "")
		tb.click(button, "Apply")
		tb.until("it is done", `T.find('main .note', 'ada added mail') && T.find('.source', 'command=/bin/cat')`)
		took(4)
		holds(t, mail, "[program:mail]\ncommand=/bin/cat\n")
		tb.calm()
	})
	w.must(os.WriteFile(mail, []byte(mailFile), 0o600))

	t.Run("edit a program and undo it", func(t *testing.T) {
		tb := open(t, "ada", "processes/mail/mail")
		took := tb.counting()
		tb.click(".tabs a", "Configuration")
		tb.until("it is as written", `T.find('main code', 'mail.ini:2') && T.find('.source > span', 'gr\ufffdn').innerText.startsWith('3') && T.find('.source', 's3cret') && !document.querySelector('main details:has(table)').open`)
		tb.usable("section")
		tb.click(button, "Edit")
		tb.until("the text has the focus", `document.activeElement.matches('textarea')`)
		tb.keys("startsecs=0")
		tb.usable("editor")
		tb.click(button, "Check")
		tb.until("it plans", `T.find('.editor li', 'mail restarts')?.innerText.includes('startsecs') && T.text('.plus') === '5 + startsecs=0'`)
		tb.usable("plan")
		tb.click(button, "Apply")
		tb.until("it is done", `T.find('main .note', 'ada changed mail') && T.find('.source', 'startsecs=0')`)
		took(4)
		holds(t, mail, mailFile+"startsecs=0\r\n")
		tb.click(button, "Undo")
		tb.until("it plans the way back", `T.find('.minus', 'startsecs=0') && T.find('.editor li', 'mail restarts')`)
		tb.click(button, "Apply")
		tb.until("it is undone", `T.find(`+quote(button)+`, 'Edit') && !T.find('.source', 'startsecs')`)
		holds(t, mail, mailFile)
		tb.calm()
	})

	everywhere := func(method string) {
		for _, n := range w.nodes {
			(&host{w: w, site: strings.Replace(n.site, "//", "//ada:pw@", 1)}).must(method, "loose")
		}
	}
	t.Run("an update leaves the editor open", func(t *testing.T) {
		tb := open(t, "ada", "processes/loose/loose?tab=config")
		tb.click(button, "Edit")
		tb.until("the editor is open", `T.find('main textarea')`)
		get[bool](tb, `(window.stayed = T.when(() => !T.find('nav a', 'loose') && [!!T.find('main textarea')], 100000), true)`)
		everywhere("supervisor.removeProcessGroup")
		if !get[bool](tb, `window.stayed.then((v) => v[0])`) {
			t.Error("the editor closes as soon as the group is removed")
		}
		tb.until("the page follows", `T.find('main .empty', 'There is no process of this name')`)
		everywhere("supervisor.addProcessGroup")
	})

	t.Run("so does a slow Apply", func(t *testing.T) {
		tb := open(t, "ada", "processes/loose/loose?tab=config&node=node_a")
		tb.click(button, "Edit")
		tb.until("the text has the focus", `document.activeElement.matches('textarea')`)
		tb.keys("priority=5")
		tb.click(button, "Check")
		get[bool](tb, `(() => {
			const fetchNow = fetch;
			window.fetch = (url, options) => (String(url).endsWith('config/write')
				? new Promise((_, reject) => { T.failApply = reject; }) : fetchNow(url, options));
			return true;
		})()`)
		tb.click(button, "Apply")
		tb.until("the request is pending", `T.failApply`)
		everywhere("supervisor.removeProcessGroup")
		tb.until("the process is gone", `!T.find('nav a', 'loose')`)
		if get[bool](tb, `T.when(() => !T.find('.editor'), 2000).then(Boolean)`) {
			t.Error("the editor closes before Apply has ended")
		}
		get[bool](tb, `(T.failApply(new Error('refused')), true)`)
		tb.until("the page follows", `T.find('main .empty', 'There is no process of this name')`)
		everywhere("supervisor.addProcessGroup")
	})

	t.Run("the cluster starts its own again", func(t *testing.T) {
		tb := open(t, "ada", "processes/shop/web?tab=config")
		tb.click(button, "Edit")
		tb.until("the text has the focus", `document.activeElement.matches('textarea')`)
		tb.keys("startsecs=0")
		tb.click(button, "Check")
		tb.until("it plans", `T.find('.editor li', 'shop:web restarts') && !T.find('.editor li', 'shop:db')`)
		tb.click(button, "Apply")
		tb.until("it runs", `T.find('main .note', 'ada changed web') && T.find('main .big', 'RUNNING')`)
	})

	t.Run("refusals", func(t *testing.T) {
		tb := open(t, "otto", "processes/mail/mail?tab=config")
		tb.until("an operator sees no secret", `T.find('.source', 'environment=***') && T.find('main .note', 'admin role') && !T.find('main button', 'Edit')`)
		if status := get[int](tb, `fetch('ui/api/config/write', { method: 'POST', headers: { 'Content-Type': 'application/json' },
			body: JSON.stringify({ node: 'node_b', args: ['x', '', '[program:x]\ncommand=/bin/cat'] }) }).then((r) => r.status)`); status != 403 {
			t.Errorf("an operator's write gets status %d", status)
		}
		tb = open(t, "ada", "processes/mail/mail?tab=config")
		tb.click(button, "Edit")
		tb.fill("main textarea", "[program:mail]\rcommand=/bin/cat\rstartsecs=soon")
		tb.click(button, "Check")
		tb.until("an error has its line", `T.find('.editor .note.bad', 'mail.ini:4') && !T.find('main button', 'Apply')`)
		tb.usable("error")
		tb.fill("main textarea", "[program:mail]\rcommand=/bin/cat -u")
		tb.click(button, "Check")
		tb.until("it plans", `T.find('.editor li')`)
		byHand := strings.Replace(mailFile, "alle", "uns", 1)
		w.must(os.WriteFile(mail, []byte(byHand), 0o600))
		tb.click(button, "Apply")
		tb.until("a changed file is refused, and the text stays", `T.find('.editor .note.bad', 'has changed since') && T.find('main textarea').value.includes('-u')`)
		holds(t, mail, byHand)
		w.must(os.Chmod(mail, 0o400))
		tb.click(button, "Cancel")
		tb.until("a read-only file has no buttons", `T.find('main .note', 'is read-only') && !T.find('main button', 'Edit')`)
		w.must(os.Chmod(mail, 0o600))
	})

	t.Run("remove a program and undo it", func(t *testing.T) {
		w.must(os.WriteFile(mail, []byte(mailFile), 0o600))
		tb := open(t, "ada", "processes/mail/mail?tab=config")
		tb.click(button, "Remove")
		tb.until("it plans", `T.find('.editor li', 'mail stops and is removed')`)
		tb.click(button, "Apply")
		tb.until("the page of the node offers the way back", `T.find('main .note', 'ada removed mail')`)
		holds(t, mail, "; f\xfcr alle\r\n")
		tb.click(button, "Undo")
		tb.click(button, "Apply")
		tb.until("it is back", `T.find('.source', 'gr\ufffdn') && !T.find('.editor')`)
		holds(t, mail, mailFile)
	})
}

func TestEditingIsOff(t *testing.T) {
	b, w := newBrowser(t), newWorld(t, 1, "")
	w.operating(w.nodes...)
	tb := b.open(t, w.nodes[0].site+"ui/processes/shop/db?tab=config")
	tb.until("it says how to turn it on", `T.find('.source', '[program:db]') && T.find('main .note', 'edit_programs=true') && !T.find('main button', 'Edit')`)
	tb.calm()
}
