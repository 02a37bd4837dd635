package supervisor

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// autoFile is the log file name that asks the daemon to create a file with a unique name.
const autoFile = "AUTO"

// resolveAutoLogs returns the spec with each log name AUTO replaced by a newly created file. With print_output,
// such output is printed instead and no file is created. A replica that the node has held before gets its
// earlier files. The caller must hold mu.
func (s *Supervisor) resolveAutoLogs(configured *process.Spec) (*process.Spec, error) {
	if configured.Stdout.File != autoFile && configured.Stderr.File != autoFile {
		return configured, nil
	}
	spec := *configured
	for _, l := range []struct {
		*process.LogSpec
		channel string
	}{{LogSpec: &spec.Stdout, channel: "stdout"}, {LogSpec: &spec.Stderr, channel: "stderr"}} {
		if l.File != autoFile {
			continue
		}
		if s.print != nil {
			l.File = ""
			// An event listener's stdout carries the listener protocol, so it is never printed.
			l.Printed = !spec.Listener || l.channel == "stderr"
			continue
		}
		key := replicaLogKey(&spec, l.channel)
		if path := s.replicaLogs.Get(key); path != "" && isReplica(&spec) {
			l.File = path
			l.Auto = true
			continue
		}
		var err error
		l.File, err = s.prepareAutoLog(&spec, *l.LogSpec, l.channel)
		if err != nil {
			return nil, fmt.Errorf("create log of %s: %w; choose another directory with [supervisord] childlogdir=, "+
				"or set print_output=true, which needs none", spec.Name, err)
		}
		l.Auto = true
		if isReplica(&spec) {
			s.replicaLogs.Store(key, l.File)
		}
	}
	return &spec, nil
}

// replicaLogKey returns the key of a log file in Supervisor.replicaLogs. It includes the file's owner, so that one
// user's file does not pass to another.
func replicaLogKey(spec *process.Spec, channel string) string {
	key := spec.Namespec().String() + " " + channel
	if owner := spec.Stdout.Owner; owner != nil { // Stdout and stderr always have the same owner.
		key += " " + strconv.Itoa(owner.UID)
	}
	return key
}

// newAutoLogPath returns a path NAME-CHANNEL---IDENTIFIER-xxxxxx.log in dir. The random part is long enough to be
// unique without a look at the disk.
func newAutoLogPath(dir, name, channel, identifier string) (string, error) {
	prefix := fmt.Sprintf("%s-%s---%s-", name, channel, identifier)
	if strings.Contains(prefix, "/") {
		return "", fmt.Errorf("the file name %s*.log contains a slash", prefix)
	}
	return filepath.Join(cmp.Or(dir, os.TempDir()), fmt.Sprintf("%s%d.log", prefix, rand.Uint64())), nil
}

// createAutoLog creates an empty log file, unless the start of its process has already done so.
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

// prepareAutoLog creates an AUTO log file for a process and returns its path. A slow disk is not an error: the
// file is then created in the background. The start of the process opens the same path, so it waits for the disk
// and reports a failure, as it does for a named log. The caller must hold mu.
func (s *Supervisor) prepareAutoLog(spec *process.Spec, l process.LogSpec, channel string) (string, error) {
	path, err := newAutoLogPath(s.daemon.ChildLogDir, spec.Name, channel, s.daemon.Identifier)
	if err != nil {
		return "", err
	}
	l.File = path
	l.Auto = true
	access := child.LogAccess(spec, &l, path, s.deps.Log.Logger)
	return path, s.autoLogs.run(func() error { return createAutoLog(path, access) })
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
