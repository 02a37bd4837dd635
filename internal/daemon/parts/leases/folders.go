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

	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/procstat"
)

// folders manages the directory that contains one folder for each lease of this node. The path is derived from
// the node's identity, so that the daemon finds its leases after a restart or an upgrade.
type folders struct {
	deps *Deps
	path string
}

// locateFolders chooses the directory for lease folders, preferably on a memory file system. The path consists
// of a prefix for the node and the boot ID, because the times stored in the folders are meaningless after a
// reboot.
func locateFolders(deps *Deps) (f folders, prefix string) {
	parent := cmp.Or(os.Getenv("XDG_RUNTIME_DIR"), deps.State.Path(""))
	if unix.Access("/run", unix.W_OK) == nil {
		parent = "/run"
	}
	// The error is ignored, because the watchdog also needs /proc and reports its absence.
	boot, _ := procstat.BootID()
	node := sha256.Sum256([]byte(deps.Cluster.Options.Self + deps.State.Path("")))
	prefix = filepath.Join(parent, fmt.Sprintf("supvisors-leases-%.6x-", node))
	return folders{deps: deps, path: fmt.Sprintf("%s%.8s", prefix, boot)}, prefix
}

// openFolders locates the directory for lease folders, and removes the directories of earlier boots.
func openFolders(deps *Deps) folders {
	f, prefix := locateFolders(deps)
	others, _ := filepath.Glob(prefix + "*")
	for _, path := range others {
		if path != f.path {
			_ = os.RemoveAll(path) // A directory that cannot be removed does no harm.
		}
	}
	return f
}

func (f folders) folderOf(name string) fence.Folder {
	return fence.Folder(filepath.Join(f.path, "p-"+url.PathEscape(name)))
}

func (f folders) create(name string) (fence.Folder, error) {
	var err error
	if filepath.Dir(f.path) == f.deps.State.Path("") {
		err = f.deps.State.Claim()
	}
	if err == nil {
		err = errors.Join(os.MkdirAll(f.path, 0o755), os.Chmod(f.path, 0o755), f.folderOf(name).Make())
	}
	return f.folderOf(name), err
}

// names returns the names of the processes that have a lease folder.
func (f folders) names() (names []string) {
	entries, _ := os.ReadDir(f.path) // The directory may not exist yet.
	for _, e := range entries {
		if name, err := url.PathUnescape(strings.TrimPrefix(e.Name(), "p-")); err == nil {
			names = append(names, name)
		}
	}
	return names
}

// seizedFile returns the path of the marker file for a process that was forced to run without a lease. The
// marker survives an in-place upgrade.
func (f folders) seizedFile(name string) string {
	return filepath.Join(string(f.folderOf(name)), "seized")
}

// close removes the directory of the lease folders, unless a lease remains in it.
func (f folders) close() { _ = os.Remove(f.path) }

// watchdog is a helper process that kills the processes of a lease when the lease expires.
type watchdog struct {
	child    child.Child
	ended    atomic.Bool
	wakeLoop func()
}

// Ready implements child.Sink.
func (*watchdog) Ready(child.Stream) {}

// Exited implements child.Sink.
func (w *watchdog) Exited(syscall.WaitStatus) {
	w.ended.Store(true)
	w.wakeLoop()
}

func (p *Part) startWatchdog(folder fence.Folder, tripwire *fence.Tripwire) (w *watchdog, err error) {
	w = &watchdog{wakeLoop: p.wakeLoop}
	ctx, cancel := context.WithTimeout(context.Background(), p.duration()/10)
	defer cancel()
	w.child, err = p.deps.children.Spawn(ctx, child.Command{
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
		_ = w.child.Kill(syscall.SIGKILL, false) // An error means that the watchdog has already exited.
	}
}
