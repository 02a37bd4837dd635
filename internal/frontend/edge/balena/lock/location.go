package lock

import (
	"errors"
	"fmt"

	"golang.org/x/sys/unix"
)

// maxForceAttempts limits the attempts to take a lock by force when another process keeps taking it again.
const maxForceAttempts = 3

// location is a possible lock file: a name in an open directory, with the full path for messages.
type location struct {
	dir  int
	name string
	path string
}

type locations []location

func (ps locations) close() {
	for _, p := range ps {
		unix.Close(p.dir)
	}
}

func (p location) stat() (st unix.Stat_t, err error) {
	err = unix.Fstatat(p.dir, p.name, &st, unix.AT_SYMLINK_NOFOLLOW)
	return st, err
}

// owner returns the daemon that wrote the lock file, or false if no daemon wrote it.
func (p location) owner() (owner, bool) {
	fd, err := unix.Openat(p.dir, p.name, unix.O_RDONLY|unix.O_NOFOLLOW|unix.O_NONBLOCK|unix.O_CLOEXEC, 0)
	if err != nil {
		return owner{}, false
	}
	defer unix.Close(fd)
	var st unix.Stat_t
	if unix.Fstat(fd, &st) != nil || st.Mode&unix.S_IFMT != unix.S_IFREG {
		return owner{}, false
	}
	content := make([]byte, maxContent)
	n, err := unix.Read(fd, content)
	if err != nil || n == len(content) {
		return owner{}, false
	}
	return parseOwner(string(content[:n]))
}

// remove deletes a lock. The lock may be a directory, which some locking libraries create instead of a file.
func (p location) remove() error {
	err := unix.Unlinkat(p.dir, p.name, 0)
	if errors.Is(err, unix.EISDIR) {
		err = unix.Unlinkat(p.dir, p.name, unix.AT_REMOVEDIR)
	}
	if err != nil && !errors.Is(err, unix.ENOENT) {
		return fmt.Errorf("remove %s: %w", p.path, err)
	}
	return nil
}

// errHeld means that another process holds the lock.
var errHeld = errors.New("held")

// acquire takes the lock, or returns errHeld if it is held. With force, it removes an existing lock and tries
// again.
func (p location) acquire(mode Mode, self owner, force bool) (acquiredLock, error) {
	try := p.create
	if mode == Flock {
		try = func(owner) (acquiredLock, error) { return p.flock() }
	}
	for range maxForceAttempts {
		t, err := try(self)
		if !errors.Is(err, errHeld) || !force {
			return t, err
		}
		if err := p.remove(); err != nil {
			return acquiredLock{}, err
		}
	}
	return acquiredLock{}, errHeld
}

// create takes the lock in mode Exists, by creating the file exclusively.
func (p location) create(self owner) (acquiredLock, error) {
	fd, err := unix.Openat(p.dir, p.name, unix.O_WRONLY|unix.O_CREAT|unix.O_EXCL|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0o644)
	if errors.Is(err, unix.EEXIST) {
		return acquiredLock{}, errHeld
	}
	if err != nil {
		return acquiredLock{}, fmt.Errorf("make %s: %w", p.path, err)
	}
	defer unix.Close(fd)
	t := acquiredLock{path: p.path, fd: -1}
	if _, err = unix.Write(fd, []byte(self.String())); err == nil {
		err = unix.Fstat(fd, &t.file)
	}
	if err != nil {
		return acquiredLock{}, errors.Join(fmt.Errorf("write %s: %w", p.path, err), p.remove())
	}
	return t, nil
}

// flock takes the lock in mode Flock. It tries to open the file without O_CREAT first, because in a
// world-writable sticky directory the kernel rejects O_CREAT for a file of another user.
func (p location) flock() (acquiredLock, error) {
	const flags = unix.O_RDONLY | unix.O_NOFOLLOW | unix.O_NONBLOCK | unix.O_CLOEXEC
	fd, err := unix.Openat(p.dir, p.name, flags, 0)
	if errors.Is(err, unix.ENOENT) {
		fd, err = unix.Openat(p.dir, p.name, flags|unix.O_CREAT|unix.O_EXCL, 0o644)
	}
	switch {
	case errors.Is(err, unix.EEXIST), errors.Is(err, unix.ELOOP), errors.Is(err, unix.ENXIO):
		// Another process created the file first, or the path is not a regular file.
		return acquiredLock{}, errHeld
	case err != nil:
		return acquiredLock{}, fmt.Errorf("open %s: %w", p.path, err)
	}
	t := acquiredLock{path: p.path, fd: fd}
	err = unix.Flock(fd, unix.LOCK_EX|unix.LOCK_NB)
	if err == nil {
		err = unix.Fstat(fd, &t.file)
	}
	if err == nil && t.file.Mode&unix.S_IFMT != unix.S_IFREG {
		// Anything other than a regular file counts as a held lock.
		err = unix.EWOULDBLOCK
	}
	if now, gone := p.stat(); err == nil && (gone != nil || now.Ino != t.file.Ino || now.Dev != t.file.Dev) {
		err = unix.EWOULDBLOCK // The file was replaced after it was opened.
	}
	if err != nil {
		unix.Close(fd)
		if errors.Is(err, unix.EWOULDBLOCK) {
			return acquiredLock{}, errHeld
		}
		return acquiredLock{}, fmt.Errorf("lock %s: %w", p.path, err)
	}
	return t, nil
}
