package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"github.com/supvisors/supvisors/internal/lib/recent"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// autoFile is the log file name that asks the daemon to create a file with a unique name.
const autoFile = "AUTO"

// An autoLog is a stream of a process whose log file the daemon names.
type autoLog struct {
	spec    *process.Spec
	log     *process.LogSpec
	channel event.Channel
}

// streamsOf returns both streams of a process, whatever their files are.
func streamsOf(spec *process.Spec) [2]autoLog {
	return [2]autoLog{
		{spec: spec, log: &spec.Stdout, channel: event.Stdout},
		{spec: spec, log: &spec.Stderr, channel: event.Stderr},
	}
}

// autoLogKey returns the key of a log in autoLogPaths. It includes the file's owner, so that one user's file does not
// pass to another.
func autoLogKey(name process.Namespec, channel string, owner *process.Owner) string {
	key := name.String() + " " + channel
	if owner != nil {
		key += " " + strconv.Itoa(owner.UID)
	}
	return key
}

func (l autoLog) key() string { return autoLogKey(l.spec.Namespec(), l.channel.String(), l.log.Owner) }

// autoLogPaths remembers the AUTO logs of the processes that do not exist now, by autoLogKey.
type autoLogPaths struct {
	// recent has the logs of the processes that were removed last.
	recent recent.Map[string, string]
	// inherited has the logs that an earlier daemon has left. Only New changes the map.
	inherited map[string]string
}

// Get returns the path of a log, or "".
func (p *autoLogPaths) Get(key string) string { return cmp.Or(p.recent.Get(key), p.inherited[key]) }

// Store remembers the path of a log.
func (p *autoLogPaths) Store(key, path string) { p.recent.Store(key, path) }

// Snapshot returns all paths by their keys.
func (p *autoLogPaths) Snapshot() map[string]string {
	all := map[string]string{}
	maps.Copy(all, p.inherited)
	maps.Copy(all, p.recent.Snapshot())
	return all
}

// resolveAutoLogs returns the spec with each log name AUTO replaced by a file. A process continues the files of the last
// process with its name, and otherwise gets new ones. With print_output, such output is printed instead and no file is
// created. The caller must hold mu.
func (s *Supervisor) resolveAutoLogs(configured *process.Spec) (*process.Spec, error) {
	if configured.Stdout.File != autoFile && configured.Stderr.File != autoFile {
		return configured, nil
	}
	spec := *configured
	for _, l := range streamsOf(&spec) {
		if l.log.File != autoFile {
			continue
		}
		if s.print != nil {
			l.log.File = ""
			// An event listener's stdout carries the listener protocol, so it is never printed.
			l.log.Printed = !spec.Listener || l.channel == event.Stderr
			continue
		}
		if path := s.findAutoLog(l); path != "" && s.prepareAutoLog(l, path) == nil {
			continue
		}
		path, err := s.newAutoLogPath(l)
		if err == nil {
			err = s.prepareAutoLog(l, path)
		}
		if err != nil {
			return nil, fmt.Errorf("create log of %s: %w; choose another directory with [supervisord] childlogdir=, "+
				"or set print_output=true, which needs none", spec.Name, err)
		}
	}
	return &spec, nil
}

// findAutoLog returns the file that the last process with the same name has had for a log, or "".
func (s *Supervisor) findAutoLog(l autoLog) string {
	if predecessor, err := s.current.Load().find(l.spec.Namespec()); err == nil {
		s.rememberAutoLogs(predecessor)
	}
	return s.earlierLogs.Get(l.key())
}

// rememberAutoLogs notes the AUTO logs of a process for its successor.
func (s *Supervisor) rememberAutoLogs(m *proc) {
	for _, l := range streamsOf(m.effectiveSpec) {
		if l.log.Auto {
			s.earlierLogs.Store(l.key(), l.log.File)
		}
	}
}

// newAutoLogPath returns a path NAME-CHANNEL---IDENTIFIER-xxxxxx.log. The random part is long enough to be unique
// without a look at the disk.
func (s *Supervisor) newAutoLogPath(l autoLog) (string, error) {
	prefix := fmt.Sprintf("%s-%s---%s-", l.spec.Name, l.channel, s.daemon.Identifier)
	if strings.Contains(prefix, "/") {
		return "", fmt.Errorf("the file name %s*.log contains a slash", prefix)
	}
	dir := cmp.Or(s.daemon.ChildLogDir, os.TempDir())
	if hasLastingLogs(s.daemon, l.spec) {
		prefix += lastingLogTag(s.deps.StateDir, l.spec.Group)
		dir = cmp.Or(usableLastingLogDir(s.daemon), dir)
	}
	return filepath.Join(dir, fmt.Sprintf("%s%x.log", prefix, rand.Uint64())), nil
}

// createAutoLog creates an empty log file, unless the file exists.
func createAutoLog(path string, access logfile.Access) error {
	file, err := safepath.OpenFile(path, os.O_RDWR|os.O_CREATE|os.O_EXCL, 0o600)
	if errors.Is(err, fs.ErrExist) {
		return nil
	}
	if err != nil {
		return err
	}
	access.Apply(file)
	return file.Close()
}

// mayOwnLog reports whether a file can be the log of a process: a regular file of the daemon's user or of log_owner,
// which may be nil. Other users can put files and links into the folder, under names that they have seen there.
func mayOwnLog(file fs.FileInfo, owner *process.Owner) bool {
	uid := ownerOf(file)
	return file.Mode().IsRegular() && (uid == os.Geteuid() || owner != nil && uid == owner.UID)
}

func ownerOf(file fs.FileInfo) int { return int(file.Sys().(*syscall.Stat_t).Uid) }

// prepareAutoLog makes path the file of a log, and creates the file if it is missing. A slow disk is not an error: the
// file is then created in the background. The start of the process opens the same path, so it waits for the disk
// and reports a failure, as it does for a named log. The caller must hold mu.
func (s *Supervisor) prepareAutoLog(l autoLog, path string) error {
	l.log.File = path
	l.log.Auto = true
	access, owner := child.LogAccess(l.spec, l.log, path, s.deps.Log.Logger), l.log.Owner
	return s.autoLogs.run(func() error {
		if err := createAutoLog(path, access); err != nil {
			return err
		}
		if file, err := os.Lstat(path); err == nil && !mayOwnLog(file, owner) {
			return fmt.Errorf("%s is not a regular file of this user", path)
		}
		return nil
	})
}

// diskTimeout is how long the daemon waits for a disk to create a log file.
const diskTimeout = 500 * time.Millisecond

// diskQueue runs file operations one at a time, so that a hanging disk occupies one thread and delays one caller.
// The zero value is ready to use.
type diskQueue struct {
	running sync.Mutex
	pending atomic.Int64
}

// run queues an operation, and returns its error if it ends within diskTimeout. If an earlier operation is still
// pending, run returns nil at once.
func (q *diskQueue) run(operation func() error) error {
	isBacklogged := q.pending.Add(1) > 1
	result := make(chan error, 1)
	go func() {
		q.running.Lock()
		defer q.running.Unlock()
		err := operation()
		q.pending.Add(-1)
		result <- err
	}()
	if isBacklogged {
		return nil
	}
	select {
	case err := <-result:
		return err
	case <-time.After(diskTimeout):
		return nil
	}
}
