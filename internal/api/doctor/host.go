package doctor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"golang.org/x/sys/unix"
)

const (
	// diskTimeout limits the wait for a file system, because a network file system whose server is down never
	// responds.
	diskTimeout = time.Second
	// A file system is nearly full if its free space is below both lowShare of its size and lowBytes. It is
	// full if the free space is also below fullBytes.
	lowShare  = 0.05
	lowBytes  = 1 << 30
	fullBytes = 16 << 20
	// Memory or file descriptor usage is a warning from warningPercent on, and an error from errorPercent on.
	warningPercent = 90
	errorPercent   = 97
)

// space describes the capacity and the free space of a file system.
type space struct {
	device uint64
	// size and free are in bytes. free excludes the space that is reserved for root.
	size, free uint64
	// inodes and freeInodes count files. Both are 0 if the file system has no such limit.
	inodes, freeInodes uint64
	// missing is true if the queried path does not exist.
	missing bool
	// isReadOnly is true if the path is on a read-only mount.
	isReadOnly bool
	// mountPoint is set only if the file system lacks room.
	mountPoint string
}

// spaceQuery is a request to a file system. Its result is valid after done is closed.
type spaceQuery struct {
	space
	err  error
	done chan struct{}
}

// pendingQueries maps each path to its *spaceQuery while that query is in progress.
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

// awaitQueries returns the index of the first query that does not end within diskTimeout, or else len(queries). It
// measures that time in steps, so that a pause of the whole daemon on a busy host does not count against a disk.
func awaitQueries(queries []*spaceQuery) (answered int) {
	const steps = 10
	ticker := time.NewTicker(diskTimeout / steps)
	defer ticker.Stop()
	for waited := 0; answered < len(queries) && waited < steps; {
		select {
		case <-queries[answered].done:
			answered++
		case <-ticker.C:
			waited++
		}
	}
	return answered
}

// FreeSpace returns the bytes that an ordinary user can still write to the file system of a path. isKnown is false if
// the file system does not respond within diskTimeout.
func FreeSpace(path string) (bytes uint64, isKnown bool) {
	q := querySpace(path, statSpace)
	if awaitQueries([]*spaceQuery{q}) == 0 {
		return 0, false
	}
	return q.free, q.err == nil && q.size > 0
}

// Disks reports problems with the file systems that contain the given paths, such as low free space. missing
// lists the paths that do not exist.
func Disks(paths []string) (found []Problem, missing []string) { return checkDisks(paths, statSpace) }

func checkDisks(paths []string, spaceOf func(string) (space, error)) (found []Problem, missing []string) {
	queries := make([]*spaceQuery, len(paths))
	for i, path := range paths {
		queries[i] = querySpace(path, spaceOf)
	}
	answered := awaitQueries(queries)
	problemOf := map[uint64]int{} // The values are indexes of found.
	for i, path := range paths {
		a := queries[i]
		if i == answered {
			p := Problem{
				Severity: Error,
				Check:    Disk,
				Problem:  fmt.Sprintf("the file system of %s does not respond", path),
				Hint:     "check its disk or file server, or mount it again",
				Impact:   "the programs that use this file system may hang",
				Instance: "hanging",
			}
			return append(found, p), missing
		}
		if a.missing {
			missing = append(missing, path)
		}
		severity, state := a.shortage()
		if a.err != nil || severity == "" {
			continue
		}
		if _, isKnown := problemOf[a.device]; !isKnown {
			problemOf[a.device] = len(found)
			mountPoint := cmp.Or(a.mountPoint, path)
			found = append(found, Problem{
				Severity: severity,
				Check:    Disk,
				Problem:  fmt.Sprintf("the file system of %s %s", mountPoint, state),
				Hint: "remove files, or keep fewer logs with stdout_logfile_maxbytes, stdout_logfile_backups, " +
					"log_compress",
				Command:  "df -h '" + strings.ReplaceAll(mountPoint, "'", `'\''`) + "'",
				Instance: a.instance(),
			})
		}
		if severity == Error {
			p := &found[problemOf[a.device]]
			p.Impact = "logs and state on this file system cannot be written"
			p.Breaks = append(p.Breaks, Resource(path))
		}
	}
	return found, missing
}

