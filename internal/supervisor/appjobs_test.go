package supervisor

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/slowtest"
)

// slowJob runs for 60 seconds and fails. Its first run begins after 100 seconds.
const slowJob = "command=exit 3 60;schedule=@every 100s"

// jobWorld is a node with the app g, whose job is called web.
type jobWorld struct {
	*replicaWorld
	site  *oneAppSite
	began time.Time
}

func withAppJob(t *testing.T, options string, f func(t *testing.T, w *jobWorld)) {
	dir := t.TempDir()
	site := &oneAppSite{app: config.AppSource{Name: "g", Dir: dir, DefaultPath: dir}}
	useSite := func(cfg *config.Config, d *Deps) {
		d.Reload = func() (*config.Config, error) { return config.Load(cfg.Path, config.Flags{Site: site}, nil) }
	}
	withReplicas(t, "", useSite, func(t *testing.T, replicas *replicaWorld) {
		w := &jobWorld{replicaWorld: replicas, site: site, began: time.Now()}
		w.deploy(1, options)
		w.run(0)
		f(t, w)
	})
}

// deploy puts a version in use, and returns the trial's notes. Without options, the version lacks the job.
func (w *jobWorld) deploy(version int, options string) []LeftAlone {
	w.t.Helper()
	text := "[app:g];user=0;[program:other];command=run;"
	if options != "" {
		text += "[program:web];stdout_logfile=NONE;stderr_logfile=NONE;" + options
	}
	path := filepath.Join(w.site.app.Dir, config.AppFile)
	w.must(os.WriteFile(path, []byte(strings.ReplaceAll(text, ";", "\n")), 0o600))
	w.site.app.Version = version
	w.configure("fleet=true\n")
	trial := w.NewTrial(w.t.Context(), TrialConfig{})
	defer trial.Close()
	trial.Update(allGroups)
	w.must(trial.Err())
	return trial.Result().Left
}

// expectAt waits until a second of the test, and checks the job's state, its version and the second of its next run.
func (w *jobWorld) expectAt(second int, want string) {
	w.t.Helper()
	time.Sleep(time.Until(w.began.Add(time.Duration(second) * time.Second)))
	got := "gone"
	if p, err := w.Process(ns("g:web_0")); err == nil {
		got = fmt.Sprintf("%v v%d", p.Info.State, p.Spec.App.Version)
		if !p.Info.NextRun.IsZero() {
			got += fmt.Sprintf(" next %.0f", p.Info.NextRun.Sub(w.began).Seconds())
		}
	}
	if got != want {
		w.t.Errorf("after %d seconds: got %q, want %q", second, got, want)
	}
}

func (w *jobWorld) upgradeInPlace() {
	w.upgrade(func() {})
	w.Supervisor.Start()
}

func TestAppJobChanges(t *testing.T) {
	withAppJob(t, slowJob, func(t *testing.T, w *jobWorld) {
		w.expectAt(110, "RUNNING v1 next 200")
		left := w.deploy(2, "command=run;schedule=@every 80s;time_limit=5")
		expectText(t, "notes", fmt.Sprint(left), "[g:web_0 "+LeftRunningJob.String()+"]")
		w.expectAt(120, "RUNNING v1 next 180")
		w.upgradeInPlace()
		w.expectAt(159, "RUNNING v1 next 180")
		w.expectAt(161, "EXITED v2 next 180")
		w.expectAt(181, "RUNNING v2 next 260")
		w.expectAt(186, "EXITED v2 next 260")
	})
}

func TestAppJobIsRemoved(t *testing.T) {
	withAppJob(t, slowJob, func(t *testing.T, w *jobWorld) {
		w.expectAt(110, "RUNNING v1 next 200")
		expectText(t, "notes", fmt.Sprint(w.deploy(2, "")), "[g:web_0 "+LeftRetiredJob.String()+"]")
		w.upgradeInPlace()
		w.expectAt(120, "RUNNING v1")
		if offer := w.offers.get(ns("g:web")); !offer.IsRetired || !offer.IsOutdated {
			t.Errorf("the node still offers the job: %+v", offer)
		}
		w.deploy(1, slowJob)
		w.expectAt(130, "RUNNING v1 next 200")
		w.expectAt(210, "RUNNING v1 next 300")
		w.must(w.RemoveReplica(t.Context(), ns("g:web_0")))
		w.deploy(3, "")
		w.expectAt(259, "RUNNING v1")
		w.expectAt(261, "gone")
		expectText(t, "offers", fmt.Sprint(w.offers.programsOf("g")), "[other]")
		w.deploy(4, slowJob)
		w.run(0)
		w.expectAt(270, "EXITED v4 next 300")
	})
}

