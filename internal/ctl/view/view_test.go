package view

import (
	"os/exec"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/lib/git"
	"github.com/supvisors/supvisors/internal/lib/shellword"
)

var now = time.Date(2026, 12, 18, 10, 32, 0, 0, time.UTC)

func render(columns int, write func(Page)) string {
	var out strings.Builder
	write(Page{Out: &out, Width: columns, Now: now})
	return out.String()
}

func troubledShop() App {
	shop := ops.App{
		Name: "shop", Version: 6, State: "degraded", Deployed: now.Unix() - 240,
		Commit: &git.Commit{Hash: "a1b2c3d" + strings.Repeat("0", 33), Subject: "Add currency"},
		Programs: []ops.AppProgram{
			{Name: "report", Health: "scheduled", NextRun: now.Unix() + 60},
			{Name: "web", Desired: 1, Running: 1, Health: "healthy",
				Replicas: []ops.AppReplica{{Name: "web_0", PID: 7}}},
			{Name: "worker", Desired: 2, Running: 2, Health: "crashing", Problem: "key"},
		},
		Problems: []ops.Problem{{
			Key: "key", Name: "shop:worker", Node: "n1", IsClusterWide: true, Since: now.Unix() - 180, Failures: 4,
			Cause: "ValueError: order 4812 has no address",
		}},
	}
	usage := map[Place]ops.ProcessStatus{{Name: "web_0"}: {Memory: 162 << 20}}
	return App{App: shop, IsJob: map[string]bool{"report": true}, Usage: usage}
}

func TestLayouts(t *testing.T) {
	silent := App{App: ops.App{Name: "shop", State: "ok", Unknown: []string{"n2"}, Programs: []ops.AppProgram{{
		Name: "web", Desired: 2, Running: 2, Health: "unknown",
		Replicas: []ops.AppReplica{{Name: "web_0", PID: 7}, {Name: "web_1", PID: 8}},
	}}}, Usage: map[Place]ops.ProcessStatus{{Name: "web_0"}: {Memory: 1 << 20}}}
	problems := []ops.Problem{
		{Severity: "error", Check: "behind", Node: "n4", IsClusterWide: true, Problem: "n7 cannot take version 2"},
		{Severity: "error", Check: "disk", Node: "n2", Problem: "on n2, /var is full", Command: "df -h '/var'"},
	}
	stopped := Explanation{
		Name: "web", State: "STOPPED", Summary: []string{"web is STOPPED"},
		Causes: []Record{{Kind: "refused", Text: "refused"}, {Time: "2026-12-18T10:22:00Z", Text: "ops stopped web"}},
	}
	moved := Explanation{Summary: []string{"py:web is RUNNING"}, Causes: []Record{
		{Kind: "config", Event: "other", Node: "n2", Text: "group py was removed"},
		{Kind: "config", Event: "rollout_ended", Text: "version 2 of py is in use"},
	}}
	busy := ops.App{Name: "py", State: "ok", Programs: []ops.AppProgram{{Name: "web", Traffic: &ops.Traffic{
		Summary: "4010 requests in the last 59 s, 1 failed (0.2%), median 2 ms, 95% within 17 ms",
	}}}}
	dead := ops.App{Name: "py", Health: "down", State: "degraded", Programs: []ops.AppProgram{
		{Name: "web", Desired: 1, Health: "degraded"},
	}}
	releases := []Release{
		{Name: "shop", Number: 2, User: "root", Deployed: now.Unix(), Commit: *troubledShop().Commit,
			Usage: "in use on frankfurt1, frankfurt2, frankfurt3, frankfurt4"},
		{Name: "shop", Number: 1, File: "shop.zip", Checksum: "c96b75c7", Deployed: now.Unix() - 60},
	}
	for _, c := range []struct {
		write func(Page)
		want  string
	}{
		{write: func(p Page) { p.Apps([]App{troubledShop()}) }, want: `
shop  v6 (a1b2c3d "Add currency"), deployed 4 min ago: degraded, 1 problem
  web     1/1  healthy    162 MB
  worker  2/2  crashing   4 failures since 10:29
  report  job  scheduled  next run 10:33
worker: ValueError: order 4812 has no address
Next: supervisorctl why shop:worker
`},
		{write: func(p Page) { p.Apps([]App{silent}) }, want: `
shop: ok, partly unknown
  web  2/2  unknown  memory unknown
unknown: there may be further problems on n2
Next: supervisorctl nodes
`},
		{write: func(p Page) { p.Apps([]App{{App: dead}}) }, want: `
py: down
  web  0/1  down
Next: supervisorctl why py:web
`},
		{write: func(p Page) { p.Problems(problems) }, want: `
error (behind): n7 cannot take version 2

error (disk): on n2, /var is full
  Next, on n2: df -h '/var'
`},
		{write: func(p Page) { p.Why("web", stopped, nil) }, want: `
web is STOPPED
Last change (10 min ago): ops stopped web
Next: supervisorctl history web
`},
		{write: func(p Page) { p.Why("py", moved, &App{App: ops.App{Name: "py", State: "ok"}}) }, want: `
py: ok
Last change: version 2 of py is in use
Next: supervisorctl history py
`},
		{write: func(p Page) { p.Why("py:web", moved, nil) }, want: `
py:web is RUNNING
Last change: on n2, group py was removed
Next: supervisorctl history py:web
`},
		{write: func(p Page) { p.Apps([]App{{App: busy}}) }, want: `
py: ok
  web  0/0
    4010 requests in the last 59 s, 1 failed (0.2%), median 2 ms,
      95% within 17 ms
`},
		{write: func(p Page) { p.Source = "staging"; p.Apps(nil) }, want: `
No apps are deployed yet in the context staging.
To deploy one, run in the folder of its code:
  supervisorctl init
  supervisorctl deploy
The command status lists the programs that have no replicas.
`},
		{write: func(p Page) { p.Releases(releases) }, want: `
NAME  VERSION  DEPLOYED  BY    DETAILS
shop  2        10:32     root  a1b2c3d "Add currency"
                               in use on frankfurt1, frankfurt2, frankfurt3,
                               frankfurt4
shop  1        10:31     -     shop.zip c96b75c7
`},
	} {
		if got := "\n" + render(80, c.write); got != c.want {
			t.Errorf("got%s\nwant%s", got, c.want)
		}
	}
}