// FullDiskLimit returns the free bytes below which a file system of a size is full.
func FullDiskLimit(size uint64) uint64 { return min(LowDiskLimit(size), fullBytes) }

// LowDiskLimit returns the free bytes below which a file system of a size is nearly full.
func LowDiskLimit(size uint64) uint64 { return min(uint64(lowShare*float64(size)), lowBytes) }

// instance returns the value of Problem.Instance for a lack of space on this file system.
func (s *space) instance() string { return fmt.Sprint(DeviceInstance, " ", s.device) }

// shortage describes what the file system lacks. The severity is "" if it has enough room.
func (s *space) shortage() (severity Severity, state string) {
	isLow := float64(s.free) < lowShare*float64(s.size)
	switch {
	case s.size == 0: // No disk backs the path.
	case s.isReadOnly: // An image such as squashfs has no free blocks, but removing files is no remedy.
	case s.inodes > 0 && s.freeInodes == 0:
		return Error, "has no free inodes left"
	case isLow && s.free < fullBytes:
		return Error, "is full"
	case isLow && s.free < lowBytes:
		return Warning, fmt.Sprintf("has %d MB left", s.free>>20)
	}
	return "", ""
}

// Unfinished reports that some checks of a node have not finished in time.
func Unfinished(nick string) Problem {
	return Problem{
		Severity: Warning,
		Node:     nick,
		Check:    Disk,
		Problem:  "some checks have not finished, so this node may have further problems",
		Hint:     "look for a disk that hangs or a high load on the host, and run supervisorctl doctor again",
		Instance: "unfinished",
	}
}

// statSpace returns the space on the file system of path. If path does not exist, it uses the nearest existing
// parent directory. It returns the zero value for a device.
func statSpace(path string) (space, error) {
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
	s := space{
		device:     uint64(stat.Dev),
		size:       all.Blocks * block,
		free:       all.Bavail * block,
		inodes:     all.Files,
		freeInodes: all.Ffree,
		missing:    missing,
		isReadOnly: all.Flags&unix.ST_RDONLY != 0,
	}
	if severity, _ := s.shortage(); severity != "" {
		s.mountPoint = findMountPoint(path, s.device)
	}
	return s, nil
}

// findMountPoint returns the topmost folder of an existing path that is still on its device.
func findMountPoint(path string, device uint64) string {
	if resolved, err := filepath.EvalSymlinks(path); err == nil {
		path = resolved
	}
	for {
		var stat unix.Stat_t
		parent := filepath.Dir(path)
		if parent == path || unix.Stat(parent, &stat) != nil || uint64(stat.Dev) != device {
			return path
		}
		path = parent
	}
}

// OpenFiles reports a problem if the daemon is close to its limit of open files.
func OpenFiles() []Problem {
	var limit unix.Rlimit
	open, err := os.ReadDir("/proc/self/fd")
	if err != nil || unix.Getrlimit(unix.RLIMIT_NOFILE, &limit) != nil {
		return nil
	}
	return checkOpenFiles(uint64(len(open)), limit.Cur)
}

func checkOpenFiles(open, limit uint64) []Problem {
	severity := usageSeverity(100 * float64(open) / float64(max(limit, 1)))
	if severity == "" {
		return nil
	}
	return []Problem{{
		Severity: severity,
		Check:    Descriptors,
		Problem:  fmt.Sprintf("supervisord has %d files open, and its limit is %d", open, limit),
		Hint:     "raise minfds of [supervisord], and LimitNOFILE where systemd starts it",
		Impact:   "at the limit, the daemon can neither start programs nor accept connections",
	}}
}

// MemoryUsage reports a problem if the host's memory is nearly exhausted. memory is the usage in percent.
func MemoryUsage(memory float64) []Problem {
	severity := usageSeverity(memory)
	if severity == "" {
		return nil
	}
	return []Problem{{
		Severity: severity,
		Check:    Memory,
		Problem:  fmt.Sprintf("%.0f %% of the memory is used", memory),
		Hint:     "supervisorctl top shows which programs use it; memory_max and memory_restart limit a program",
		Impact:   "the kernel may kill processes",
		Command:  "supervisorctl top",
	}}
}

func usageSeverity(percent float64) Severity {
	switch {
	case percent >= errorPercent:
		return Error
	case percent >= warningPercent:
		return Warning
	}
	return ""
}
