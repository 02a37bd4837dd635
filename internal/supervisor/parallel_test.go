package supervisor

import (
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
)

// inParallelJob runs f with a job that is due every 10 seconds and has overlap=allow.
func inParallelJob(t *testing.T, command string, options []string, f func(*testing.T, *world)) {
	t.Helper()
	options = append(options, "schedule=@every 10s", "overlap=allow")
	inWorldOfFile(t, section("a", command, options...), func(t *testing.T, w *world, _ func(string)) {
		w.Start()
		f(t, w)
	})
}

// runNews returns the RunChanged events since the last call, as text.
func (w *world) runNews() (all []string) {
	synctest.Wait()
	w.tellMu.Lock()
	defer w.tellMu.Unlock()
	for _, ev := range w.told {
		c, ok := ev.(event.RunChanged)
		switch {
		case ok && c.Omitted.Reason != "":
			all = append(all, "skipped")
		case ok:
			all = append(all, strings.TrimSpace(fmt.Sprint(c.Run.PID, " ", c.Run.State, " ", c.Run.How, " ",
				c.Run.SpawnErr)))
		}
	}
	w.told = nil
	return all
}

func (w *world) info(name string) process.Info {
	synctest.Wait()
	p, _ := w.Process(ns(name))
	return p.Info
}

func TestParallelRunsEndOneByOne(t *testing.T) {
	inParallelJob(t, "exit 3 25", nil, func(t *testing.T, w *world) {
		time.Sleep(31 * time.Second)
		info := w.info("a")
		expectText(t, "status", info.Description(time.Now(), time.UTC), "pid 101, uptime 0:00:21, 3 runs")
		time.Sleep(5 * time.Second)
		info = w.info("a")
		expectText(t, "status", info.Description(time.Now(), time.UTC), "pid 102, uptime 0:00:16, 2 runs")
		expect(t, "news", w.runNews(), []string{"102 RUNNING", "103 RUNNING", "101 EXITED exit status 3"})
		if !info.LastRun.Failed || info.LastRun.Took != 25*time.Second {
			t.Errorf("last run: %+v", info.LastRun)
		}
	})
}

func TestParallelRunsHaveTheirTimeLimit(t *testing.T) {
	inParallelJob(t, "stubborn", []string{"time_limit=12", "stopwaitsecs=15"}, func(t *testing.T, w *world) {
		time.Sleep(48 * time.Second) // The second run gets its stop signal before it becomes the oldest.
		const killed = " EXITED terminated by SIGKILL time_limit: stopped after 12 seconds"
		expect(t, "news", w.runNews(), []string{"102 RUNNING", "103 RUNNING", "101" + killed, "104 RUNNING",
			"102" + killed})
	})
}

func TestParallelRunsAreLimited(t *testing.T) {
	inParallelJob(t, "run", nil, func(t *testing.T, w *world) {
		time.Sleep(process.MaxParallelRuns*10*time.Second + time.Second)
		w.runNews()
		time.Sleep(10 * time.Second)
		expect(t, "news", w.runNews(), []string{"skipped"})
		if runs := w.info("a").Runs; runs != process.MaxParallelRuns {
			t.Errorf("%d runs", runs)
		}
	})
}

func TestStopEndsAllRunsAfterUpgrade(t *testing.T) {
	inParallelJob(t, "stubborn", []string{"stopwaitsecs=3"}, func(t *testing.T, w *world) {
		time.Sleep(31 * time.Second)
		w.upgrade(func() {})
		w.Start()
		w.spawner.take()
		began := time.Now()
		if err := w.StopProcess(t.Context(), byName, ns("a"), true); err != nil {
			t.Fatal(err)
		}
		if took := time.Since(began); took != 3*time.Second {
			t.Errorf("the stop took %v, so the runs did not stop together", took)
		}
		if ends := strings.Count(strings.Join(w.spawner.take(), "\n"), "end a"); ends != 3 {
			t.Errorf("%d of 3 runs have ended", ends)
		}
	})
}

func TestRunsThatEndDuringUpgradeAreReported(t *testing.T) {
	inParallelJob(t, "run", nil, func(t *testing.T, w *world) {
		time.Sleep(31 * time.Second)
		w.runNews()
		w.upgrade(func() { w.spawner.kill("a") })
		w.Start()
		if news := w.runNews(); len(news) != 2 {
			t.Errorf("news of the runs before the last: %q", news)
		}
		expectText(t, "states", w.states(), "a EXITED")
	})
}

func TestParallelRunNeedsItsDependencies(t *testing.T) {
	allow := func(s *process.Spec) {
		s.Overlap, s.Dependencies = process.OverlapAllow, []process.Dependency{{Name: "db"}}
	}
	inWorld(t, []config.Group{program("db", "run"), job("a", "run", "@every 10s", allow)},
		func(t *testing.T, w *world) {
			w.Start()
			time.Sleep(11 * time.Second)
			if err := w.StopProcess(t.Context(), byName, ns("db"), true); err != nil {
				t.Fatal(err)
			}
			time.Sleep(10 * time.Second)
			expect(t, "news", w.runNews(), []string{"0 FATAL  it needs db (STOPPED)"})
		})
}
