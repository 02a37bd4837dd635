package e2e

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// checkedTemplate returns a template whose target has its name, and whose check wants the word "valid".
func checkedTemplate(name string) string {
	return fmt.Sprintf(`[template:%[1]s]
source=%[1]s.tmpl
target=%%(here)s/%[1]s
check=/bin/sh -c "grep -q valid %%(here)s/%[1]s && ! grep -q broken %%(here)s/%[1]s"
`, name)
}

func applyFiles(h *daemontest.Host, files map[string]any, state string) string {
	h.T.Helper()
	var r ops.Rollout
	h.MustCall(&r, "ops.apply", map[string]any{"soak": 0}, files)
	return awaitRollout(h, r, state)
}

func planFiles(h *daemontest.Host, files map[string]any) (plan ops.SetPlan) {
	h.T.Helper()
	h.MustCall(&plan, "ops.plan_set", map[string]any{}, files)
	return plan
}

func TestTemplatesOfSetAreJudged(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	h.Write("manual", "by hand")
	defer h.Start().Stop()
	const reader = `[program:reader]
command=/bin/sh -c "cat %(here)s/proxy > %(here)s/seen && exec @SELF@ play idle"
service=web:8080
startretries=0
`
	conf := h.Expand(reader) + checkedTemplate("proxy")
	applyFiles(h, map[string]any{"a.ini": conf, "proxy.tmpl": "valid 1"}, "done")
	awaitFile(h, "seen", "valid 1")
	pid := awaitRunning(h, "reader")

	lines := applyFiles(h, map[string]any{
		"a.ini":        conf + checkedTemplate("manual") + checkedTemplate("created") + checkedTemplate("refused"),
		"proxy.tmpl":   "valid 2",
		"manual.tmpl":  "valid",
		"created.tmpl": "valid",
		"refused.tmpl": "broken",
	}, "back")
	has(t, "the roll-out", lines, "template:refused is not applied: check")
	for name, want := range map[string]string{"proxy": "valid 1", "manual": "by hand"} {
		if got := h.Read(name); got != want {
			t.Errorf("after the rollback, %s has %q, want %q", name, got, want)
		}
	}
	for _, name := range []string{"created", "refused"} {
		if _, err := os.Stat(h.Path(name)); !errors.Is(err, fs.ErrNotExist) {
			t.Errorf("after the rollback, Stat of %s returns %v, want that it is missing", name, err)
		}
	}
	if got := awaitRunning(h, "reader"); got != pid {
		t.Errorf("the program has the pid %d, want %d as before", got, pid)
	}
}

func TestPlanNamesOtherSections(t *testing.T) {
	t.Parallel()
	h := daemontest.NewHost(t)
	h.Write("conf", takesSets)
	defer h.Start().Stop()
	const notify = "[notify:ops]\ncommand=/bin/cat\n"
	conf := checkedTemplate("a") + notify
	applyFiles(h, map[string]any{"a.conf": conf, "a.tmpl": "valid"}, "done")
	for _, c := range []struct{ name, conf, source, steps, problem string }{
		{name: "same", conf: conf, source: "valid"},
		{name: "source", conf: conf, source: "valid 2", steps: "change [template:a] [source]"},
		{name: "recipient", conf: conf + "gather=1\n", source: "valid", steps: "change [notify:ops] [gather]"},
		{name: "new", conf: conf + "[notify:b]\ncommand=/bin/cat\n", source: "valid", steps: "add [notify:b] []"},
		{name: "removed", conf: notify, source: "valid", steps: "remove [template:a] []"},
		{name: "mistake in an empty loop", conf: conf, source: `{{range service "web"}}{{.Adress}}{{end}}`,
			steps: "change [template:a] [source]", problem: "Adress"},
	} {
		t.Run(c.name, func(t *testing.T) {
			plan := planFiles(h, map[string]any{"a.conf": c.conf, "a.tmpl": c.source})
			var steps []string
			for _, s := range plan.Nodes[0].Steps {
				steps = append(steps, fmt.Sprintf("%s %s %v", s.Action, s.Name, s.Options))
			}
			if got := strings.Join(steps, "; "); got != c.steps {
				t.Errorf("got the steps %q, want %q", got, c.steps)
			}
			got := strings.Join(plan.Errors, "\n")
			if !strings.Contains(got, c.problem) || (got == "") != (c.problem == "") {
				t.Errorf("got the errors %q, want %q", got, c.problem)
			}
		})
	}
}
