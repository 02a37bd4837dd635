package leases

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
)

// folders has a folder for each lease of this node. Its path follows from the node, so a later image or daemon finds the leases.
type folders struct {
	base *base.Base
	path string
}

// locateFolders prefers a place in memory. The times in the folders mean nothing after a reboot, so the path is a
// prefix for the node and the id of the boot.
func locateFolders(b *base.Base) (f folders, prefix string) {
	parent := cmp.Or(os.Getenv("XDG_RUNTIME_DIR"), b.State.Path(""))
	if unix.Access("/run", unix.W_OK) == nil {
		parent = "/run"
	}
	boot, _ := os.ReadFile("/proc/sys/kernel/random/boot_id") // the watchdog needs /proc, and fails without it
	node := sha256.Sum256([]byte(b.Cluster.Options.Self + b.State.Path("")))
	prefix = filepath.Join(parent, fmt.Sprintf("supvisors-leases-%.6x-", node))
	return folders{base: b, path: fmt.Sprintf("%s%.8s", prefix, boot)}, prefix
}

// openFolders locates the folders, and removes those of earlier boots.
func openFolders(b *base.Base) folders {
	f, prefix := locateFolders(b)
	others, _ := filepath.Glob(prefix + "*")
	for _, path := range others {
		if path != f.path {
			_ = os.RemoveAll(path) // else it stays, and does no harm
		}
	}
	return f
}

func (f folders) of(name string) fence.Folder {
	return fence.Folder(filepath.Join(f.path, "p-"+url.PathEscape(name)))
}

func (f folders) make(name string) (fence.Folder, error) {
	var err error
	if filepath.Dir(f.path) == f.base.State.Path("") {
		err = f.base.State.Claim()
	}
	if err == nil {
		err = errors.Join(os.MkdirAll(f.path, 0o755), os.Chmod(f.path, 0o755), f.of(name).Make())
	}
	return f.of(name), err
}

// names returns the processes that have a folder.
func (f folders) names() (names []string) {
	entries, _ := os.ReadDir(f.path) // there may be none
	for _, e := range entries {
		if name, err := url.PathUnescape(strings.TrimPrefix(e.Name(), "p-")); err == nil {
			names = append(names, name)
		}
	}
	return names
}

// seizedFile marks a process that runs without a lease, for the next image.
func (f folders) seizedFile(name string) string { return filepath.Join(string(f.of(name)), "seized") }

func (f folders) close() { _ = os.Remove(f.path) } // it is refused while a lease is left

// watchdog is the process that kills those of a lease.
type watchdog struct {
	child child.Child
	ended atomic.Bool
	nudge func()
}

// Ready implements child.Sink.
func (*watchdog) Ready(child.Stream) {}

// Exited implements child.Sink.
func (w *watchdog) Exited(syscall.WaitStatus) {
	w.ended.Store(true)
	w.nudge()
}

func (p *Part) startWatchdog(folder fence.Folder, tripwire *fence.Tripwire) (w *watchdog, err error) {
	w = &watchdog{nudge: p.nudge}
	ctx, cancel := context.WithTimeout(context.Background(), p.lease/10)
	defer cancel()
	w.child, err = p.base.Children.Spawn(ctx, child.Command{
		Path:    child.Self(),
		Args:    []string{"supvisors", fence.WatchdogCommand, string(folder)},
		Env:     []string{"GOMAXPROCS=1"},
		Dir:     "/",
		UID:     -1,
		Umask:   -1,
		Stdin:   tripwire.File(),
		Discard: [3]bool{true, true, true},
	}, w)
	if err != nil {
		return nil, fmt.Errorf("its watchdog cannot be started: %w", err)
	}
	w.child.Close(child.Stdin)
	return w, nil
}

func (w *watchdog) stop() {
	if w != nil {
		_ = w.child.Kill(syscall.SIGKILL, false) // an error means that it has ended
	}
}
