package sandbox

import (
	"io/fs"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/testutil/wait"
)

const timeout = time.Minute

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// useSystem overrides ThisSystem until the test ends. It returns a directory that stands in for /tmp.
func useSystem(t *testing.T, system System) (tmp string) {
	realSystem, realTmp := ThisSystem, tmpFolders
	t.Cleanup(func() { ThisSystem, tmpFolders = realSystem, realTmp })
	ThisSystem, tmpFolders = func() System { return system }, []string{t.TempDir()}
	return tmpFolders[0]
}

func newKeeper(state string) *Manager {
	return NewManager(Config{
		Daemon: state,
		State:  func() (string, error) { return state, nil },
		Log:    slog.New(slog.DiscardHandler),
	})
}

func newSpec(name string, p process.Protection) *process.Spec {
	spec := &process.Spec{}
	spec.Group, spec.Name, spec.UID, spec.Protection = name, name, -1, p
	return spec
}

// start begins a run and makes its folders.
func start(t *testing.T, k *Manager, spec *process.Spec) *Run {
	t.Helper()
	run := k.Begin(spec, false)
	_, _, err := run.Prepare()
	must(t, err)
	return run
}

// end ends a run and waits for the removal of its folders.
func end(run *Run) {
	run.End()
	run.manager.Wait(timeout)
}

// wantTree compares the paths below a folder with a list that is separated by spaces.
func wantTree(t *testing.T, dir, want string) {
	t.Helper()
	var got []string
	must(t, fs.WalkDir(os.DirFS(dir), ".", func(path string, _ fs.DirEntry, err error) error {
		got = append(got, path)
		return err
	}))
	if !slices.Equal(got[1:], strings.Fields(want)) {
		t.Errorf("got the files %q, want %q", got[1:], want)
	}
}

// isPinned tests the lock that systemd-tmpfiles checks before it cleans a directory.
func isPinned(t *testing.T, path string) bool {
	t.Helper()
	dir, err := os.Open(path)
	must(t, err)
	defer dir.Close()
	return syscall.Flock(int(dir.Fd()), syscall.LOCK_EX|syscall.LOCK_NB) == syscall.EWOULDBLOCK
}

func TestRefusedOptionFailsTheRun(t *testing.T) {
	useSystem(t, System{})
	for option, p := range map[string]process.Protection{
		"protect":     {Protect: true},
		"writable":    {Writable: []string{"/srv"}},
		"private_tmp": {PrivateTmp: true},
		"groups":      {Groups: []int{1}},
	} {
		_, _, err := newKeeper(t.TempDir()).Begin(newSpec("web", p), false).Prepare()
		if refusal, ok := err.(*Error); !ok || refusal.Option != option {
			t.Errorf("%s: got the error %v, want a refusal of this option", option, err)
		}
		if got := InForce(&p); got != nil {
			t.Errorf("%s: got %q in force, want nothing", option, got)
		}
	}
}

func TestRuntimeFolderGoesWithLastRun(t *testing.T) {
	useSystem(t, System{})
	state := t.TempDir()
	k, p := newKeeper(state), process.Protection{State: []string{"db"}, Runtime: []string{"web"}}
	first, second := start(t, k, newSpec("first", p)), start(t, k, newSpec("second", p))
	_, variables, _ := first.Prepare()
	want := []string{"STATE_DIRECTORY=" + state + "/lib/db", "RUNTIME_DIRECTORY=" + state + "/run/web"}
	if !slices.Equal(variables, want) {
		t.Errorf("got the variables %q, want %q", variables, want)
	}
	must(t, os.WriteFile(state+"/run/web/pid", nil, 0o644))
	end(first)
	wantTree(t, state, "lib lib/db run run/web run/web/pid")
	end(second)
	wantTree(t, state, "lib lib/db run")
	if _, _, err := second.Prepare(); err == nil {
		t.Error("a run that has ended was prepared again")
	}
}