func TestEveryLineFits(t *testing.T) {
	for _, unit := range []string{"x", "界", "a 界界\t\x1b"} {
		for length := 1; length < 100; length += 7 {
			text := strings.Repeat(unit, length)
			app := troubledShop()
			app.Name = strings.Repeat("界", length)
			app.Commit.Subject, app.Programs[1].Name, app.Problems[0].Cause = text, text, text
			app.Programs[1].Replicas[0].Reason = text
			app.Problems[0].Evidence = []string{text}
			for _, columns := range []int{30, 79, 80} {
				out := render(columns, func(p Page) {
					p.Apps([]App{app})
					p.Why(app.Name, Explanation{Summary: []string{text}, Problems: app.Problems}, nil)
				})
				for line := range strings.SplitSeq(out, "\n") {
					if len([]rune(line))+strings.Count(line, "界") > columns || strings.ContainsAny(line, "\t\x1b") {
						t.Fatalf("%q does not fit %d columns", line, columns)
					}
				}
			}
		}
	}
}

func TestLongCommandCanBePasted(t *testing.T) {
	for _, name := range []string{"shop", "it's;", strings.Repeat("x", 70), strings.Repeat("界", 90)} {
		script := render(80, func(p Page) {
			p.Context = "staging"
			p.command("echo", client+"rollback "+shellword.Quote(name))
		})
		got, err := exec.Command("sh", "-c", script).Output()
		if want := "supervisorctl --context staging rollback " + name + "\n"; err != nil || string(got) != want {
			t.Errorf("the shell reads %q as %q, %v", script, got, err)
		}
	}
}

func TestRatioOmitsUnhealthyReplicas(t *testing.T) {
	web := ops.AppProgram{Name: "web", Desired: 3, Running: 3, Unhealthy: 1, Health: "unhealthy"}
	shop := App{App: ops.App{Name: "shop", Programs: []ops.AppProgram{web}}}
	if got := render(80, func(p Page) { p.Apps([]App{shop}) }); !strings.Contains(got, "2/3  1 unhealthy") {
		t.Errorf("got %q", got)
	}
}

func TestLabelOutage(t *testing.T) {
	replicas := []ops.AppReplica{{Name: "web_0", Reason: "no node"}, {Name: "web_1", Reason: "no node"}}
	app := ops.App{Name: "shop", Health: "down", Programs: []ops.AppProgram{{Name: "web", Desired: 2, Replicas: replicas}}}
	const text = "unknown flag --unstable"
	for check, want := range map[string]string{
		"unstable": text,
		"degraded": "it is down, 0 of 2 replicas are RUNNING; web_0: no node",
	} {
		got := LabelOutage([]ops.Problem{{Name: "shop:web", Check: check, Problem: text}}, app)[0]
		if got.Check != "down" || got.Problem != want {
			t.Errorf("%s: got (%s) %s, want (down) %s", check, got.Check, got.Problem, want)
		}
	}
}

func TestRowNamesUpToThreeNodes(t *testing.T) {
	for nodes, want := range map[string]string{
		"n2 n2":          "on n2",
		"n3 n1":          "on n1 and n3",
		"n3 n1 n2 n1":    "on n1, n2 and n3",
		"n5 n4 n3 n2 n1": "on n1, n2, n3 and 2 more",
	} {
		web := ops.AppProgram{Name: "web", Health: "healthy", Replicas: []ops.AppReplica{{Name: "without a node"}}}
		for node := range strings.FieldsSeq(nodes) {
			web.Replicas = append(web.Replicas, ops.AppReplica{Node: node})
		}
		shop := App{App: ops.App{Name: "shop", Programs: []ops.AppProgram{web}}}
		if got := render(80, func(p Page) { p.Apps([]App{shop}) }); !strings.Contains(got, "healthy  "+want+"\n") {
			t.Errorf("replicas on %s: got %q, want %q", nodes, got, want)
		}
	}
}
