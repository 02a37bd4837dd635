package child

import (
	"context"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// subreaper makes orphans children of the test process, as the daemon does.
func subreaper(t *testing.T) {
	t.Helper()
	if err := realSystem().Subreaper(); err != nil {
		t.Fatal(err)
	}
}

var grandchildLine = regexp.MustCompile(`grandchild (\d+)\n`)

// grandchildren waits until n grandchildren have logged their pids and the last one is running.
func (b *bench) grandchildren(n int) (pids []int) {
	b.t.Helper()
	b.until("grandchild is up", func() bool {
		out := b.read("out")
		pids = nil
		for _, m := range grandchildLine.FindAllStringSubmatch(out, -1) {
			pid, _ := strconv.Atoi(m[1])
			pids = append(pids, pid)
		}
		return len(pids) == n && strings.Count(out, "up\n") == n
	})
	return pids
}

func (b *bench) until(what string, met func() bool) {
	b.t.Helper()
	if !wait.Poll(waitTimeout, met) {
		b.t.Fatalf("timeout: %s; log %s", what, b.logged())
	}
}

// lives reports whether a process is alive. The stop of a tree ends when its processes have exited, and the reaper may
// collect them only afterwards, so a zombie does not count.
func lives(pid int) bool {
	_, _, isAlive := leftover.Lookup(pid)
	return isAlive
}

// TestStopOfAGroup stops a leader that exits on SIGTERM while its child does not.
func TestStopOfAGroup(t *testing.T) {
	subreaper(t)
	for _, c := range []struct {
		name          string
		asGroup, kill bool
		survives      bool
	}{
		{"plain", false, false, true},
		{"killasgroup", false, true, false},
		{"stopasgroup and killasgroup", true, true, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			var pids []int
			survived := make(chan bool, 1)
			b := newBench(t, func(cfg *Config) {
				cfg.Spec.StopAsGroup, cfg.Spec.KillAsGroup, cfg.Spec.StopWaitSecs = c.asGroup, c.kill, 1
				notify := cfg.Notify
				cfg.Notify = func(change process.Change) {
					if notify(change); change.Info.State == process.Stopped {
						survived <- lives(pids[0])
					}
				}
			}, "parent", "stubborn")
			b.start()
			pids = b.grandchildren(1)
			if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
				t.Fatal(err)
			}
			b.await(process.Stopped)
			if got := <-survived; got != c.survives {
				t.Errorf("when STOPPED is told the grandchild lives: %v", got)
			}
			if got := b.states(); got != "STARTING RUNNING STOPPING STOPPED" {
				t.Error(got)
			}
			syscall.Kill(pids[0], syscall.SIGKILL)
		})
	}
}

// TestTimeLimitOfAGroup covers a run that exceeds its time limit while one of its processes ignores the stop
// signal.
func TestTimeLimitOfAGroup(t *testing.T) {
	subreaper(t)
	b := newBench(t, func(cfg *Config) {
		cfg.Spec.StopAsGroup, cfg.Spec.KillAsGroup, cfg.Spec.StopWaitSecs = true, true, 1
		cfg.Spec.TimeLimit, cfg.Spec.Autorestart = 5*time.Second, process.RestartNever
	}, "parent", "stubborn")
	b.start()
	pid := b.grandchildren(1)[0]
	if info := b.await(process.Exited); lives(pid) || info.Expected {
		t.Errorf("%+v, and the grandchild lives: %v", info, lives(pid))
	}
}

