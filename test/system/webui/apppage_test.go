package webui

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// testAppVersions deploys a version of the app store that fails, and then a good one. Versions 1 to 3 exist already.
func testAppVersions(t *testing.T, w *world, dir string, open func(t *testing.T, login, page string) *tab) {
	h, file := w.nodes[0], filepath.Join(dir, "supvisors.conf")
	broken := strings.Replace(storeApp, "echo 42 packages installed", "false <b>bold</b>\nenvironment=KEY=hunter1", 1)
	w.must(os.WriteFile(file, []byte(broken), 0o644))
	commitAll(t, dir, "Add <b>currency</b> "+strings.Repeat("w", 200))
	if out, err := h.adminCommand(t, "deploy", dir).CombinedOutput(); err == nil {
		t.Fatalf("the broken version was deployed:\n%s", out)
	}
	if *screens != "" {
		commitAll(t, dir, "Add a proxy") // The manual's picture shows an ordinary subject.
	}
	good := strings.Replace(storeApp, "installed", "installed\nenvironment=KEY=hunter2", 1) +
		"[program:proxy]\ncommand=cat\nreplicas=all\nstartsecs=0\n"
	w.must(os.WriteFile(file, []byte(good), 0o644))
	h.admin(t, "", "deploy", "--soak", "0", "--parallel", "3", dir)

	tb := open(t, "ada", "ui/apps/store")
	tb.until("each replica has one row", `[['web_0', 1], ['proxy', 3]].every(([name, count]) =>
		[...document.querySelectorAll('main tr:not(.group)')].filter((r) => r.innerText.includes(name)).length === count)`)
	tb.until("the row has the endpoint", `/127.0.0.1:\d+/.test(T.find('main tr', 'web_0').innerText)`)
	tb.until("charts show programs and deploys", `/proxy.*web.*1 failed deploy/s.test(T.find('.chart', 'Memory').innerText)`)
	tb.until("the failed version stays listed", `/failed.*prepare/s.test(T.find('.versions li', 'v4').innerText)`)
	tb.until("the file is compared with the last good one",
		`T.find('.appfile', 'From v3 to v5: 5 lines added, 0 removed') && T.find('.plus', 'replicas=all')`)
	tb.until("the failed version has its commit, whose markup stays text",
		`/[0-9a-f]{7} Add <b>currency<.b> w+…/.test(T.find('.versions li', 'v4').innerText) && !T.find('.commit b')`)
	tb.until("only the version in use had uncommitted changes",
		`T.find('.appsummary .commit', 'uncommitted changes') && document.querySelectorAll('.versions .commit .badge').length === 1`)
	tb.usable("app")
	tb.pictures("app")
	testUsageSums(t, tb)
	tb.visit(h.site + "ui/processes?q=store:proxy&group=node")
	tb.until("each node lists its copy",
		`document.querySelectorAll('main tr[data-row]').length === 3 && T.text('.head [role=status]').startsWith('3 of')`)

	tb = open(t, "rita", "ui/apps/store?version=5&base=4&changes=1")
	tb.until("a changed secret is marked and masked", `T.find('.minus', 'environment=***') && !T.find('main', 'hunter')`)
	tb.until("markup stays text", `T.find('.minus', '<b>bold</b>') && !T.find('.source b')`)
	tb.until("other lines are folded", `!T.find('.source', 'exclusive=true')`)
	tb.visit(h.site + "ui/processes/store/web_1?tab=config")
	tb.until("a replica has a configuration",
		`T.find('.source', 'command=sh web.sh') && T.find('.note', 'version 5 of the app store') && T.find('summary', 'Effective')`)

	tb = open(t, "max", "ui/help")
	if status := get[int](tb, `fetch('ui/api/app/files?app=store&versions=5').then((r) => r.status)`); status != 404 {
		t.Errorf("the file has the status %d for a user of other programs, want 404", status)
	}
}

// commitAll makes dir a Git repository, and commits all its files.
func commitAll(t *testing.T, dir, subject string) {
	t.Helper()
	for _, args := range [][]string{
		{"init"},
		{"add", "."},
		{"-c", "user.name=Ann", "-c", "user.email=ann@example.test", "commit", "--allow-empty", "-m", subject},
	} {
		cmd := exec.Command("git", args...)
		cmd.Dir = dir
		cmd.Env = []string{"GIT_CONFIG_NOSYSTEM=1"}
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("git %q: %v\n%s", args, err, out)
		}
	}
}

// testUsageSums checks the chart of a former replica that has moved in the second step, and of a program on two nodes.
func testUsageSums(t *testing.T, tb *tab) {
	got := get[string](tb, `import('./ui/static/pages/appcharts.js').then((m) => {
		const series = (values) => ({ cpu: values, memory: values });
		const node = (cores, web) => ({ from: 0, step: 60, known: [60, 60, 60], cores,
			programs: { 'store:web_9': series(web), 'store:proxy': series([-1, 1, 1]) } });
		const { names, memory, cpu } = m.sumByProgram([node(1, [7, 7, -1]), node(4, [-1, 5, 5])], ['proxy']);
		return JSON.stringify([names, memory[1], memory[2], cpu[1]]);
	})`)
	if want := `[["proxy","web"],[null,2,2],[7,7,5],[null,5,5]]`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
