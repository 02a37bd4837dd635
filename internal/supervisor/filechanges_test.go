package supervisor

import (
	"context"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
)

// watchedFile is a file for restart_on_change in a synctest bubble.
type watchedFile struct {
	t       *testing.T
	path    string
	watcher *filewatch.Watcher
	size    atomic.Int64
}

func newWatchedFile(t *testing.T) *watchedFile {
	return &watchedFile{t: t, path: filepath.Join(t.TempDir(), "settings")}
}

func (f *watchedFile) install(d *Deps) {
	f.watcher = filewatch.NewManual(slog.New(slog.DiscardHandler))
	d.Files = f.watcher
}

func (f *watchedFile) edit() {
	if err := os.WriteFile(f.path, make([]byte, f.size.Add(1)), 0o600); err != nil {
		f.t.Error(err)
	}
	f.watcher.Changed(f.path)
}

// withWatcher runs test with a Supervisor that has started the program p, which watches a file.
func withWatcher(t *testing.T, command string, change func(*process.Spec), test func(*world, *watchedFile)) {
	file := newWatchedFile(t)
	watches := func(s *process.Spec) { s.OnChange = []string{file.path} }
	cfg := &config.Config{Groups: []config.Group{program("p", command, watches, change)}}
	inWorldOf(t, cfg, file.install, func(_ *testing.T, w *world) {
		w.Start()
		test(w, file)
	})
}

// spawnsWithin lets time pass, and returns the number of spawns since the last look at the spawner's transcript.
func (w *world) spawnsWithin(d time.Duration) int {
	time.Sleep(d)
	return strings.Count(strings.Join(w.spawner.take(), "\n"), "spawn ")
}

func TestFileChangeStartsFatalProcess(t *testing.T) {
	for name, stop := range map[string]func(context.Context, *world){
		"stop":     func(ctx context.Context, w *world) { _ = w.StopProcess(ctx, byName, ns("p"), true) },
		"stop all": func(ctx context.Context, w *world) { _, _ = w.StopAll(ctx, intent.Command{Via: intent.ByAll}, true) },
	} {
		t.Run(name, func(t *testing.T) {
			withWatcher(t, "exit 1 0", retries(0), func(w *world, file *watchedFile) {
				w.spawnsWithin(time.Minute)
				for range 3 {
					file.edit()
					if got := w.spawnsWithin(time.Minute); got != 1 {
						t.Errorf("a change has started the FATAL process %d times, want 1", got)
					}
				}
				stop(w.t.Context(), w)
				file.edit()
				if got := w.spawnsWithin(time.Minute); got != 0 {
					t.Errorf("a change has started the stopped process %d times", got)
				}
			})
		})
	}
}

func TestOwnWritesDoNotStartFatalProcessForEver(t *testing.T) {
	withWatcher(t, "exit 1 0", func(s *process.Spec) { s.StartRetries, s.Autostart = 0, false },
		func(w *world, file *watchedFile) {
			w.spawner.spawned = file.edit
			_ = w.StartProcess(w.t.Context(), byName, ns("p"), true)
			if got := w.spawnsWithin(time.Hour); got != 2 {
				t.Errorf("got %d starts, want 2", got)
			}
			file.edit()
			if got := w.spawnsWithin(time.Hour); got == 0 {
				t.Error("a user's change has not started the process")
			}
		})
}

func TestChangeSignalWaitsForStart(t *testing.T) {
	withWatcher(t, "stubborn", func(s *process.Spec) { s.StartSecs, s.ChangeSignal = 10, syscall.SIGHUP },
		func(w *world, file *watchedFile) {
			for range 2 {
				file.edit()
				time.Sleep(3 * time.Second)
			}
			time.Sleep(time.Minute)
			expect(t, "signals", w.spawner.take(), []string{"0.0 spawn p", "10.0 SIGHUP p"})
		})
}

// A change that has not been acted on stays out of the state that an upgrade in place hands over.
func TestPendingChangeIsNotSaved(t *testing.T) {
	withWatcher(t, "stubborn", func(s *process.Spec) { s.StartSecs, s.ChangeSignal = 10, syscall.SIGHUP },
		func(w *world, file *watchedFile) {
			file.edit()
			time.Sleep(5 * time.Second)
			m := w.current.Load().all()[0]
			if known, saved := m.files.Known(), m.stopWatchingFiles(); len(known) != 1 || saved == nil || len(saved) != 0 {
				t.Errorf("the watcher knows %v, and %v is saved; want the new file only in the former", known, saved)
			}
		})
}

// oneAtATime is a scheduler that grants one stop at a time.
type oneAtATime struct {
	ReplicaScheduler
	turn chan struct{}
}

func (o oneAtATime) ClaimStops(
	ctx context.Context, names []process.Namespec, _ process.BatchTerms, _ func(process.Namespec, string),
) ([]process.Namespec, func(), error) {
	select {
	case o.turn <- struct{}{}:
		return names, func() { <-o.turn }, nil
	case <-ctx.Done():
		return nil, nil, ctx.Err()
	}
}

func TestFileChangeRestartsReplicasInTurn(t *testing.T) {
	file := newWatchedFile(t)
	programs := "[group:g]\nprograms=web\n[program:web]\ncommand=run\nreplicas=3\nstartsecs=0\nrestart_on_change=" + file.path
	withReplicas(t, programs, func(_ *config.Config, d *Deps) {
		file.install(d)
		d.Replicas = oneAtATime{ReplicaScheduler: d.Replicas, turn: make(chan struct{}, 1)}
	}, func(t *testing.T, w *replicaWorld) {
		w.run(0, 1, 2)
		w.must(w.StopReplica(t.Context(), ns("g:web_1")))
		file.edit()
		time.Sleep(500 * time.Millisecond)
		for second, want := range []int{1, 1, 0, 0} {
			if got := w.spawnsWithin(time.Second); got != want {
				t.Errorf("second %d: got %d restarts, want %d", second, got, want)
			}
		}
		expectText(t, "states", w.states(), "g:web_0 RUNNING, g:web_1 STOPPED, g:web_2 RUNNING")
	})
}
