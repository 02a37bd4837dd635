package supervisor

import (
	"cmp"
	"context"
	"errors"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

// keeper is an in-memory DesiredStore that counts its saves.
type keeper struct {
	DesiredState
	saved int
}

func (k *keeper) Load() DesiredState { return k.DesiredState }

func (k *keeper) Save(w DesiredState) {
	k.DesiredState = w
	k.saved++
}

// TestWishes sends requests to one daemon, and checks which processes the next daemon starts.
func TestWishes(t *testing.T) {
	pool := func(n string) string {
		return section("pool", "run", "process_name=%(process_num)s", "numprocs="+n, "startsecs=0")
	}
	programs := section("on", "run", "startsecs=0") + section("off", "run", "startsecs=0", "autostart=false") +
		pool("1")
	cases := []struct {
		name  string
		do    func(context.Context, *world) error
		then  string // then is the next daemon's configuration, or "" for the same.
		want  string // want is the process states in the next daemon.
		saved int
	}{
		{"nothing", func(context.Context, *world) error { return nil }, "", "off STOPPED, on RUNNING, pool:0 RUNNING",
			0},
		{"a stop", func(ctx context.Context, w *world) error {
			return w.StopProcess(ctx, byName, ns("on"), true)
		}, "", "off STOPPED, on STOPPED, pool:0 RUNNING", 1},
		{"the host ends", func(ctx context.Context, w *world) error { return w.StopForHost(ctx) }, "",
			"off STOPPED, on RUNNING, pool:0 RUNNING", 0},
		{"a start", func(ctx context.Context, w *world) error {
			return w.StartProcess(ctx, byName, ns("off"), true)
		}, "", "off RUNNING, on RUNNING, pool:0 RUNNING", 1},
		{"a stop and a start", func(ctx context.Context, w *world) error {
			return errors.Join(w.StopProcess(ctx, byName, ns("on"), true), w.StartProcess(ctx, byName, ns("on"), true))
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING", 2},
		{"all are stopped", func(ctx context.Context, w *world) error {
			_, err := w.StopAll(ctx, byName, true)
			return err
		}, "", "off STOPPED, on STOPPED, pool:0 STOPPED", 1},
		{"a user stops all that he has", func(ctx context.Context, w *world) error {
			_, err := w.StopAll(caller.With(ctx, caller.Caller{User: "alice", Programs: "pool:*"}), byName, true)
			return err
		}, "", "off STOPPED, on RUNNING, pool:0 STOPPED", 1},
		{"a user starts a group that he has not", func(ctx context.Context, w *world) error {
			_, err := w.StartGroup(caller.With(ctx, caller.Caller{User: "alice", Programs: "pool:*"}), byName,
				"off", true)
			return err
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING", 0},
		{"a start that is refused", func(ctx context.Context, w *world) error {
			err := w.SetDisabled(ctx, "off", true)
			if started := w.StartProcess(ctx, byName, ns("off"), true); !errors.Is(started, process.ErrDisabled) {
				return started
			}
			return err
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING", 0},
		{"a group is started", func(ctx context.Context, w *world) error {
			_, err := w.StartGroup(ctx, byName, "off", true)
			return err
		}, "", "off RUNNING, on RUNNING, pool:0 RUNNING", 1},
		{"the cluster stops what a user has started", func(ctx context.Context, w *world) error {
			return errors.Join(w.StartProcess(ctx, byName, ns("off"), true),
				w.StopProcess(ctx, fromCluster, ns("on"), true),
				w.StopProcess(ctx, fromCluster, ns("off"), true))
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING", 2},
		{"a program is disabled and enabled", func(ctx context.Context, w *world) error {
			return errors.Join(w.SetDisabled(ctx, "on", true), w.StopProcess(ctx, byName, ns("on"), true),
				w.SetDisabled(ctx, "on", false))
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING", 2},
		{"a group is removed", func(ctx context.Context, w *world) error {
			return errors.Join(w.StopProcess(ctx, byName, ns("on"), true), w.RemoveGroup(ctx, "on"))
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING", 2},
		{"more processes", func(ctx context.Context, w *world) error {
			_, _, err := w.SetNumprocs(ctx, "pool", 2)
			return err
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING, pool:1 RUNNING", 1},
		{"more processes, and an update", func(ctx context.Context, w *world) error {
			_, _, err := w.SetNumprocs(ctx, "pool", 2)
			_, unread := w.Reread()
			return errors.Join(err, unread, w.UpdateGroup(ctx, "pool", func() {}))
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING", 2},
		{"more processes, and the group is removed", func(ctx context.Context, w *world) error {
			_, _, err := w.SetNumprocs(ctx, "pool", 2)
			_, stopped := w.StopGroup(ctx, byName, "pool", true)
			return errors.Join(err, stopped, w.RemoveGroup(ctx, "pool"))
		}, "", "off STOPPED, on RUNNING, pool:0 RUNNING", 4},
		{"more processes, and then the file has another number", func(ctx context.Context, w *world) error {
			_, _, err := w.SetNumprocs(ctx, "pool", 2)
			return err
		}, pool("3"), "pool:0 RUNNING, pool:1 RUNNING, pool:2 RUNNING", 2},
	}
	for _, c := range cases {
		t.Run(c.name, func(t *testing.T) {
			memory := &keeper{}
			daemon := func(programs string, f func(*testing.T, *world)) {
				path := filepath.Join(t.TempDir(), "supervisord.conf")
				if err := os.WriteFile(path, []byte("[supervisord]\n"+programs), 0o600); err != nil {
					t.Fatal(err)
				}
				cfg, err := config.Load(path, config.Flags{}, nil)
				if err != nil {
					t.Fatal(err)
				}
				inWorldOf(t, cfg, func(d *Deps) {
					d.Desired, d.Reload = memory, func() (*config.Config, error) { return cfg, nil }
				}, func(t *testing.T, w *world) {
					w.Start()
					f(t, w)
				})
			}
			daemon(programs, func(t *testing.T, w *world) {
				if err := c.do(t.Context(), w); err != nil {
					t.Fatal(err)
				}
			})
			daemon(cmp.Or(c.then, programs), func(t *testing.T, w *world) {
				expectText(t, "states", w.states(), c.want)
			})
			if memory.saved != c.saved {
				t.Errorf("it was saved %d times, not %d", memory.saved, c.saved)
			}
		})
	}
}

// TestWishedArguments checks that a process started with extra arguments gets them again after a daemon
// restart.
func TestWishedArguments(t *testing.T) {
	memory := &keeper{}
	for _, started := range []bool{false, true} {
		inWorldOf(t, &config.Config{Groups: []config.Group{program("p", "run", manual)}},
			func(d *Deps) { d.Desired = memory }, func(t *testing.T, w *world) {
				w.Start()
				if !started {
					if err := w.StartProcessArgs(t.Context(), byName, ns("p"), "--fast", true); err != nil {
						t.Fatal(err)
					}
				}
				if spawned := strings.Join(w.spawner.take(), " "); !strings.Contains(spawned, "spawn p --fast") {
					t.Errorf("spawned: %s", spawned)
				}
			})
	}
}

// TestWishForARemovedProcess checks that a slow request does not affect the desired state of a new process with
// the same name.
func TestWishForARemovedProcess(t *testing.T) {
	wishes := &keeper{}
	remember := func(d *Deps) { d.Desired, d.Jobs = wishes, &jobKeeper{} }
	inWorldOf(t, &config.Config{Groups: []config.Group{job("a", "exit 0 1", "@every 10s")}}, remember,
		func(t *testing.T, w *world) {
			w.Start()
			m, _ := w.current.Load().find(ns("a"))
			ctx := t.Context()
			for _, change := range []func() error{
				func() error { return errors.Join(w.RemoveGroup(ctx, "a"), w.AddGroup(ctx, "a")) },
				func() error {
					w.loaded.Store(newLoadedConfig(&config.Config{Groups: []config.Group{groupOf("a", 999,
						job("a", "exit 0 2", "@every 5s").Specs[0], member1("b", "run"))}}))
					return w.UpdateGroup(ctx, "a", func() {})
				},
			} {
				if err := change(); err != nil {
					t.Fatal(err)
				}
				w.recordDesiredRun(ctx, byName, false, m)
				if m, _ = w.current.Load().find(ns("a")); m.Info().NextRun.IsZero() || w.jobs.get("a").Stopped ||
					len(wishes.Processes) > 0 {
					t.Errorf("next run %v, %v, wishes %v", m.Info().NextRun, w.jobs.get("a"), wishes.Processes)
				}
			}
		})
}
