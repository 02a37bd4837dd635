package child

import (
	"context"
	"crypto/rand"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/cgroup"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// beats is a script that keeps appending to a file, and has a detached descendant that does so too.
const beats = `beat='while echo >>$0; do sleep 0.01; done'
(setsid sh -c "$beat" $0-detached &)
exec sh -c "$beat" $0`

// beatCommand returns the command of an app. If owner is "", it gets no cgroup.
func beatCommand(dir, name, owner string) Command {
	return Command{
		Path: "/bin/sh", Args: []string{"sh", "-c", beats, filepath.Join(dir, name)}, Env: os.Environ(),
		UID: -1, Umask: -1, Owner: owner, app: dir, tracksTree: true,
	}
}

// beatingApp is an app that is named after its folder.
type beatingApp struct {
	*bench
	*AppProcesses
	owner string
}

func withBeatingApp(t *testing.T, f func(*testing.T, beatingApp)) {
	subreaper(t)
	for name, owner := range map[string]string{"freezer": rand.Text(), "signals": ""} {
		t.Run(name, func(t *testing.T) {
			if owner != "" {
				dir, _ := realSystem().cgroups.Make(owner, process.Cgroup{})
				t.Cleanup(func() { os.Remove(dir) })
				if !cgroup.CanFreeze(dir) {
					t.Skip("needs a cgroup v2 that this process may divide")
				}
			}
			dir := t.TempDir()
			a := beatingApp{bench: &bench{t: t, dir: dir}, AppProcesses: realSystem().App(dir), owner: owner}
			t.Cleanup(func() {
				a.until("the app has ended", func() bool {
					rest := a.Find()
					for _, p := range rest {
						p.Signal(syscall.SIGKILL)
					}
					return len(rest) == 0
				})
			})
			f(t, a)
		})
	}
}

func (a beatingApp) mustSpawn(cmd Command) Child {
	a.t.Helper()
	c, err := realSystem().Spawn(a.t.Context(), cmd, newCommandSink())
	if err != nil {
		a.t.Fatal(err)
	}
	a.t.Cleanup(func() { c.Close(Stdin); c.Close(Stdout); c.Close(Stderr) })
	return c
}

func (a beatingApp) awaitBeats(name string) {
	a.t.Helper()
	for _, file := range []string{name, name + "-detached"} {
		before := len(a.read(file))
		a.until(file+" beats", func() bool { return len(a.read(file)) > before+2 })
	}
}

func TestPauseHaltsWholeApp(t *testing.T) {
	withBeatingApp(t, func(t *testing.T, a beatingApp) {
		web := a.mustSpawn(beatCommand(a.dir, "web", a.owner))
		hook := beatCommand(a.dir, "hook", "")
		hook.tracksTree = false
		a.mustSpawn(hook)
		a.awaitBeats("web")
		a.awaitBeats("hook")
		pids, resume, err := a.Pause(t.Context(), time.Hour)
		if err != nil || len(pids) < 4 || !slices.Contains(pids, web.PID()) {
			t.Fatalf("got the pids %v and the error %v", pids, err)
		}
		if isStopped := leftover.Stopped(web.PID()); isStopped != (a.owner == "") {
			t.Errorf("a signal has stopped the replica: %v", isStopped)
		}
		state := func() string {
			return fmt.Sprint(a.now(), len(a.read("web")+a.read("web-detached")+a.read("hook")+a.read("hook-detached")))
		}
		before := state()
		ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond)
		defer cancel()
		if _, err := realSystem().Spawn(ctx, hook, newCommandSink()); !errors.Is(err, context.DeadlineExceeded) {
			t.Errorf("a start during the pause has the result %v", err)
		}
		if after := state(); after != before {
			t.Errorf("the app's clock and beats have changed from %s to %s", before, after)
		}
		if err := errors.Join(resume(), resume()); err != nil {
			t.Error(err)
		}
		a.awaitBeats("web")
		a.awaitBeats("hook")
	})
}

func TestPauseEndsByItself(t *testing.T) {
	withBeatingApp(t, func(t *testing.T, a beatingApp) {
		a.mustSpawn(beatCommand(a.dir, "web", a.owner))
		_, resume, err := a.Pause(t.Context(), 200*time.Millisecond)
		a.awaitBeats("web")
		if err == nil { // Under load, the limit can pass before the app has halted.
			err = resume()
		}
		if !errors.Is(err, ErrPauseTooLong) {
			t.Errorf("got %v", err)
		}
	})
}

func TestPauseNoticesOtherSignals(t *testing.T) {
	withBeatingApp(t, func(t *testing.T, a beatingApp) {
		web := a.mustSpawn(beatCommand(a.dir, "web", a.owner))
		a.awaitBeats("web")
		_, resume, err := a.Pause(t.Context(), time.Hour)
		if err != nil {
			t.Fatal(err)
		}
		_ = web.Kill(syscall.SIGCONT, false)
		if err := resume(); (err == nil) != (a.owner != "") {
			t.Errorf("got %v", err)
		}
	})
}

// pauseForever plays a daemon that has paused an app. args are the app's folder, and its cgroup or "".
func pauseForever(args []string) {
	ctx, dir := context.Background(), args[0]
	cmd := beatCommand(dir, "web", "")
	cmd.cgroup, cmd.Await = args[1], true
	_, err := realSystem().Spawn(ctx, cmd, newCommandSink())
	if err == nil {
		_, _, err = realSystem().App(dir).Pause(ctx, time.Hour)
	}
	_ = os.WriteFile(filepath.Join(dir, "paused"), fmt.Append(nil, err), 0o600)
	fakeprog.Idle()
}

func TestPausedAppOutlivesDaemon(t *testing.T) {
	withBeatingApp(t, func(t *testing.T, a beatingApp) {
		group := ""
		if a.owner != "" {
			group, _ = realSystem().cgroups.Make(a.owner, process.Cgroup{})
		}
		// The daemon gets a session of its own, as under systemd. Its orphans are found by their environment.
		daemon := a.mustSpawn(Command{
			Path: Self(), Args: []string{"daemon", "play", "pause", a.dir, group},
			Env: append(os.Environ(), "SUPERVISOR_GROUP_NAME="+a.dir), UID: -1, Umask: -1, app: a.dir,
		})
		a.until("the app is paused", func() bool { return a.read("paused") != "" })
		if result := a.read("paused"); result != "<nil>" {
			t.Fatal(result)
		}
		_ = daemon.Kill(syscall.SIGKILL, false)
		a.awaitBeats("web")
	})
}

func TestAdmitApp(t *testing.T) {
	for _, preStart := range []string{"", "touch ran"} {
		b := newBench(t, func(c *Config) {
			c.Spec.Directory = filepath.Dir(c.Spec.Stdout.File)
			c.Spec.App = process.App{Name: "refused", Folder: c.Spec.Directory + "/releases/1", UID: -1}
			c.Spec.Command, c.Spec.StartRetries = "touch ran", 0
			c.Spec.Hooks[process.PreStart], c.Spec.HookTimeout = preStart, time.Hour
			c.AdmitApp = func(string) error { return errors.New("the data is elsewhere") }
		})
		_ = b.AutoStart(t.Context())
		b.await(process.Fatal)
		if _, err := os.Stat(b.dir + "/ran"); err == nil || !strings.Contains(b.logged(), "the data is elsewhere") {
			t.Errorf("pre_start=%s: a command has run, or the reason is missing: %s", preStart, b.logged())
		}
	}
}
