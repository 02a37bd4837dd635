package webui

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	cdpbrowser "github.com/chromedp/cdproto/browser"
)

// stickyApp stores its secret in its data, so that a download shows which value has arrived.
const stickyApp = `[app:store]
shared=files/
sticky=true
prepare_once=true
[program:web]
command=sh web.sh
replicas=1
startsecs=0
[program:report]
command=true
schedule=@every 100d
`

// TestAppWithData follows a sticky app from its first secret to the loss of its node.
func TestAppWithData(t *testing.T) {
	b, w := newBrowser(t), newAppWorld(t)
	h, dir := w.nodes[0], t.TempDir()
	w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(stickyApp), 0o644))
	deploy := func(version string) {
		script := `echo "` + version + ` [$KEY]" > files/seen; exec cat`
		w.must(os.WriteFile(filepath.Join(dir, "web.sh"), []byte(script), 0o644))
		h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)
	}
	h.answers()
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/apps/store")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	shows := func(word string) {
		t.Helper()
		tb.untilEqual("the heading and the menu have one word", `[...document.querySelectorAll(
			'main .head .st, #nav [href$="apps/store"] .st')].map((e) => e.innerText).join()`, word+","+word)
	}
	deploy("first")
	shows("ok")

	tb.click("[data-do=set-secret]", "")
	tb.fill("dialog[open] input", "KEY")
	get[string](tb, `T.find('dialog[open] textarea').value = 'tiger\nlöwe\n'`)
	tb.accessible("secret")
	tb.agree()
	tb.toast("done", "KEY is set")
	tb.until("only its name is listed", `T.find('[aria-label=Secrets] li', 'by ada') && !T.find('body', 'tiger')`)
	deploy("second")
	tb.until("the snapshot is listed", `T.find('.rollout', 'Version 2') && T.find('.rollout .facts', 'done') &&
		T.find('[aria-label=Data] li', 'before prepare_once of version 2')`)
	contains(t, "the snapshot", downloadArchive(w, tb, "[data-do=download-state]"), "first []")
	tb.until("there is no export yet", `T.find('[aria-label=Data] li', 'never exported')`)
	contains(t, "the live data", downloadArchive(w, tb, "[data-do=download]"), "second [tiger\nlöwe]")
	tb.until("the download counts", `T.find('[aria-label=Data] li', 'last exported')`)
	tb.usable("data")

	nick := tb.text("[aria-label=Data] li a")
	i := slices.IndexFunc(w.nodes, func(n *host) bool { return n.name == nick })
	holder := w.nodes[i]
	h = w.nodes[(i+1)%len(w.nodes)]
	tb.as("rita")
	tb.visit(h.site + "ui/apps/store")
	tb.until("a reader gets only the summary", `T.find('[aria-label=Data]', 'data on node_') &&
		!T.find('[data-do^=download], [data-do=set-secret]')`)
	h.admin(t, "", "stop", "store:*")
	shows("stopped")
	h.admin(t, "", "start", "store:*")
	shows("ok")

	tb.as("ada")
	tb.visit(h.site + "ui/nodes/" + nick)
	tb.until("an idle job is not down", `T.find('tr.group', 'store 1 of 1 up, 1 job scheduled') &&
		T.row('report_0').innerText.includes('SCHEDULED')`)
	tb.click("#nav a", "store")
	holder.Kill()
	shows("down")
	tb.until("lost data has no download", `T.find('[aria-label=Data] li', 'lost').querySelector('[aria-disabled]')`)
	tb.until("no user is blamed", `!T.find('.moment', 'its node was lost').querySelector('.caller')`)
	tb.click("#nav a", "Overview")
	tb.until("the overview agrees", `T.find('.subject .bad', 'down') && T.find('.tally .bad', '0 of 1') &&
		T.find('.pill .bad', '1 app down') && T.find('.hatch li', 'store:web_0 runs nowhere') &&
		T.find('.map tbody th', 'store').innerText.trim().split(/\s+/).join().startsWith('store,down,version,2,')`)
	out, err := h.adminCommand(t, "apps").Output()
	if err == nil || !strings.HasPrefix(string(out), "store: degraded") {
		t.Errorf("apps in a pipe: got %q and %v, want degraded and a failure", out, err)
	}
	tb.calm()
}

// downloadArchive clicks on a button, and returns the content of all files in the archive that the browser saves.
func downloadArchive(w *world, tb *tab, button string) (content string) {
	dir := tb.t.TempDir()
	call(tb, cdpbrowser.SetDownloadBehavior, cdpbrowser.SetDownloadBehaviorParams{Behavior: "allow", DownloadPath: dir})
	tb.click(button, "")
	w.until("the browser saves an archive", func() string {
		out, err := exec.Command("sh", "-c", `gzip -t "$0"/*.tar.gz && tar -xzOf "$0"/*.tar.gz`, dir).CombinedOutput()
		content = string(out)
		if err != nil {
			return err.Error() + ": " + content
		}
		return ""
	})
	return content
}

func TestHealthWithoutCluster(t *testing.T) {
	b, w := newBrowser(t), newWorld(t, 0, "[program:queue]\ncommand=cat\nreplicas=2\nstartsecs=0\nautorestart=false\n")
	const word = `T.text('main .head .st')`
	h := w.nodes[0]
	h.answers()
	tb := b.open(t, h.site+"ui/apps/queue")
	tb.untilEqual("both replicas run", word, "ok")
	h.must("supervisor.signalProcess", "queue:queue_0", "KILL")
	tb.untilEqual("one has crashed", word, "degraded")
	h.must("supervisor.signalProcess", "queue:queue_1", "KILL")
	tb.untilEqual("both have crashed", word, "down")
	tb.calm()
}

func TestNodesAreSorted(t *testing.T) {
	b, w := newBrowser(t), configureWorld(t, 3, "")
	h := w.nodes[0]
	conf, err := os.ReadFile(h.Path("conf"))
	w.must(err)
	h.Write("conf", strings.NewReplacer("<node_b>", "<host10>", "<node_c>", "<host9>").Replace(string(conf)))
	h.boot()
	h.answers()
	b.open(t, h.site+"ui/").untilEqual("the menu sorts names and numbers",
		`[...document.querySelectorAll('#nav [href*="nodes/"] .cut')].map((e) => e.innerText).join()`, "host9,host10,node_a")
}
