package webui

import (
	"os"
	"path/filepath"
	"testing"
)

// gatedPrepare writes a line and then ends. Before each step, it waits for a file in the folder of its node.
const gatedPrepare = `until test -e $1/write; do sleep 0.1; done
echo compiling assets
until test -e $1/finish; do sleep 0.1; done
`

// testRelease operates the release "site" of appNodes, which has no group of its name.
func testRelease(t *testing.T, w *world, tb *tab) {
	h, dir := w.nodes[0], t.TempDir()
	deployArgs := func(prepare string) []string {
		w.must(os.WriteFile(filepath.Join(dir, "prepare.sh"), []byte(prepare), 0o644))
		return []string{"deploy", "--soak", "0", "--parallel", "3", "site", dir}
	}
	openGate := func(name string) {
		for _, node := range w.nodes {
			node.Write(name, "")
		}
	}
	get[bool](tb, `import('./ui/static/router.js').then((m) => !m.navigate('ui/apps/site'))`)
	tb.until("the name is unknown before the first deploy", `T.find('.empty', 'There is no application')`)
	h.admin(t, "", deployArgs("echo one")...)
	h.admin(t, "", deployArgs("echo two")...)
	tb.until("the page shows the release", `T.text('.appsummary .version') === 'version 2'`)
	tb.until("the name of a program selects its processes", `T.rows().length === 4 && T.find('main th', 'worker_3')`)

	tb.click("[data-do=use]", "Use 1")
	tb.until("the dialog names both versions", `T.find('dialog[open]', 'Version 2 is replaced by version 1')`)
	tb.agree()
	tb.toast("done", "release 1 of site is in use")
	tb.until("the first version has no predecessor", `T.text('.appsummary .version') === 'version 1' &&
		T.find('[data-do=rollback][aria-disabled]')`)

	deploy := h.adminCommand(t, deployArgs(gatedPrepare)...)
	w.must(deploy.Start())
	tb.until("the nodes wait", `T.find('.rollout', 'Version 3') && T.find('.turns', 'waiting')`)
	openGate("write")
	tb.until("output arrives during the deploy", `T.find('.tail', 'node_c | compiling assets')`)
	tb.click("[data-do=rollback]", "")
	tb.until("the dialog names the version in use", `T.find('dialog[open]', 'return to version 1')`)
	tb.agree()
	tb.until("no node changes", `T.find('.turns', 'unchanged') && T.find('.rollout .note', 'by ada')`)
	openGate("finish")
	tb.toast("done", "release 3 of site is withdrawn")
	if deploy.Wait() == nil {
		t.Error("the cancelled deploy ended with status 0")
	}
	tb.pictures("release")
}
