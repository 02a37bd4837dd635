package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"os"
	"path/filepath"
	"runtime"
	"slices"
	"strings"
	"testing"

	"github.com/prometheus/client_golang/prometheus"

	"github.com/supvisors/supvisors/internal/cli/entrypoint"
	"github.com/supvisors/supvisors/internal/daemon"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/health"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// withTrial gives a daemon the part trial.
const withTrial = "SUPVISORS_TEST_TRIAL"

// trial is a part with one contribution of each kind.
type trial struct {
	env    *base.Env
	hooks  *base.Hooks
	folder *state.Folder
	fail   bool
	runs   int // in all images of the daemon
}

func (t *trial) Open() error {
	t.runs++
	if t.fail || os.Remove("fail") == nil {
		return errors.New("the trial has failed")
	}
	t.hooks.Handle("/trial", base.Login, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) { fmt.Fprintf(w, "tried %d", t.runs) }))
	t.hooks.Handle("/trial/routes", base.Login, http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		var patterns []string
		for _, route := range t.hooks.Routes() {
			patterns = append(patterns, route.Patterns...)
		}
		json.NewEncoder(w).Encode(patterns)
	}))
	t.hooks.AddEnvironment(func(ns process.Namespec) []string { return []string{"TRIAL=" + ns.Group} })
	t.hooks.AddHealth(func() []health.Check { return []health.Check{{Name: "trial", OK: true}} })
	t.hooks.AddMetrics(prometheus.NewGaugeFunc(prometheus.GaugeOpts{Name: "trials", Help: "Trials."}, func() float64 { return 7 }))
	return nil
}

func (t *trial) Run(ctx context.Context) {
	<-ctx.Done()
	t.folder.Save("trial.json", map[string]string{"ran": "to its end"})
}

func (t *trial) Close() error {
	if !t.fail {
		t.env.Log.Info("the trial is closed")
	}
	return nil
}

func (t *trial) FrozenAs() string { return "trial" }

func (t *trial) Freeze(context.Context) (json.RawMessage, error) { return json.Marshal(t.runs) }

func (t *trial) Thaw(runs json.RawMessage) error { return json.Unmarshal(runs, &t.runs) }

// trialInserter is a daemon.Opener that opens a trial part before the part at the given position.
type trialInserter struct {
	daemon.Opener
	trial    *trial
	position int
	opened   int
}

func (i *trialInserter) Open(part base.Part) error {
	if i.opened == i.position {
		if err := i.Opener.Open(i.trial); err != nil {
			return err
		}
	}
	i.opened++
	return i.Opener.Open(part)
}

func (i *trialInserter) SetComponents(c daemon.Components) {
	i.trial.folder = c.State
	i.Opener.SetComponents(c)
}

// openPartsWithTrial is a daemon.Wiring that opens a trial part before the real parts.
func openPartsWithTrial(env *base.Env, hooks *base.Hooks, opener daemon.Opener) error {
	return entrypoint.OpenParts(env, hooks, &trialInserter{Opener: opener, trial: &trial{env: env, hooks: hooks}})
}

// TestPart: one line in the list of parts brings a route, a variable, a check of health, a metric, a file of the state, a goroutine, and what an upgrade
// keeps.
func TestPart(t *testing.T) {
	t.Setenv(withTrial, "x")
	h := daemontest.NewHost(t)
	h.Write("conf", basics+"[program:a]\ncommand=/bin/sh -c 'echo $TRIAL; exec sleep 1000'\nstdout_logfile=@DIR@/out\n")
	d := h.Start()
	site := h.URL()
	for _, want := range []string{"tried 1", "tried 2"} {
		if got := send(t, nil, "GET", site+"/trial"); got.text != want {
			t.Errorf("the route answers %d %s, want %s", got.code, got.text, want)
		}
		if want == "tried 1" {
			if err := d.Call(nil, "ops.upgrade", ""); err != nil {
				t.Fatal(err)
			}
			d.AwaitLog("supervisord upgraded from", 1)
		}
	}
	h.Until("the program has the variable", func() bool { return h.Read("out") == "a\n" })
	if got := send(t, nil, "GET", site+"/metrics").text; !strings.Contains(got, "\ntrials 7\n") || !strings.Contains(got, `{check="trial"} 1`) {
		t.Errorf("metrics:\n%s", got)
	}
	d.Stop()
	if got := h.Read("pid.state/trial.json"); !strings.Contains(got, "to its end") {
		files, _ := filepath.Glob(h.Dir + "/*")
		t.Errorf("the state is %q, of %q", got, files)
	}
	if !strings.Contains(h.Read("log"), "the trial is closed") {
		t.Error("the part was not closed")
	}
}

// TestPartsThatFail: wherever a start fails, nothing is left behind.
func TestPartsThatFail(t *testing.T) {
	h := daemontest.NewHost(t)
	resources := func() (open []string, running int) {
		entries, err := os.ReadDir("/proc/self/fd")
		if err != nil {
			t.Fatal(err)
		}
		for _, e := range entries {
			if target, err := os.Readlink("/proc/self/fd/" + e.Name()); err == nil && !strings.HasPrefix(target, "/proc/") {
				open = append(open, target)
			}
		}
		slices.Sort(open)
		return open, runtime.NumGoroutine()
	}
	h.Write("conf", strings.Replace(clustered, "[supervisord]\n", "[supervisord]\nnodaemon=true\nsilent=true\n", 1)+
		"[rest:edge]\nport=@DIR@/edge\napis=device,agent\n[device]\nlock_dir=@DIR@/locks\n"+idle)
	h.Write("rules.xml", "<root/>\n")
	var open []string
	var running int
	for at, isLast := 0, false; !isLast; at++ {
		start := func(env *base.Env, hooks *base.Hooks, opener daemon.Opener) error {
			inserter := &trialInserter{Opener: opener, trial: &trial{fail: true}, position: at}
			if err := entrypoint.OpenParts(env, hooks, inserter); err != nil {
				return err
			}
			isLast = true
			return opener.Open(inserter.trial)
		}
		if code := daemon.Main([]string{"supvisors", "-c", h.Path("conf")}, io.Discard, io.Discard, start); code != 2 || !strings.Contains(h.Read("log"), "the trial has failed") {
			t.Fatalf("%d: exit status %d, log\n%s", at, code, h.Read("log"))
		}
		if at == 0 { // the first one finds out what stays for the life of a process
			open, running = resources()
			continue
		}
		wait.UntilNoProblem(t, timeout, "nothing is left", func() string {
			runtime.GC()
			now, more := resources()
			if more > running || !slices.Equal(now, open) {
				return fmt.Sprintf("got %d goroutines and the files %q, want %d and %q", more, now, running, open)
			}
			return ""
		})
		if left, _ := filepath.Glob(h.Dir + "/{sock,edge}"); left != nil {
			t.Errorf("%d: %q", at, left)
		}
	}
}
