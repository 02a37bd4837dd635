package lock

import (
	"errors"

	"golang.org/x/sys/unix"
)

// acquiredLock is one lock that this daemon holds.
type acquiredLock struct {
	path string
	file unix.Stat_t
	// fd is the descriptor that holds the flock, or -1 in mode Exists.
	fd int
}

// Hold is a set of locks that were taken together.
type Hold struct {
	locks *Locks
	apps  []App
	// acquired is keyed by the path of the lock file. It is nil after the release.
	acquired map[string]acquiredLock
}

// Acquire takes the locks of all the applications, or none. With force, it removes locks that other processes
// hold, including the node-wide legacy locks. The error is a [*Held] or a file system error.
func (l *Locks) Acquire(force bool, apps ...App) (*Hold, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	h := &Hold{locks: l, apps: apps, acquired: map[string]acquiredLock{}}
	for _, app := range apps {
		if err := l.acquire(h, app, force); err != nil {
			return nil, errors.Join(err, h.release())
		}
	}
	return h, nil
}

func (l *Locks) acquire(h *Hold, app App, force bool) error {
	legacy := l.openLegacyLocations()
	defer legacy.close()
	for _, p := range legacy {
		if l.isHeld(p, Exists) && (!force || p.remove() != nil) {
			return &Held{App: app.Name, Path: p.path}
		}
	}
	places, err := l.openLocations(app)
	if err != nil {
		return err
	}
	defer places.close()
	for _, p := range places {
		// Another operation of this daemon holds the lock, and force does not override that.
		if l.ownPaths[p.path] {
			return &Held{App: app.Name, Path: p.path, Own: true}
		}
		t, err := p.acquire(l.cfg.Mode, l.self, force)
		if errors.Is(err, errHeld) {
			_, ours := p.owner()
			return &Held{App: app.Name, Path: p.path, Own: ours}
		}
		if err != nil {
			return err
		}
		h.acquired[p.path], l.ownPaths[p.path] = t, true
	}
	return nil
}

// Release releases the locks. It may be called more than once. The error lists the files that could not be
// removed.
func (h *Hold) Release() error {
	h.locks.mu.Lock()
	defer h.locks.mu.Unlock()
	return h.release()
}

// release implements Release. The caller must hold h.locks.mu.
func (h *Hold) release() error {
	var failed []error
	for _, app := range h.apps {
		if len(h.acquired) == 0 {
			break
		}
		places, err := h.locks.openLocations(app)
		failed = append(failed, err)
		for _, p := range places {
			if t, ok := h.acquired[p.path]; ok && t.fd < 0 {
				failed = append(failed, t.remove(p, h.locks.self))
			}
		}
		places.close()
	}
	for path, t := range h.acquired {
		if t.fd >= 0 {
			unix.Close(t.fd)
		}
		delete(h.locks.ownPaths, path)
	}
	h.acquired = nil
	return errors.Join(failed...)
}

// remove deletes the lock file unless another file has replaced it. It compares the content as well as the
// inode number, because inode numbers are reused.
func (t acquiredLock) remove(p location, self owner) error {
	now, err := p.stat()
	if err != nil || now.Ino != t.file.Ino || now.Dev != t.file.Dev {
		return nil
	}
	if o, ours := p.owner(); !ours || o != self {
		return nil
	}
	return p.remove()
}
