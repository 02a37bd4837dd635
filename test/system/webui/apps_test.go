package webui

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/chromedp/chromedp"
)

// appNodes adds users, a program that exceeds its memory limit in its first run, and a release.
const appNodes = `[user:ada]
password=pw
role=admin
[user:rita]
password=pw
role=read
programs=store:*
[user:max]
password=pw
role=operate
programs=loose
[program:cache]
command=sh -c 'date "+%%FT%%T INFO no ERROR" && sleep 1 && mkdir @DIR@/leaked && echo ERROR full && x=$(seq 3000000) && cat || cat'
autostart=false
startsecs=0
memory_restart=15MB
[release:site]
path=@DIR@/site
programs=worker
prepare=sh prepare.sh @DIR@
`

const storeApp = `[app:store]
prepare=echo 42 packages installed
[program:web]
command=sh web.sh
replicas=3
port=auto
service=web
startsecs=0
[program:mailer]
command=cat
exclusive=true
startsecs=0
[program:report]
command=true
schedule=@every 100d
`

// newAppWorld starts three nodes that take apps. They do not run as root, because they would share /srv/store.
func newAppWorld(t *testing.T) *world {
	t.Helper()
	w := configureAppWorld(t, appNodes+ingressOn)
	for _, h := range w.nodes {
		h.boot()
	}
	return w
}

// configureAppWorld is like newAppWorld, but takes the further sections of the nodes, and does not start them.
func configureAppWorld(t *testing.T, sections string) *world {
	t.Helper()
	options := fleetOn
	if os.Geteuid() == 0 {
		options += "user=nobody\n"
	}
	w := configureWorld(t, 3, options+sections)
	for _, h := range w.nodes {
		w.must(os.Mkdir(h.Path("site"), 0o755))
		if os.Geteuid() == 0 {
			w.must(exec.Command("chown", "-R", "nobody", h.Path(".")).Run())
		}
	}
	return w
}

// adminCommand returns a command that runs supervisorctl as the user ada.
func (h *host) adminCommand(t *testing.T, args ...string) *exec.Cmd {
	return exec.CommandContext(t.Context(), filepath.Join(filepath.Dir(*daemon), "supervisorctl"),
		append([]string{"-c", h.Path("conf"), "-s", "http://" + h.id, "-u", "ada", "-p", "pw"}, args...)...)
}

// admin runs adminCommand, which must succeed.
func (h *host) admin(t *testing.T, input string, args ...string) {
	t.Helper()
	cmd := h.adminCommand(t, args...)
	cmd.Stdin = strings.NewReader(input)
	if out, err := cmd.CombinedOutput(); err != nil {
		t.Fatalf("supervisorctl %v: %v\n%s", args, err, out)
	}
}

