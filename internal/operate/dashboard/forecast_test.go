package dashboard

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
)

// fate writes a forecast in one line.
func fate(f Forecast) string {
	var parts []string
	for _, list := range []struct {
		word   string
		places []Place
	}{{"stops", f.Stops}, {"starts", f.Starts}, {"leaves", f.Leaves}} {
		for _, p := range list.places {
			parts = append(parts, strings.TrimRight(fmt.Sprintf("%s %s@%s %s", list.word, p.Process, p.Node, p.Why),
				" "))
		}
	}
	return strings.Join(parts, "; ")
}

// The forecast of an action depends on where the processes run and on the rules.
func TestForecast(t *testing.T) {
	l := newLab(t, `<application name="shop"><programs><program name="db"><start_sequence>1</start_sequence></program>
		<program name="web"><start_sequence>2</start_sequence></program><program name="tool"/></programs></application>
		<application name="set"><programs><program name="a"/><program name="b"/></programs></application>`,
		"shop:db", "shop:web", "shop:tool", "set:a", "set:b", "free:x")
	l.process("n1", "shop:db", process.Starting, process.Running)
	l.process("n2", "shop:tool", process.Starting, process.Running)
	l.process("n2", "set:a", process.Starting, process.Running)
	l.process("n3", "set:a", process.Starting, process.Running) // a conflict
	l.process("n1", "free:x", process.Starting, process.Running)
	l.process("n2", "free:x", process.Starting, process.Running)
	l.info("n1", "set:b", func(i *cluster.ProcessInfo) { i.Disabled = true })
	for _, tt := range []struct{ action, target, node, want string }{
		{"start", "shop:web", "", "starts shop:web@"},
		{"start", "shop:db", "n2", "starts shop:db@n2 it is up on the-n1"},
		{"start", "free:x", "n3", "starts free:x@n3"}, // unmanaged, so a second copy is allowed
		{"restart", "shop:db", "", "stops shop:db@n1; starts shop:db@n1"},
		{"restart", "free:x", "", "stops free:x@n1; stops free:x@n2; starts free:x@n1; starts free:x@n2"},
		{"restart", "set:a", "", "stops set:a@n2; stops set:a@n3; starts set:a@n2"},
		{"restart", "set:a", "n3", "stops set:a@n3; starts set:a@n3"},
		{"stop", "set:a", "", "stops set:a@n2; stops set:a@n3"},
		{"keep", "set:a", "n3", "stops set:a@n2"},
		{"start_application", "shop", "", "starts shop:web@"},
		{"start_application", "set", "", "starts set:b@"},
		{"stop_application", "shop", "", "stops shop:db@n1; stops shop:tool@n2"},
		{"restart_application", "shop", "",
			"stops shop:db@n1; stops shop:tool@n2; starts shop:db@n1; starts shop:tool@n2; starts shop:web@"},
		{"restart_application", "set", "", "stops set:a@n2; stops set:a@n3; starts set:a@; starts set:b@"},
		{"restart_application", "free", "", "stops free:x@n1; stops free:x@n2; starts free:x@n1; starts free:x@n2"},
		{"start_group", "set", "n1",
			"leaves set:a@n1 it is up on the-n2 and the-n3; leaves set:b@n1 its program is disabled"},
		{"restart_group", "shop", "n2", "stops shop:tool@n2; starts shop:tool@n2; starts shop:web@"},
		{"start_all", "", "n3",
			"starts free:x@n3; starts set:b@n3; starts shop:web@n3; leaves shop:db@n3 it is up on the-n1; leaves shop:tool@n3 it is up on the-n2"},
		{"stop_all", "", "n3", "stops set:a@n3"},
		{"shutdown_node", "", "", "stops free:x@n1; stops shop:db@n1"},
		{"disable", "x", "", "stops free:x@n1; stops free:x@n2"},
		{"disable", "x", "n2", "stops free:x@n2"},
		{"start", "no:such", "", "starts no:such@"}, // the RPC call rejects the unknown name
		{"start_application", "no", "", ""},
		{"clear", "set:a", "", ""},
	} {
		if got := fate(l.forecast(l.current(),
			JobRequest{Action: tt.action, Target: tt.target, Node: tt.node})); got != tt.want {
			t.Errorf("%s %s on %q:\n got %s\nwant %s", tt.action, tt.target, tt.node, got, tt.want)
		}
	}
}

