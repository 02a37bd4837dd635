package webui

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/chromedp/chromedp"
)

const guardedApp = `[app:store]
[program:web]
command=sh -c 'test -z "$PASSWORD" && exec cat; echo login refused; exit 1'
replicas=3
max_per_node=1
startretries=0
`

// TestRemedyFitsLastChange checks that the pages offer no rollback for a problem that a scale or a secret has caused.
func TestRemedyFitsLastChange(t *testing.T) {
	b, w := newBrowser(t), newAppWorld(t)
	h, dir := w.nodes[0], t.TempDir()
	h.answers()
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	for _, config := range []string{guardedApp, guardedApp + "priority=5\n"} {
		w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte(config), 0o644))
		h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)
	}

	_ = h.adminCommand(t, "scale", "store:web=4").Run() // No node has room for the fourth replica.
	tb.until("the scale is blamed", `T.find('.wrong li', 'was scaled to 4') && !T.find('.wrong [data-do=rollback]')`)
	tb.pictures("scale")
	tb.click(".wrong [data-do=scale-back]", "")
	tb.agree()
	tb.until("the scale is undone", `T.find('.fine') && T.running('store:web') === 3 && !T.find('.tally')`)

	h.admin(t, "mistyped", "secret", "set", "store", "PASSWORD")
	_ = h.adminCommand(t, "restart", "store:web_0").Run() // The new run fails.
	for name, page := range map[string]string{"overview": "", "app": "apps/store", "process": "processes/store/web_0"} {
		tb.visit(h.site + "ui/" + page)
		tb.until("the "+name+" blames the secret", `T.find('.wrong .command', 'secret set store PASSWORD') &&
			T.find('.wrong .evidence', 'login refused') && !T.find('.wrong [data-do=rollback]')`)
		tb.until("the heading is not green", `T.find('.head') && !T.find('.head .st.good')`)
		tb.until("the evidence extends below the buttons", `T.find('.wrong .evidence')?.getBoundingClientRect().right >=
			T.find('.wrong .tools')?.getBoundingClientRect().right - 1`)
		tb.pictures("secret-" + name)
	}

	tb.visit(h.site + "ui/")
	w.nodes[2].KillAll()
	tb.until("a lost node is reported once", `T.find('.loss li', 'node_c') && !T.find('.note.unknown')`)
	tb.pictures("unknown")

	tb.do(chromedp.EmulateViewport(1300, 900))
	tb.until("the top bar has room for five counts in one line", `(() => {
		const counts = T.find('.counts'), real = [...counts.childNodes];
		counts.innerHTML = '<a class="count">2 unhealthy</a>'.repeat(5);
		const height = T.find('#top').offsetHeight;
		counts.replaceChildren(...real);
		return height < 60;
	})()`)
}
