package supervisor

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// maxPIDLength is an upper bound for the number of characters in a pid file.
const maxPIDLength = 12

// WritePIDFile writes the pid of this process and a newline to path, as supervisord does. A concurrent reader
// always finds a pid: a correct file is left alone, and any other is overwritten with a single write. The file
// is not replaced by a rename, because the daemon may lack write permission for the directory.
func WritePIDFile(path string) error {
	text := fmt.Appendln(nil, os.Getpid())
	// longer records whether the existing file is longer than the new text.
	longer := false
	if info, err := safepath.Stat(path); err == nil && info.Mode().IsRegular() {
		longer = info.Size() > int64(len(text))
		if !longer && startsWith(path, text) {
			return nil
		}
	}
	file, err := safepath.OpenFile(path, os.O_WRONLY|os.O_CREATE|syscall.O_NONBLOCK, 0o644)
	if err == nil {
		if longer {
			_, err = fmt.Fprintf(file, "%-*s", maxPIDLength, text)
			err = errors.Join(err, file.Truncate(int64(len(text))))
		} else {
			_, err = file.Write(text)
		}
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return fmt.Errorf("could not write pidfile %s: %w; choose another path with [supervisord] pidfile=", path, err)
	}
	return nil
}

// startsWith reports whether a regular file begins with a text.
func startsWith(path string, text []byte) bool {
	file, _, err := safepath.OpenRegular(path)
	if err != nil {
		return false
	}
	defer file.Close()
	head := make([]byte, len(text))
	_, err = io.ReadFull(file, head)
	return err == nil && bytes.Equal(head, text)
}

// ClearChildLogs removes the AUTO log files, and their backups, that a daemon with the given identifier created
// in dir. It removes only files that belong to the current user or to one of owners (see LogOwners), because by
// default all daemons of a host share the temporary directory. It returns an error for each file that it could
// not remove. It waits at most cleanupTimeout, so that a hanging disk does not block the daemon's start.
func ClearChildLogs(dir, identifier string, owners ...int) []error {
	ctx, cancel := context.WithTimeout(context.Background(), cleanupTimeout)
	defer cancel()
	done := make(chan []error, 1)
	go func() { done <- clearChildLogs(ctx, dir, identifier, owners) }()
	select {
	case failed := <-done:
		return failed
	case <-ctx.Done():
		return []error{fmt.Errorf("could not clear childlog dir: %s: %w", dir, logfile.ErrDiskStuck)}
	}
}

// cleanupTimeout is how long the daemon's start waits for the removal of old AUTO logs.
const cleanupTimeout = 5 * time.Second

// clearChildLogs does the work of ClearChildLogs. It removes nothing if ctx ends before dir is listed, because the
// list may then include the logs of running programs.
func clearChildLogs(ctx context.Context, dir, identifier string, owners []int) []error {
	auto := regexp.MustCompile(`^.+?---` + regexp.QuoteMeta(identifier) + `-\S+\.log\.?\d{0,4}`)
	owners = append(owners, os.Geteuid())
	entries, err := os.ReadDir(dir)
	if err == nil {
		err = ctx.Err()
	}
	if err != nil {
		return []error{fmt.Errorf("could not clear childlog dir: %w", err)}
	}
	var failed []error
	for _, e := range entries {
		if !auto.MatchString(e.Name()) || !slices.Contains(owners, ownerOf(e)) {
			continue
		}
		if err := safepath.Remove(filepath.Join(dir, e.Name())); err != nil {
			failed = append(failed, fmt.Errorf("could not clean up childlog: %w", err))
		}
	}
	return failed
}

// ownerOf returns the uid of a file's owner, or -1 if the file has disappeared.
func ownerOf(e fs.DirEntry) int {
	info, err := e.Info()
	if err != nil {
		return -1
	}
	return int(info.Sys().(*syscall.Stat_t).Uid)
}

// LogOwners returns the uids that the log_owner options of the configuration name.
func LogOwners(cfg *config.Config) (users []int) {
	for _, g := range cfg.Groups {
		for _, spec := range g.Specs {
			if owner := spec.Stdout.Owner; owner != nil { // Stdout and stderr always have the same owner.
				users = append(users, owner.UID)
			}
		}
	}
	return users
}

// MaintainPIDFile refreshes the modification time of the pid file, so that cleaners of temporary files keep it.
// If the file has been removed, it writes the file again and returns true.
func MaintainPIDFile(path string) (again bool) {
	if path == "" {
		return false
	}
	info, err := os.Stat(path)
	if err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) > listener.MaxFileAge {
		// If this fails, a cleaner may remove the file, and a later call recreates it.
		_ = safepath.Touch(path, time.Now())
	}
	return errors.Is(err, fs.ErrNotExist) && WritePIDFile(path) == nil
}
