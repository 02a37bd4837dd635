package webui

import (
	"os"
	"path/filepath"
	"testing"
)

func TestFailedDeployIsShownOnce(t *testing.T) {
	b, w := newBrowser(t), newAppWorld(t)
	h, dir := w.nodes[0], t.TempDir()
	h.answers()
	tb := b.tab(t)
	tb.as("ada")
	tb.visit(h.site + "ui/")
	tb.until("the cluster operates", `T.text('.pill') === 'OPERATION'`)
	w.must(os.WriteFile(filepath.Join(dir, "supvisors.conf"), []byte("[app:store]\n[program:web]\ncommand=sh web.sh\nready_check=log:ready\n"), 0o644))
	w.must(os.WriteFile(filepath.Join(dir, "web.sh"), []byte("seq -f '    frame %g.' 9; echo ImportError: redis; exit 1"), 0o644))
	if out, err := h.adminCommand(t, "deploy", dir).CombinedOutput(); err == nil {
		t.Fatalf("the broken version was deployed:\n%s", out)
	}
	tb.until("the last day has one line for the failure", `T.find('.oneline', 'ImportError')?.offsetHeight < 30`)

	tb.visit(h.site + "ui/apps/store")
	tb.until("the problem has the whole output with its indentation, and no advice in it",
		`/^    frame 1.*redis$/s.test(T.find('.warnings .evidence')?.textContent)`)
	tb.until("each part appears once", `T.find('.versions li', 'failed') && T.find('.rollout', 'rolled back') &&
		['exit status 1', 'ImportError', 'to see more'].every((text) => T.find('main').textContent.split(text).length === 2)`)
	tb.pictures("failed-deploy")
}