func TestAppJobOutlastsItsGroup(t *testing.T) {
	withAppJob(t, slowJob, func(t *testing.T, w *jobWorld) {
		w.expectAt(110, "RUNNING v1 next 200")
		w.configure("")
		w.trial(t.Context(), TrialConfig{}).Update(allGroups)
		w.expectAt(159, "RUNNING v1")
		w.expectAt(161, "gone")
		if groups := w.Active(); len(groups) > 0 {
			t.Errorf("the group %s is left", groups[0].Name)
		}
	})
}

func TestAppJobInParallel(t *testing.T) {
	const options = ";schedule=@every 40s;replicas=all;overlap=allow"
	withAppJob(t, "command=exit 0 60"+options, func(t *testing.T, w *jobWorld) {
		time.Sleep(50 * time.Second)
		w.spawner.take()
		w.deploy(2, "command=exit 0 60 new"+options)
		time.Sleep(60 * time.Second)
		if got := w.spawner.take(); len(got) != 2 || !strings.Contains(got[0], "new") {
			t.Errorf("got %q, want a spawn of the new command and the end of the old run", got)
		}
		expectText(t, "version of the oldest run", fmt.Sprint(w.Processes()[0].Info.Version), "2")
	})
}

func TestAppJobOnOutdatedNode(t *testing.T) {
	withAppJob(t, slowJob+";catch_up=true", func(t *testing.T, w *jobWorld) {
		w.SetOutdatedPrograms([]process.Namespec{ns("g:web")})
		w.expectAt(110, "STOPPED v1")
		w.deploy(2, slowJob+";catch_up=true")
		w.SetOutdatedPrograms(nil)
		w.expectAt(111, "RUNNING v2 next 200")
	})
}

// TestAppJobUnderRandomDeploys checks that no sequence of deploys, rollbacks and upgrades moves or ends a run.
func TestAppJobUnderRandomDeploys(t *testing.T) {
	slowtest.SkipIfShort(t)
	for seed := range uint64(10) {
		t.Run(fmt.Sprint(seed), func(t *testing.T) {
			withAppJob(t, slowJob, func(t *testing.T, w *jobWorld) {
				random := rand.New(rand.NewPCG(seed, 0))
				inUse, ofRun := 1, 1
				for second := 105; second < 500; second += 10 {
					if second%100 == 5 {
						ofRun = inUse
					}
					state := fmt.Sprint("RUNNING v", ofRun)
					if second%100 > 60 {
						state = fmt.Sprint("EXITED v", inUse)
					}
					w.expectAt(second, fmt.Sprint(state, " next ", second/100*100+100))
					if random.IntN(3) == 0 {
						w.upgradeInPlace()
					}
					if random.IntN(3) == 0 {
						w.deploy(9, "")
					}
					inUse = 1 + random.IntN(3)
					w.deploy(inUse, slowJob)
					w.run(0)
				}
			})
		})
	}
}

func TestRunKeepsAppDefaultsInUpgrade(t *testing.T) {
	const sparingJob = slowJob + ";kill_tree=false"
	for _, tt := range []struct {
		first, second string
		stopsTree     bool
	}{
		{first: slowJob, stopsTree: true},
		{first: slowJob, second: sparingJob, stopsTree: true},
		{first: sparingJob},
		{first: sparingJob, second: slowJob},
	} {
		withAppJob(t, tt.first, func(t *testing.T, w *jobWorld) {
			w.expectAt(110, "RUNNING v1 next 200")
			w.deploy(2, tt.second)
			w.upgradeInPlace()
			p, err := w.Process(ns("g:web_0"))
			w.must(err)
			if got := p.Spec.AppDefaults.StopsTree; got != tt.stopsTree {
				t.Errorf("%q, then %q: StopsTree is %v, want %v", tt.first, tt.second, got, tt.stopsTree)
			}
		})
	}
}
