package host

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"strings"

	"golang.org/x/sys/unix"
)

// These are the limits of emptyDir. The depth is limited because each directory level holds a file descriptor
// open.
const (
	maxDepth  = 100
	nameBlock = 16 << 10 // bytes of directory entries read at a time
)

// emptyDir removes the contents of dir, but not dir itself. It never follows symbolic links, and reports mount
// points as errors without entering them. It continues after errors to remove as much as possible, until ctx is
// done.
func emptyDir(ctx context.Context, dir string) error {
	fd, err := openPath(dir)
	if err != nil {
		return fmt.Errorf("empty %s: %w", dir, err)
	}
	defer unix.Close(fd)
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return fmt.Errorf("empty %s: %w", dir, err)
	}
	return removeEntries(ctx, fd, dir, st.Dev, 0)
}

// openPath opens a directory component by component, rejecting symbolic links.
func openPath(dir string) (int, error) {
	fd, err := unix.Open("/", unix.O_RDONLY|unix.O_DIRECTORY|unix.O_CLOEXEC, 0)
	if err != nil {
		return -1, err
	}
	for name := range strings.SplitSeq(strings.Trim(filepath.Clean(dir), "/"), "/") {
		next, err := unix.Openat(fd, name, unix.O_RDONLY|unix.O_DIRECTORY|unix.O_NOFOLLOW|unix.O_CLOEXEC, 0)
		unix.Close(fd)
		if err != nil {
			return -1, err
		}
		fd = next
	}
	return fd, nil
}

// removeEntries recursively removes the contents of the open directory fd.
func removeEntries(ctx context.Context, fd int, path string, device uint64, depth int) error {
	if depth > maxDepth {
		return fmt.Errorf("cannot empty %s: too many levels of directories", path)
	}
	names, err := namesIn(fd)
	if err != nil {
		return fmt.Errorf("empty %s: %w", path, err)
	}
	var failed []error
	for _, name := range names {
		if ctx.Err() != nil {
			return ctx.Err()
		}
		err := unix.Unlinkat(fd, name, 0)
		if errors.Is(err, unix.EISDIR) || errors.Is(err, unix.EPERM) {
			err = removeDir(ctx, fd, name, filepath.Join(path, name), device, depth)
		}
		if err != nil && !errors.Is(err, unix.ENOENT) {
			failed = append(failed, fmt.Errorf("remove %s: %w", filepath.Join(path, name), err))
		}
		if len(failed) >= 10 {
			break // the remaining entries would probably fail too
		}
	}
	return errors.Join(failed...)
}

// removeDir removes a directory and its contents.
func removeDir(ctx context.Context, at int, name, path string, device uint64, depth int) error {
	fd, err := openBelow(at, name)
	if err != nil {
		return err
	}
	defer unix.Close(fd)
	var st unix.Stat_t
	if err := unix.Fstat(fd, &st); err != nil {
		return err
	}
	if st.Dev != device {
		return unix.EXDEV
	}
	if err := removeEntries(ctx, fd, path, device, depth+1); err != nil {
		return err
	}
	return unix.Unlinkat(at, name, unix.AT_REMOVEDIR)
}

// openBelow opens a subdirectory that is neither a symbolic link nor a mount point. Without openat2, only the
// caller's device comparison detects mounts, which misses those from the same device.
func openBelow(at int, name string) (int, error) {
	how := unix.OpenHow{
		Flags:   unix.O_RDONLY | unix.O_DIRECTORY | unix.O_NOFOLLOW | unix.O_CLOEXEC,
		Resolve: unix.RESOLVE_BENEATH | unix.RESOLVE_NO_SYMLINKS | unix.RESOLVE_NO_XDEV,
	}
	fd, err := unix.Openat2(at, name, &how)
	if errors.Is(err, unix.ENOSYS) || errors.Is(err, unix.EPERM) {
		return unix.Openat(at, name, int(how.Flags), 0)
	}
	return fd, err
}

// namesIn returns all entry names of an open directory, so that removal does not interfere with reading.
func namesIn(fd int) (names []string, err error) {
	buffer := make([]byte, nameBlock)
	for {
		n, err := unix.ReadDirent(fd, buffer)
		if errors.Is(err, unix.EINTR) {
			continue
		}
		if err != nil || n <= 0 {
			return names, err
		}
		_, _, names = unix.ParseDirent(buffer[:n], -1, names)
	}
}
