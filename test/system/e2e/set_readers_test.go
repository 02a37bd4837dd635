package e2e

import (
	"fmt"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// targetReader returns a program that appends the target "proxy" to the file NAME.starts when it starts. It exits at
// once if the target has the word "fatal".
func targetReader(name string) string {
	return fmt.Sprintf(`[program:%[1]s]
command=/bin/sh %%(here)s/reader.sh %%(here)s %[1]s
ready_check=/bin/sh -c "test -e %%(here)s/%[1]s.ready"
restart_on_change=%%(here)s/proxy
startretries=0
`, name)
}

// readerScript is the command of targetReader. SIGHUP makes it read the target again.
const readerScript = `cd "$1"
load() { text=$(cat proxy); echo "${text#valid }" >> "$2.starts"; case $text in *fatal*) exit 1;; esac; }
trap 'rm -f "$2.ready"; kill $! 2>/dev/null' EXIT
trap 'exit 0' TERM
trap 'load "$@"' HUP
load "$@"
sleep 600 &
touch "$2.ready"
while kill -0 $!; do wait; done
`

// wantStarts checks which texts a targetReader has read by now.
func wantStarts(h *daemontest.Host, name, want string) {
	h.T.Helper()
	if got := strings.Join(strings.Fields(h.Read(name+".starts")), " "); got != want {
		h.T.Errorf("%s has read %q, want %q", name, got, want)
	}
	if pidInState(h, name, "RUNNING") == 0 {
		h.T.Errorf("%s is not RUNNING", name)
	}
}

func startReaderHost(t *testing.T) *daemontest.Daemon {
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	h.Write("reader.sh", readerScript)
	return h.Start()
}

func TestReadersOfTargetAreJudged(t *testing.T) {
	t.Parallel()
	d := startReaderHost(t)
	defer d.Stop()
	h, conf := d.Host, targetReader("a")+targetReader("b")+checkedTemplate("proxy")
	applyFiles(h, map[string]any{"a.conf": conf, "proxy.tmpl": "valid 1"}, "done")

	lines := applyFiles(h, map[string]any{"a.conf": conf, "proxy.tmpl": "valid 2"}, "done")
	has(t, "the roll-out", lines, "restarted a, b; judged a, b")
	wantStarts(h, "a", "1 2")
	wantStarts(h, "b", "1 2")

	applyFiles(h, map[string]any{"a.conf": conf, "proxy.tmpl": "valid fatal"}, "back")
	wantStarts(h, "a", "1 2 fatal 2")
	wantStarts(h, "b", "1 2 2")

	// A reader whose section changes too starts only once.
	applyFiles(h, map[string]any{"a.conf": strings.Replace(conf, "startretries=0", "startretries=1", 1),
		"proxy.tmpl": "valid 3"}, "done")
	wantStarts(h, "a", "1 2 fatal 2 3")
	wantStarts(h, "b", "1 2 2 3")
}

func TestSignalledReaderIsJudged(t *testing.T) {
	t.Parallel()
	d := startReaderHost(t)
	defer d.Stop()
	h := d.Host
	conf := targetReader("a") + "restart_on_change_signal=HUP\nautorestart=false\n" + checkedTemplate("proxy")
	applyFiles(h, map[string]any{"a.conf": conf, "proxy.tmpl": "valid 1"}, "done")
	pid := awaitRunning(h, "a")
	has(t, "the roll-out", applyFiles(h, map[string]any{"a.conf": conf, "proxy.tmpl": "valid 2"}, "done"), "judged a")
	awaitVersions(h, "a", "1 2")
	if got := awaitRunning(h, "a"); got != pid {
		t.Errorf("the reader has the pid %d, want %d as before", got, pid)
	}

	var r ops.Rollout
	h.MustCall(&r, "ops.apply", map[string]any{"soak": 600}, map[string]any{"a.conf": conf, "proxy.tmpl": "valid fatal"})
	awaitRollout(h, r, "back")
	wantStarts(h, "a", "1 2 fatal 2")
}

// The set changes no template, but adds an endpoint with which the target ends its reader.
func TestReaderFailsWithNewEndpoint(t *testing.T) {
	t.Parallel()
	d := startReaderHost(t)
	defer d.Stop()
	h, conf := d.Host, targetReader("a")+checkedTemplate("proxy")
	const source = `valid {{range service "web"}}fatal{{else}}none{{end}}`
	applyFiles(h, map[string]any{"a.conf": conf, "proxy.tmpl": source}, "done")
	conf += h.Expand("[program:web]\ncommand=@SELF@ play idle\nservice=web:8000\nstartsecs=0\n")
	applyFiles(h, map[string]any{"a.conf": conf, "proxy.tmpl": source}, "back")
	wantStarts(h, "a", "none fatal none")
}

func TestChangedTargetIsReportedAndRepaired(t *testing.T) {
	t.Parallel()
	d := startReaderHost(t)
	defer d.Stop()
	files := map[string]any{"a.conf": checkedTemplate("proxy"), "proxy.tmpl": "valid 1"}
	h := d.Host
	applyFiles(h, files, "done")
	for _, c := range []struct {
		problem string
		damage  func()
	}{
		{problem: "was changed after the daemon wrote it", damage: func() { h.Write("proxy", "valid 2") }},
		{problem: "was removed", damage: func() { removeFile(h, "proxy") }},
	} {
		c.damage()
		has(t, "doctor", diagnoseServices(h), "template:proxy is not applied", c.problem)
		plan := planFiles(h, files)
		has(t, "the plan", strings.Join(plan.Warnings, "\n"), c.problem)
		if !plan.New {
			t.Fatalf("the plan finds nothing to do for a target that %s", c.problem)
		}
		applyFiles(h, files, "done")
		if got := h.Read("proxy"); got != "valid 1" {
			t.Errorf("the target has %q, want %q", got, "valid 1")
		}
		if got := diagnoseServices(h); got != "" || planFiles(h, files).New {
			t.Errorf("after the repair, doctor finds %q or the plan has work, want neither", got)
		}
	}
}

func TestTargetsInCluster(t *testing.T) {
	t.Parallel()
	c, _ := newFleet(t, 2, "")
	defer c.Stop()
	first, second := c.Nodes[0].Host, c.Nodes[1].Host
	first.Write("reader.sh", readerScript)
	second.Write("reader.sh", readerScript)
	conf := targetReader("a") + checkedTemplate("proxy")
	applyFiles(first, map[string]any{"a.conf": conf, "proxy.tmpl": "valid 1"}, "done")

	applyFiles(first, map[string]any{"a.conf": conf, "proxy.tmpl": "valid fatal"}, "back")
	wantStarts(first, "a", "1 fatal 1")
	wantStarts(second, "a", "1")

	// The rules of the nodes manage app, so its endpoint appears only after all nodes were good.
	conf += first.Expand("[group:app]\nprograms=only\n[program:only]\ncommand=@SELF@ play idle\n" +
		"autostart=false\nstartsecs=0\nservice=only:7000\n")
	const source = `valid 2{{range service "only"}} broken{{end}}`
	lines := applyFiles(first, map[string]any{"a.conf": conf, "proxy.tmpl": source}, "back")
	has(t, "the roll-out", lines, "template:proxy is not applied: check")
	for _, h := range []*daemontest.Host{first, second} {
		if got := h.Read("proxy"); got != "valid 1" {
			t.Errorf("after the rollback, the target has %q, want %q", got, "valid 1")
		}
	}
}
