package child

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// apart is a System that makes no cgroups.
type apart struct{ *System }

func (s apart) Spawn(ctx context.Context, cmd Command, sink Sink) (Child, error) {
	cmd.Owner = ""
	return s.System.Spawn(ctx, cmd, sink)
}

// held is a System whose children never report that their descendants have exited.
type held struct{ *System }

func (s held) Spawn(ctx context.Context, cmd Command, sink Sink) (Child, error) {
	c, err := s.System.Spawn(ctx, cmd, sink)
	return heldChild{c.(*osChild)}, err
}

type heldChild struct{ *osChild }

func (heldChild) killTree(string, string, func()) {}

// runs reports whether a process is still alive. A zombie counts as exited.
func runs(pid int) bool {
	_, _, ok := leftover.Lookup(pid)
	return ok
}

// flight starts a program whose child detaches itself by the shell command how, and returns that child's pid.
// The child's parent exits, unless how contains %s to place the child's command.
func flight(t *testing.T, spawner Spawner, how string, change func(*process.Spec)) (*bench, int) {
	t.Helper()
	subreaper(t)
	b := newBench(t, func(c *Config) {
		dir := filepath.Dir(c.Spec.Stdout.File)
		script := filepath.Join(dir, "program")
		if !strings.Contains(how, "%s") {
			how = "(" + how + " %s &)"
		}
		text := "cd " + dir + "\n" + fmt.Sprintf(how, "/bin/sh -c 'echo $$ > new; mv new fled; exec sleep 1000'") +
			"\nuntil test -e fled; do sleep 0.01; done\nexec sleep 1000\n"
		if err := os.WriteFile(script, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		c.Spec.Command, c.Spec.KillTree, c.Spawner = "/bin/sh "+script, true, spawner
		if change != nil {
			change(c.Spec)
		}
	})
	b.start()
	b.until("the child has fled", func() bool { return b.read("fled") != "" })
	pid, err := strconv.Atoi(strings.TrimSpace(b.read("fled")))
	if err != nil || !runs(pid) {
		t.Fatal(pid, err)
	}
	t.Cleanup(func() { syscall.Kill(pid, syscall.SIGKILL) })
	return b, pid
}

// TestKillTree checks that detached descendants are dead by the time the exit of the program is reported.
func TestKillTree(t *testing.T) {
	inCgroup := realSystem()
	dir, err := inCgroup.cgroups.Make("try", process.Cgroup{})
	if err == nil {
		os.Remove(dir)
	}
	for _, c := range []struct {
		name, how string
		spawner   Spawner
	}{
		{"another session", "setsid", apart{inCgroup}},
		{"the same group, without an environment", "env -i", apart{inCgroup}},
		{"another session, without an environment", "setsid env -i", inCgroup},
	} {
		t.Run(c.name, func(t *testing.T) {
			if c.spawner == inCgroup && err != nil {
				t.Skip("needs a cgroup v2 that this process may divide: ", err)
			}
			for _, killAsGroup := range []bool{false, true} {
				b, pid := flight(t, c.spawner, c.how, func(s *process.Spec) {
					s.KillAsGroup, s.StopWaitSecs = killAsGroup, 1
				})
				if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
					t.Fatal(err)
				}
				b.await(process.Stopped)
				if runs(pid) {
					t.Errorf("%d outlives the stop", pid)
				}
				if b.states() != "STARTING RUNNING STOPPING STOPPED" {
					t.Error(b.states())
				}

				b, pid = flight(t, c.spawner, c.how, func(s *process.Spec) { s.KillAsGroup = killAsGroup })
				if err := b.Signal(t.Context(), syscall.SIGKILL); err != nil {
					t.Fatal(err)
				}
				b.await(process.Exited)
				if runs(pid) {
					t.Errorf("%d outlives the end of the program", pid)
				}
			}
		})
	}
	if left, _ := filepath.Glob(filepath.Join(filepath.Dir(dir),
		"supvisors-"+strconv.Itoa(os.Getpid())+"-*")); err == nil && left != nil {
		t.Errorf("cgroups are left: %q", left)
	}
}

// TestKillTreeByParent covers a descendant without a cgroup that has a new session and an empty environment, so
// that only its parent identifies it.
func TestKillTreeByParent(t *testing.T) {
	for _, command := range []string{"", "/bin/sh -c 'kill $SUPERVISOR_PID'"} {
		b, pid := flight(t, apart{realSystem()}, "setsid env -i %s &", func(s *process.Spec) {
			s.Hooks[process.StopCommand], s.HookTimeout = command, time.Minute
		})
		if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
			t.Fatal(err)
		}
		b.await(process.Stopped)
		if runs(pid) {
			t.Errorf("%d outlives the stop by %q", pid, command)
		}
	}
}

// TestKillTreeOfOthers checks that kill_tree spares processes with another name or in another group.
func TestKillTreeOfOthers(t *testing.T) {
	_, other := flight(t, apart{realSystem()}, "setsid", func(s *process.Spec) { s.Name = "q" })
	_, same := flight(t, apart{realSystem()}, "setsid", func(s *process.Spec) { s.Group = "h" })
	b, _ := flight(t, apart{realSystem()}, "setsid", nil)
	if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
		t.Fatal(err)
	}
	b.await(process.Stopped)
	if !runs(other) || !runs(same) {
		t.Error("descendants of another process were killed")
	}
}

// TestUpgradeAmidKillTree checks that the killing of descendants continues after an in-place upgrade.
func TestUpgradeAmidKillTree(t *testing.T) {
	b, pid := flight(t, held{realSystem()}, "setsid", nil)
	leader := b.Info().PID
	if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
		t.Fatal(err)
	}
	b.until("the leader has gone", func() bool { return !runs(leader) })
	var saved Saved
	b.until("its end is known", func() bool {
		rest := false
		_ = b.call(t.Context(), func() error { rest = b.survivors != nil; return nil })
		return rest
	})
	saved, err := b.Freeze(t.Context())
	if err != nil {
		t.Fatal(err)
	}
	b.run(Config{
		Spec:   b.spec,
		Shared: &Shared{Spawner: realSystem(), Logger: b.cfg.Logger},
		Notify: b.notify,
		Saved:  &saved,
	})
	b.await(process.Stopped)
	if runs(pid) {
		t.Errorf("%d outlives the stop", pid)
	}
}
