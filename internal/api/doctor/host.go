package doctor

import (
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// diskWait is how long file systems are waited for: one of a server that is gone does not answer at all.
	diskWait = time.Second
	// A file system is nearly full when it has less than lowShare of its size and less than lowBytes, and full with less than noBytes.
	lowShare = 0.05
	lowBytes = 1 << 30
	noBytes  = 16 << 20
	// What is used of other things, in percent, from which on that is a warning or an error.
	most    = 90
	tooMuch = 97
)

// space is what a file system has left.
type space struct {
	device      uint64
	size, free  uint64 // bytes; free for who is not root
	files, left uint64 // that there can be; 0 where that has no bound
	missing     bool   // the file itself, which is to be there
}

// spaceQuery is a request to a file system. Its result is valid after done is closed.
type spaceQuery struct {
	space
	err  error
	done chan struct{}
}

// pendingQueries maps a path to its *spaceQuery that has not returned yet.
var pendingQueries sync.Map

// querySpace starts a query, or returns the one that is pending for the path. A file system that hangs blocks a thread
// for each query, so repeated checks must not start new ones.
func querySpace(path string, spaceOf func(string) (space, error)) *spaceQuery {
	q := &spaceQuery{done: make(chan struct{})}
	pending, isPending := pendingQueries.LoadOrStore(path, q)
	if isPending {
		return pending.(*spaceQuery)
	}
	go func() {
		q.space, q.err = spaceOf(path)
		pendingQueries.Delete(path)
		close(q.done)
	}()
	return q
}

// Disks looks at the file systems where these files are, or are to be. missing are those that do not exist.
func Disks(paths []string) (found []Problem, missing []string) { return disks(paths, spaceOf) }

func disks(paths []string, spaceOf func(string) (space, error)) (found []Problem, missing []string) {
	queries := make([]*spaceQuery, len(paths))
	for i, path := range paths {
		queries[i] = querySpace(path, spaceOf)
	}
	patience := time.After(diskWait)
	seen := map[uint64]bool{}
	for i, path := range paths {
		a := queries[i]
		select {
		case <-a.done:
		case <-patience:
			p := Problem{
				Severity: Error,
				Check:    Disk,
				Problem:  fmt.Sprintf("the file system of %s does not answer", path),
				Cure:     "look at its server, or mount it anew",
			}
			return append(found, p), missing
		}
		if a.missing {
			missing = append(missing, path)
		}
		if a.err == nil && !seen[a.device] {
			seen[a.device] = true
			found = append(found, a.problems(path)...)
		}
	}
	return found, missing
}

func (s *space) problems(path string) []Problem {
	cure := "remove files, or keep less: stdout_logfile_maxbytes, stdout_logfile_backups, log_compress"
	switch {
	case s.size == 0: // there is no disk behind it
		return nil
	case s.files > 0 && s.left == 0:
		return []Problem{{
			Severity: Error,
			Check:    Disk,
			Problem:  fmt.Sprintf("the file system of %s can have no more files", path),
			Cure:     cure,
		}}
	case s.free < noBytes && float64(s.free) < lowShare*float64(s.size):
		return []Problem{{
			Severity: Error,
			Check:    Disk,
			Problem:  fmt.Sprintf("the file system of %s is full", path),
			Cure:     cure,
		}}
	case s.free < lowBytes && float64(s.free) < lowShare*float64(s.size):
		return []Problem{{
			Severity: Warning,
			Check:    Disk,
			Problem:  fmt.Sprintf("the file system of %s has %d MB left", path, s.free>>20),
			Cure:     cure,
		}}
	}
	return nil
}

// spaceOf returns what there is where a file is, or the nearest folder above it. A device has no space.
func spaceOf(path string) (space, error) {
	info, err := os.Stat(path)
	missing := errors.Is(err, fs.ErrNotExist)
	for errors.Is(err, fs.ErrNotExist) && path != filepath.Dir(path) {
		path = filepath.Dir(path)
		info, err = os.Stat(path)
	}
	if err != nil || !info.Mode().IsRegular() && !info.IsDir() {
		return space{}, err
	}
	var stat unix.Stat_t
	var all unix.Statfs_t
	if err := errors.Join(unix.Stat(path, &stat), unix.Statfs(path, &all)); err != nil {
		return space{}, err
	}
	block := uint64(all.Bsize)
	return space{
		device:  uint64(stat.Dev),
		size:    all.Blocks * block,
		free:    all.Bavail * block,
		files:   all.Files,
		left:    all.Ffree,
		missing: missing,
	}, nil
}

// Files looks at how many files this process has open.
func Files() []Problem {
	var limit unix.Rlimit
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil || unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return nil
	}
	return files(uint64(len(open)), limit.Cur)
}

func files(open, limit uint64) []Problem {
	severity := use(100 * float64(open) / float64(max(limit, 1)))
	if severity == "" {
		return nil
	}
	return []Problem{{
		Severity: severity,
		Check:    Descriptors,
		Problem:  fmt.Sprintf("supervisord has %d of the %d files open that it may have", open, limit),
		Cure:     "raise minfds of [supervisord], and LimitNOFILE where systemd starts it",
	}}
}

// Used looks at how much of the memory is used, in percent.
func Used(memory float64) []Problem {
	severity := use(memory)
	if severity == "" {
		return nil
	}
	return []Problem{{
		Severity: severity,
		Check:    Memory,
		Problem:  fmt.Sprintf("%.0f %% of the memory is used", memory),
		Cure:     "supervisorctl top shows which programs use it; memory_max and memory_restart bound a program",
	}}
}

func use(percent float64) Severity {
	switch {
	case percent >= tooMuch:
		return Error
	case percent >= most:
		return Warning
	}
	return ""
}