// hold opens a socket as the daemon does, and returns a function that drops it.
func hold(t *testing.T, k *Manager, spec *process.Spec, path string) (drop func()) {
	t.Helper()
	held := k.HoldSocket(spec, process.Socket{Network: "unix", Address: path})
	must(t, held.MakeFolder())
	t.Chdir(filepath.Dir(path)) // The whole path may be too long for a socket.
	ln, err := net.ListenUnix("unix", &net.UnixAddr{Name: filepath.Base(path)})
	must(t, err)
	ln.SetUnlinkOnClose(false)
	must(t, ln.Close())
	return func() {
		must(t, os.Remove(path))
		held.Release()
	}
}

func TestHeldSocketOutlastsRuns(t *testing.T) {
	useSystem(t, System{})
	state := t.TempDir()
	k, spec := newKeeper(state), newSpec("web", process.Protection{Runtime: []string{"web"}})
	drop := hold(t, k, spec, state+"/run/web/sockets/http")
	run := start(t, k, spec)
	must(t, os.MkdirAll(state+"/run/web/cache/old", 0o755))
	must(t, os.WriteFile(state+"/run/web/sockets/pid", nil, 0o644))
	end(run)
	wantTree(t, state, "run run/web run/web/sockets run/web/sockets/http")
	drop()
	wantTree(t, state, "run")
}

func TestDroppedSocketLeavesFolderOfRun(t *testing.T) {
	useSystem(t, System{})
	state := t.TempDir()
	k, spec := newKeeper(state), newSpec("web", process.Protection{Runtime: []string{"web"}})
	run := start(t, k, spec)
	hold(t, k, spec, state+"/run/web/http")()
	wantTree(t, state, "run run/web")
	end(run)
	wantTree(t, state, "run")
}

func TestPrivateTmpIsPinnedAcrossUpgrade(t *testing.T) {
	tmp := useSystem(t, System{Root: true, Mounts: true})
	state, spec := t.TempDir(), newSpec("web", process.Protection{PrivateTmp: true})
	before := start(t, newKeeper(state), spec)
	socket, _ := before.HostPath(tmp + "/app.sock")
	outer := filepath.Dir(filepath.Dir(socket))
	if filepath.Dir(outer) != tmp || !isPinned(t, outer) {
		t.Fatalf("%s is not in a pinned folder of %s", socket, tmp)
	}
	if got, ok := before.HostPath("/srv/app.sock"); got != "/srv/app.sock" || !ok {
		t.Errorf("got %q, %v for a path outside /tmp, want the same path", got, ok)
	}

	before.tmp.Load().unpin() // The exec of an upgrade closes the descriptors.
	after := newKeeper(state).Begin(spec, true)
	wait.Until(t, timeout, "the run finds its /tmp", func() bool {
		got, _ := after.HostPath(tmp + "/app.sock")
		return got == socket
	})
	if !isPinned(t, outer) {
		t.Error("the folder is not pinned after the upgrade")
	}
	end(after)
	wantTree(t, tmp, "")
	if err := after.tmp.Load().pins[0].Close(); err == nil {
		t.Error("the descriptor of the lock has outlasted the run")
	}
}

func TestSweepRemovesOnlyOwnOrphans(t *testing.T) {
	tmp := useSystem(t, System{Root: true, Mounts: true})
	state, p := t.TempDir(), process.Protection{PrivateTmp: true}
	killed := newKeeper(state)
	runs := map[string]*Run{
		"orphan":  start(t, killed, newSpec("orphan", p)),
		"kept":    start(t, killed, newSpec("kept", p)),
		"foreign": start(t, newKeeper(t.TempDir()), newSpec("orphan", p)),
	}
	next := newKeeper(state)
	inherited := next.Begin(newSpec("kept", p), true)
	wait.Until(t, timeout, "the kept run finds its /tmp", func() bool { return inherited.tmp.Load() != nil })
	next.Sweep()
	next.Wait(timeout)
	for name, run := range runs {
		path, _ := run.HostPath(tmp + "/file")
		if _, err := os.Stat(filepath.Dir(path)); (err != nil) != (name == "orphan") {
			t.Errorf("%s: got the error %v for its /tmp", name, err)
		}
	}
}
