package supervisor

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// oneAppSite is a config.Site with one app and no sets.
type oneAppSite struct{ app config.AppSource }

func (*oneAppSite) Nick(*config.Config) string       { return "" }
func (*oneAppSite) Sets(*config.Config) []config.Set { return nil }

func (s *oneAppSite) Apps(*config.Config) []config.AppSource { return []config.AppSource{s.app} }

func TestRestartOnDeploy(t *testing.T) {
	dir := t.TempDir()
	const app = "[app:g]\nuser=0\n[program:web]\ncommand=web run\nrestart_on_deploy=false\n" +
		"stdout_logfile=NONE\nstderr_logfile=NONE\n"
	if err := os.WriteFile(filepath.Join(dir, config.AppFile), []byte(app), 0o600); err != nil {
		t.Fatal(err)
	}
	site := &oneAppSite{app: config.AppSource{Name: "g", Dir: dir, DefaultPath: dir}}
	useSite := func(cfg *config.Config, d *Deps) {
		cfg.Supervisord.Leftovers = config.KeepLeftovers
		d.Reload = func() (*config.Config, error) { return config.Load(cfg.Path, config.Flags{Site: site}, nil) }
	}
	withReplicas(t, "", useSite, func(t *testing.T, w *replicaWorld) {
		ctx := t.Context()
		deploy := func() {
			site.app.Version++
			w.configure("fleet=true\nleftovers=keep\n")
			w.must(w.UpdateGroup(ctx, "g", func() {}))
		}
		expect := func(what string, starts, version int) {
			t.Helper()
			time.Sleep(time.Minute)
			p := w.Processes()[0]
			expectText(t, what, fmt.Sprint(p.Info.State, p.Info.PID-firstPID+1, p.Spec.Replica.Version),
				fmt.Sprint("RUNNING ", starts, version))
			w.spawner.mu.Lock()
			record := w.spawner.children[starts-1].record
			w.spawner.mu.Unlock()
			expectText(t, what+": fingerprint for leftovers=keep", record.Section, config.Fingerprint(p.Spec))
			if changed := w.configure("fleet=true\nleftovers=keep\n"); len(changed) > 0 {
				t.Errorf("%s: %v still needs an update", what, changed)
			}
		}
		deploy()
		w.run(0)
		deploy()
		expect("after a deploy", 1, 1)
		w.upgrade(func() {})
		w.Supervisor.Start()
		expect("after an upgrade", 1, 1)
		w.must(w.StopProcess(ctx, byName, ns("g:web_0"), true))
		w.must(w.StartProcess(ctx, byName, ns("g:web_0"), true))
		expect("after a start", 2, 2)

		site.app.Version++
		w.configure("fleet=true\nleftovers=keep\n")
		w.trial(ctx, TrialConfig{}).Update(func(string) bool { return true })
		expect("after a trial", 2, 2)
		w.must(w.SignalProcess(ctx, ns("g:web_0"), syscall.SIGKILL))
		expect("after an automatic restart", 3, 3)

		if err := w.SetDisabled(ctx, "web", true); !errors.Is(err, ErrBadName) {
			t.Errorf("disabling the program without its app: %v", err)
		}
		w.must(w.SetDisabled(ctx, "g:web", true))
	})
}
