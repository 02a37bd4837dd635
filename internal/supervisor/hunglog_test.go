package supervisor

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// hungDisk is a spawner whose writes to log files wait until answers is closed.
type hungDisk struct {
	child.Spawner
	answers chan struct{}
}

func (d *hungDisk) WriteLog(f *os.File, data []byte) (int, error) {
	<-d.answers
	return f.Write(data)
}

// withHungLog calls f after the program web has written "first" to a hanging log. f must call thaw to unblock
// the log.
func withHungLog(t *testing.T, f func(t *testing.T, w *world, thaw func() (log string))) {
	path := filepath.Join(t.TempDir(), "web.log")
	web := program("web", "cat", func(s *process.Spec) { s.Stdout.File, s.Autorestart = path, process.RestartNever })
	disk := &hungDisk{}
	inWorldOf(t, &config.Config{Groups: []config.Group{web}}, func(d *Deps) {
		disk.Spawner, disk.answers = d.Spawner, make(chan struct{})
		d.Spawner = disk
	}, func(t *testing.T, w *world) {
		w.Start()
		if err := w.WriteStdin(t.Context(), ns("web"), []byte("first")); err != nil {
			t.Fatal(err)
		}
		time.Sleep(time.Minute)
		f(t, w, func() string {
			close(disk.answers)
			synctest.Wait()
			log, err := os.ReadFile(path)
			if err != nil {
				t.Error(err)
			}
			return string(log)
		})
	})
}

func TestRequestsEndProgramWithHungLog(t *testing.T) {
	for name, c := range map[string]struct {
		request func(*testing.T, *world) error
		want    string
	}{
		"stop": {want: "web STOPPED", request: func(t *testing.T, w *world) error {
			return w.StopProcess(t.Context(), byName, ns("web"), true)
		}},
		"stop all": {want: "web STOPPED", request: func(t *testing.T, w *world) error {
			_, err := w.StopAll(t.Context(), byName, true)
			return err
		}},
		"signal": {want: "web EXITED", request: func(t *testing.T, w *world) error {
			return w.SignalProcess(t.Context(), ns("web"), syscall.SIGKILL)
		}},
		"update": {want: "web RUNNING", request: func(t *testing.T, w *world) error {
			w.loaded.Store(newLoadedConfig(&config.Config{Groups: []config.Group{program("web", "run", startSecs(0))}}))
			return w.UpdateGroup(t.Context(), "web", func() {})
		}},
		"roll-out": {want: "web RUNNING", request: func(t *testing.T, w *world) error {
			w.loaded.Store(newLoadedConfig(&config.Config{Groups: []config.Group{program("web", "run")}}))
			trial := w.NewTrial(t.Context(), TrialConfig{})
			defer trial.Close()
			trial.Update(func(string) bool { return true })
			return trial.Soak(t.Context(), time.Second)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			withHungLog(t, func(t *testing.T, w *world, thaw func() string) {
				if err := c.request(t, w); err != nil {
					t.Error(err)
				}
				expectText(t, "while the log hangs", w.states(), c.want)
				expectText(t, "the log", thaw(), "first")
			})
		})
	}
}

// TestRestartWaitsForHungLog checks that the next run starts when the output of the last one has been written.
func TestRestartWaitsForHungLog(t *testing.T) {
	withHungLog(t, func(t *testing.T, w *world, thaw func() string) {
		err := w.WriteStdin(t.Context(), ns("web"), []byte(", last"))
		synctest.Wait()
		err = errors.Join(err, w.StopProcess(t.Context(), byName, ns("web"), true),
			w.StartProcess(t.Context(), byName, ns("web"), false))
		if err != nil {
			t.Error(err)
		}
		time.Sleep(10 * time.Second)
		expectText(t, "while the log hangs", w.states(), "web STARTING")
		if w.CheckLogs(t.Context()) == nil {
			t.Error("an upgrade would begin, and lose the output of the last run")
		}
		expectText(t, "the log", thaw(), "first, last")
		time.Sleep(2 * time.Second)
		expectText(t, "afterwards", w.states(), "web RUNNING")
	})
}

func TestHungLogIsReported(t *testing.T) {
	withHungLog(t, func(t *testing.T, w *world, thaw func() string) {
		if got := w.UnresponsiveProcesses(t.Context()); !slices.Equal(got, []process.Namespec{ns("web")}) {
			t.Errorf("doctor names %v, want web", got)
		}
		for name, err := range map[string]error{
			"upgrade": w.CheckLogs(t.Context()),
			"clear":   w.ClearLogs(t.Context(), ns("web")),
			"reopen":  w.current.Load().all()[0].ReopenLogs(child.WithBusyTimeout(t.Context(), time.Second)),
		} {
			if !errors.Is(err, child.ErrUnresponsive) {
				t.Errorf("%s: got %v, want ErrSilent", name, err)
			}
		}
		expectText(t, "the log after a clear that has failed", thaw(), "first")
		if got := w.UnresponsiveProcesses(t.Context()); len(got) > 0 {
			t.Errorf("doctor still names %v", got)
		}
	})
}