// The forecast names the nodes that the rules would choose, and the job uses the same nodes.
func TestForecastOfRules(t *testing.T) {
	nodes := newNodes(t, shared)
	ask := func(requests string) (f Forecast) {
		t.Helper()
		a := nodes[0].do("POST", "/ui/api/forecast", requests)
		if a.StatusCode != 200 {
			t.Fatalf("%s: %d %s", requests, a.StatusCode, a.Text)
		}
		decode(t, []byte(a.Text), &f)
		return f
	}
	n1, n2 := nodes[0].current().Self.Identifier, nodes[1].current().Self.Identifier
	if got, want := fate(ask(`[{"action":"start","target":"app:bad"},{"action":"start","target":"app:one","strategy":"LOCAL"}]`)),
		"starts app:bad@"+n2+"; starts app:one@"+n1; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	job := nodes[0].done(`{"action":"start_application","target":"app"}`)
	if job.State != "failed" || !strings.HasPrefix(job.Text, "1 of 2 did not start: app:bad: ") ||
		!strings.HasSuffix(job.Tail, "n2 has no database") {
		t.Errorf("%+v", job)
	}
	// As in the shell, the restart keeps app:one on its node, and starts app:bad too.
	nodes[0].shows("app:bad", "FATAL")
	if f := ask(`[{"action":"restart_application","target":"app"}]`); len(f.Stops) != 1 ||
		!slices.Equal(f.Starts, []Place{{Process: "app:bad", Node: n2}, f.Stops[0]}) {
		t.Errorf("%+v", f)
	}
	if job := nodes[0].done(`{"action":"restart_application","target":"app"}`); job.State != "failed" ||
		!strings.HasPrefix(job.Text, "1 of 2 did not start: app:bad: ") {
		t.Errorf("%+v", job)
	}
	at := ask(`[{"action":"stop","target":"app:one"}]`).Stops[0].Node
	for action, want := range map[string]string{
		"shutdown_node": "stops app:one@" + at + " its running_failure_strategy is CONTINUE",
		"restart_node":  "stops app:one@" + at + "; starts app:one@" + at, // The Master starts it when the node returns.
	} {
		if got := fate(ask(`[{"action":"` + action + `","node":"` + at + `"}]`)); got != want {
			t.Errorf("%s: got %s, want %s", action, got, want)
		}
	}
	for _, bad := range []string{`[{"action":"start","target":"app:one","strategy":"WILD"}]`,
		`[{"action":"start","target":"no:such"}]`, `[{"action":"start","node":"zz"}]`} {
		if a := nodes[0].do("POST", "/ui/api/forecast", bad); a.StatusCode < 400 || a.StatusCode >= 500 {
			t.Errorf("%s: %d %s", bad, a.StatusCode, a.Text)
		}
	}
}

func TestApplicationLeavesManualTaskAlone(t *testing.T) {
	const options = "command=PLAY idle\nautostart=false\nstartsecs=0\n"
	d := newNodes(t, "[group:app]\nprograms=one,task\n[program:one]\n"+options+
		"[program:task]\nautorestart=false\n"+options)[0]
	wantDone := func(request string) (taskPID int) {
		t.Helper()
		if job := d.done(request); job.State != "done" {
			t.Fatalf("%+v", job)
		}
		task, err := d.sup.Process(process.ParseNamespec("app:task"))
		if err != nil {
			t.Fatal(err)
		}
		return task.Info.PID
	}
	if job := d.done(`{"action":"start_application","target":"app"}`); job.State != "done" ||
		!strings.HasPrefix(job.Text, "started app:one on n") {
		t.Errorf("want only app:one to start: %+v", job)
	}
	pid := wantDone(`{"action":"start","target":"app:task","node":"n1"}`)
	if after := wantDone(`{"action":"restart_application","target":"app"}`); pid == 0 || after != pid {
		t.Errorf("the task had the pid %d, and has %d after the restart", pid, after)
	}
}

func TestRestartLeavesIdleJobsAlone(t *testing.T) {
	for _, nextRun := range []float64{0, 1} {
		l := newLab(t, `<application name="set"/>`, "set:backup")
		l.info("n1", "set:backup", func(i *cluster.ProcessInfo) { i.Job, i.NextRun = true, nextRun })
		f := l.forecast(l.current(), JobRequest{Action: "restart_application", Target: "set"})
		if fate(f) != "" {
			t.Errorf("with the next run %v, got %s, want a restart that leaves the job alone", nextRun, fate(f))
		}
	}
}
