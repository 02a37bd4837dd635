package lock

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// recheckDelay is the time after an inotify event at which the flocks are checked again. The kernel releases a
// flock slightly after it reports the close.
const recheckDelay = 50 * time.Millisecond

// Watch signals when update locks are taken or released.
type Watch struct {
	// C receives a value after an application was locked or unlocked. Several changes may be coalesced into one
	// value.
	C <-chan struct{}

	c       chan struct{}
	locks   *Locks
	apps    []App
	inotify *os.File
	// wasLocked has the last known state of each element of apps. After the start, only run uses it.
	wasLocked []bool
	ended     chan struct{}
}

// Watch starts watching the locks of the applications. In mode Flock, a release is noticed when the file is
// closed. Watch can fail because the system limits the number of inotify watches.
func (l *Locks) Watch(apps ...App) (*Watch, error) {
	fd, err := unix.InotifyInit1(unix.IN_CLOEXEC | unix.IN_NONBLOCK)
	if err != nil {
		return nil, fmt.Errorf("watch locks: %w", err)
	}
	c := make(chan struct{}, 1)
	w := &Watch{
		C:         c,
		c:         c,
		locks:     l,
		apps:      apps,
		inotify:   os.NewFile(uintptr(fd), "inotify"),
		wasLocked: make([]bool, len(apps)),
		ended:     make(chan struct{}),
	}
	if err := w.watchDirectories(); err != nil {
		w.inotify.Close()
		return nil, fmt.Errorf("watch locks: %w", err)
	}
	// Record the initial state, so that it is not reported as a change.
	w.refresh()
	go w.run()
	return w, nil
}

// Close stops the watch and waits for its goroutine to exit.
func (w *Watch) Close() {
	w.inotify.Close()
	<-w.ended
}

func (w *Watch) run() {
	defer close(w.ended)
	buffer := make([]byte, 4096)
	for {
		_, err := w.inotify.Read(buffer)
		again := errors.Is(err, os.ErrDeadlineExceeded)
		if err != nil && !again {
			return
		}
		var until time.Time
		if !again && w.locks.cfg.Mode == Flock {
			until = time.Now().Add(recheckDelay)
		}
		// If the deadline cannot be set, the next inotify event triggers the check.
		_ = w.inotify.SetReadDeadline(until)
		// If a new directory cannot be watched, keep watching the others.
		_ = w.watchDirectories()
		if w.refresh() {
			wakeup.Send(w.c)
		}
	}
}

// refresh records which applications are locked, and reports whether that has changed.
func (w *Watch) refresh() (changed bool) {
	for i, app := range w.apps {
		held := w.locks.Held(app) != nil
		changed = changed || held != w.wasLocked[i]
		w.wasLocked[i] = held
	}
	return changed
}

// watchDirectories adds an inotify watch for each directory in which a lock may appear. Adding a watch twice is
// harmless.
func (w *Watch) watchDirectories() error {
	dirs := []string{w.locks.cfg.Dir}
	for _, app := range w.apps {
		if checkName(app.Name) != nil {
			continue
		}
		dir := filepath.Join(w.locks.cfg.Dir, app.Name)
		dirs = append(dirs, dir)
		for _, name := range app.Processes {
			if checkName(name) == nil {
				dirs = append(dirs, filepath.Join(dir, name))
			}
		}
	}
	for _, path := range w.locks.cfg.Legacy {
		dirs = append(dirs, nearestExistingDir(filepath.Dir(path)))
	}
	const changes = unix.IN_CREATE | unix.IN_DELETE | unix.IN_MOVED_FROM | unix.IN_MOVED_TO | unix.IN_CLOSE
	var mask uint32 = changes | unix.IN_ONLYDIR | unix.IN_DONT_FOLLOW
	if w.locks.cfg.Mode == Exists {
		mask &^= unix.IN_CLOSE
	}
	return posix.WithDescriptor(w.inotify, func(fd int) (failed error) {
		for _, dir := range dirs {
			_, err := unix.InotifyAddWatch(fd, dir, mask)
			if err != nil && !errors.Is(err, unix.ENOENT) && !errors.Is(err, unix.ENOTDIR) &&
				!errors.Is(err, unix.ELOOP) {
				failed = errors.Join(failed, err)
			}
		}
		return failed
	})
}

// nearestExistingDir returns dir if it exists, and otherwise its nearest existing ancestor.
func nearestExistingDir(dir string) string {
	for {
		if _, err := os.Lstat(dir); err == nil || dir == filepath.Dir(dir) {
			return dir
		}
		dir = filepath.Dir(dir)
	}
}