// TestStopOfSuspended checks that suspended processes are resumed so that they receive the stop signal.
func TestStopOfSuspended(t *testing.T) {
	subreaper(t)
	for _, c := range []struct {
		name    string
		asGroup bool
		command string
	}{
		{"process", false, ""},
		{"process group", true, ""},
		{"by stop_command", false, "/bin/sh -c 'kill -TERM $SUPERVISOR_PID'"},
	} {
		t.Run(c.name, func(t *testing.T) {
			play := []string{"stubborn"}
			if c.asGroup {
				play = []string{"parent", "stubborn"}
			}
			b := newBench(t, func(cfg *Config) {
				cfg.Spec.StopAsGroup, cfg.Spec.KillAsGroup, cfg.Spec.Hooks[process.StopCommand], cfg.Spec.HookTimeout = c.asGroup, c.asGroup, c.command, time.Minute
			}, play...)
			pid := b.start().PID
			b.until("all are up", func() bool { return strings.Contains(b.read("out"), "up\n") })
			if err := syscall.Kill(-pid, syscall.SIGSTOP); err != nil {
				t.Fatal(err)
			}
			b.until("it is suspended", (&osChild{pid: pid}).isSuspended)
			if err := b.Stop(t.Context(), intent.Command{}, false); err != nil {
				t.Fatal(err)
			}
			b.until("the signal is seen", func() bool { return strings.Contains(b.read("out"), "terminated\n") })
		})
	}
}

// TestOrphans checks that only the processes that have outlived their program are listed as orphans.
func TestOrphans(t *testing.T) {
	subreaper(t)
	b := newBench(t, func(cfg *Config) {
		cfg.Spec.Name, cfg.Spec.Autorestart = "lost", process.RestartNever
	}, "parent", "stubborn")
	b.start()
	pid := b.grandchildren(1)[0]
	defer syscall.Kill(pid, syscall.SIGKILL)
	found := func() (pids []int) {
		for _, o := range realSystem().Orphans() {
			if o.Group == "g" && o.Name == "lost" && strings.Contains(o.Command, "stubborn") {
				pids = append(pids, o.PID)
			}
		}
		return pids
	}
	if got := found(); len(got) > 0 {
		t.Errorf("%v are orphans of a program that runs", got)
	}
	b.until("the leader has ended", func() bool { return b.WriteStdin(t.Context(), []byte("\n")) != nil })
	b.await(process.Exited)
	if got := found(); len(got) != 1 || got[0] != pid {
		t.Errorf("found %v, want %d", got, pid)
	}
}

// TestLeaderThatEndsByItself covers a leader whose surviving child holds a resource that the next start needs.
func TestLeaderThatEndsByItself(t *testing.T) {
	subreaper(t)
	b := newBench(t, func(cfg *Config) {
		cfg.Spec.KillAsGroup, cfg.Spec.Autorestart = true, process.RestartNever
	}, "parent", "stubborn")
	end := func() {
		b.until("the leader has ended", func() bool { return b.WriteStdin(t.Context(), []byte("\n")) != nil })
		b.await(process.Exited)
	}
	b.start()
	first := b.grandchildren(1)[0]
	end()
	if !lives(first) {
		t.Error("what a leader leaves behind that ends by itself is killed at once")
	}
	b.start()
	if lives(first) {
		t.Error("it lives beside the next start")
	}
	second := b.grandchildren(2)[1]
	end()
	b.Close()
	<-b.Done()
	if lives(second) {
		t.Error("it lives when the process is not managed any more")
	}
}

// TestRestartOfAGroup covers the automatic restart after the group leader crashes.
func TestRestartOfAGroup(t *testing.T) {
	subreaper(t)
	b := newBench(t, func(cfg *Config) {
		cfg.Spec.KillAsGroup, cfg.Spec.Autorestart = true, process.RestartAlways
	}, "parent", "stubborn")
	b.start()
	first := b.grandchildren(1)[0]
	if err := b.Signal(t.Context(), syscall.SIGKILL); err != nil {
		t.Fatal(err)
	}
	b.grandchildren(2)
	if lives(first) {
		t.Error("the grandchild lives beside the next one")
	}
	ctx, cancel := context.WithTimeout(t.Context(), 10*time.Second)
	defer cancel()
	if err := b.Stop(ctx, intent.Command{}, false); err != nil {
		t.Error(err)
	}
}