// TestApps operates an app on three nodes. Its subtests share the cluster.
func TestApps(t *testing.T) {
	b, w := newBrowser(t), newAppWorld(t)
	h, dir := w.nodes[0], filepath.Join(t.TempDir(), "store")
	w.must(os.Mkdir(dir, 0o755))
	h.answers()
	open := func(t *testing.T, login, page string) *tab {
		tb := b.tab(t)
		tb.as(login)
		tb.visit(h.site + page)
		t.Cleanup(tb.calm)
		return tb
	}
	w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(storeApp), 0o644))
	deploy := func(t *testing.T, script string) {
		w.must(os.WriteFile(filepath.Join(dir, "web.sh"), []byte(script), 0o644))
		h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)
	}
	tb := open(t, "ada", "ui/")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	h.admin(t, "s3cret", "secret", "set", "store", "DB_PASSWORD")
	deploy(t, "exec cat")
	tb.until("all runs", `T.running('store:web') === 3 && T.find('.chip.good', 'SCHEDULED') && T.find('.fine')`)
	tb.do(chromedp.Navigate("about:blank"))

	t.Run("bad deploy", func(t *testing.T) {
		trigger := h.Path("crash")
		deploy(t, "until test -e "+trigger+"; do sleep 0.3; done; echo ERROR no column vat_id; sleep 0.5; exit 1")
		w.must(os.WriteFile(trigger, nil, 0o644))
		tb := open(t, "ada", "ui/")
		tb.until("one row names all nodes", `/node_a, node_b, node_c/.test(T.find('.wrong li', 'vat_id').innerText)`)
		tb.until("it names the deploy", `T.find('.wrong li', 'version 2') && T.find('.totals', '2 deploys')`)
		tb.usable("overview")
		tb.pictures("overview")
		tb.click(".wrong [data-do=rollback]", "")
		tb.until("it says what will happen", `T.find('dialog[open]', 'Version 2 is replaced by version 1')`)
		tb.agree()
		tb.toast("done", "is in use")
		tb.until("two clicks have repaired it", `T.find('.fine') && T.find('.subject', 'version 1')`)
		tb.visit(h.site + "ui/history?app=store")
		tb.until("the history calls it a rollback", `T.find('.summarized summary .st', 'rollback')`)
	})
	t.Run("scale and restart", func(t *testing.T) {
		const web = `T.find('[aria-label=Replicas] tr', 'web')`
		tb := open(t, "ada", "ui/apps/store")
		tb.clickOn(web + `.querySelector('[data-do=scale]')`)
		tb.fill("dialog[open] input", "4")
		tb.agree()
		tb.toast("done", "from 3 to 4")
		tb.until("four run", web+`.innerText.includes('4 of 4') && T.find('.replicas a.chip', 'web_3')`)
		tb.clickOn(web + `.querySelector('[data-do=restart-replicas]')`)
		tb.until("it lists the replicas", `T.find('dialog[open] li', 'web_3 restarts on node_')`)
		tb.agree()
		tb.toast("done", "restarted 4 replicas in turn")
	})
	t.Run("rolling restart", func(t *testing.T) {
		tb := open(t, "ada", "ui/apps/store")
		tb.until("the page has plain words, and one restart of the app", `!T.text('#top').includes('OPERATION') &&
			document.querySelectorAll('.head [data-do^=restart]').length === 1`)
		tb.click(".head [data-do=restart]", "")
		tb.agree()
		tb.toast("done", "replicas in turn")
	})
	t.Run("details", func(t *testing.T) {
		tb := open(t, "ada", "ui/apps/store")
		deploy(t, "exec cat -")
		tb.until("the roll-out is shown", `T.find('.rollout', 'Version 3') && T.find('.rollout .facts', 'done') &&
			document.querySelectorAll('.turns > .good').length === 3 && T.find('.tail', 'node_b | 42 packages')`)
		tb.until("so is its version", `/by ada.*node_a, node_b, node_c/s.test(T.find('[aria-label=Versions] li', 'v3').innerText)`)
		tb.until("and the name of the secret", `T.find('main', 'DB_PASSWORD') && !T.find('main', 's3cret')`)
		tb.click("#nav a", "Services")
		tb.until("endpoints and owners are listed", `T.find('[aria-label=Endpoints]', 'store:web_2') &&
			/owner node_., token \d+/.test(T.find('.rows li', 'store:mailer').innerText)`)
		tb.until("so are the voters", `T.find('[aria-label="Lease voters"]', 'node_c')`)
		tb.usable("services")
		tb.pictures("services")
		h.admin(t, "", "token", "create", "ci", "--role", "operate", "--programs", "store:*", "--expires", "30d")
		h.admin(t, "", "token", "create", "prometheus", "--role", "read")
		tb.click("#nav a", "Tokens")
		tb.until("tokens have roles", `T.find('[aria-label=Tokens] tr', 'store:*').innerText.includes('operate')`)
		tb.until("users have roles", `/store:\*.*read/s.test(T.find('[aria-label=Users] li', 'rita').innerText)`)
		tb.pictures("tokens")
		tb.visit(h.site + "ui/nodes/node_a/host")
		tb.until("charts mark deploys", `T.find('.chart .keys', 'deploy')`)
	})
	t.Run("versions", func(t *testing.T) { testAppVersions(t, w, dir, open) })
	t.Run("permissions", func(t *testing.T) {
		tb := open(t, "rita", "ui/apps/store")
		tb.until("a reader sees the app", `T.find('[aria-label=Versions]', 'in use') && T.find('.chip', 'web_0')`)
		tb.until("but no button that acts", `!T.find('main button:not([data-do=why], [aria-pressed])')`)
		tb = open(t, "max", "ui/")
		tb.until("another user sees nothing of it", `T.find('.totals', '0 deploys') && !T.find('body', 'store')`)
		if health := get[string](tb, `fetch('ui/api/snapshot').then((r) => r.json()).then((s) => JSON.stringify(s.health))`); health != "{}" {
			t.Errorf("a user of other programs gets the health %s", health)
		}
		if status := get[int](tb, `fetch('ui/api/users').then((r) => r.status)`); status != 403 {
			t.Errorf("the list of users has the status %d for an operator, want 403", status)
		}
	})
	t.Run("release", func(t *testing.T) { testRelease(t, w, open(t, "ada", "ui/help")) })
	t.Run("domains", func(t *testing.T) { testDomains(t, w, open) })
	t.Run("leak", func(t *testing.T) {
		tb := open(t, "ada", "ui/")
		h.admin(t, "", "start", "cache")
		tb.clickOn(`T.find('.warnings li', 'may leak').querySelector('[data-do=memory]')`)
		tb.until("one click shows it", `T.text('h1') === 'cache' && T.find('.chart', 'memory_restart 15')`)
		tb.click(".tabs a", "Log")
		tb.until("the log has marks", `T.find('.started', 'cache started') && T.text('[data-level=error]') === 'ERROR full'`)
	})
}
