package supervisor

import (
	"bytes"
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

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/safepath"
)

// maxPID is the length of the longest pid, with some room.
const maxPID = 12

// WritePIDFile writes the pid of this process and a line feed to path, as supervisord does. A concurrent reader always finds a pid: the file is left alone
// if it is right, and written over in one go otherwise. Another file in its place would need a folder where the daemon may write.
func WritePIDFile(path string) error {
	text := fmt.Appendln(nil, os.Getpid())
	longer := false // than text, is what is there
	if info, err := safepath.Stat(path); err == nil && info.Mode().IsRegular() {
		longer = info.Size() > int64(len(text))
		if !longer && startsWith(path, text) {
			return nil
		}
	}
	file, err := safepath.OpenFile(path, os.O_WRONLY|os.O_CREATE|syscall.O_NONBLOCK, 0o644)
	if err == nil {
		if longer {
			_, err = fmt.Fprintf(file, "%-*s", maxPID, text)
			err = errors.Join(err, file.Truncate(int64(len(text))))
		} else {
			_, err = file.Write(text)
		}
		err = errors.Join(err, file.Close())
	}
	if err != nil {
		return fmt.Errorf("could not write pidfile %s: %w; [supervisord] pidfile= names another one", path, err)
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

// ClearChildLogs removes the log files that AUTO gave to children of a daemon of that identifier, with their backups. Those of other users stay, except for
// the owners that log_owner names: with default options, all daemons of a host share the folder for temporary files. It returns what could not be removed,
// if anything.
func ClearChildLogs(dir, identifier string, owners ...int) []error {
	auto := regexp.MustCompile(`^.+?---` + regexp.QuoteMeta(identifier) + `-\S+\.log\.?\d{0,4}`)
	owners = append(owners, os.Geteuid())
	entries, err := os.ReadDir(dir)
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

// ownerOf returns the user of a file, -1 if it is gone.
func ownerOf(e fs.DirEntry) int {
	info, err := e.Info()
	if err != nil {
		return -1
	}
	return int(info.Sys().(*syscall.Stat_t).Uid)
}

// LogOwners returns the users to whom log_owner gives logs.
func LogOwners(cfg *config.Config) (users []int) {
	for _, g := range cfg.Groups {
		for _, spec := range g.Specs {
			if owner := spec.Stdout.Owner; owner != nil { // both streams have the same
				users = append(users, owner.UID)
			}
		}
	}
	return users
}

// TendPIDFile keeps the pid file young, and writes it again if it is gone, which it reports.
func TendPIDFile(path string) (again bool) {
	if path == "" {
		return false
	}
	info, err := os.Stat(path)
	if err == nil && info.Mode().IsRegular() && time.Since(info.ModTime()) > listener.Youth {
		_ = safepath.Touch(path, time.Now()) // without it, the worst is that the file is removed and written again
	}
	return errors.Is(err, fs.ErrNotExist) && WritePIDFile(path) == nil
}
