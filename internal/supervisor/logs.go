package supervisor

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// CollectOutput brings the log files of all processes up to date for a reader. See child.Actor.CollectOutput.
func (s *Supervisor) CollectOutput() {
	for _, m := range s.current.Load().all() {
		m.CollectOutput()
	}
}

// LogPath returns the path of the stdout or stderr log of a process, and brings the file up to date for a reader. If
// the file was removed while the process runs, LogPath creates a new file. It returns ErrBadName for an unknown
// process, and a *logfile.NoFileError if there is no file.
func (s *Supervisor) LogPath(ns process.Namespec, c event.Channel) (string, error) {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return "", err
	}
	m.CollectOutput()
	path := m.logFile(c)
	if found, err := logfile.ExistingPath(path); err == nil || path == "" || m.Info().PID == 0 {
		return found, err
	}
	waitCtx, cancel := context.WithTimeout(context.Background(), replaceTimeout)
	defer cancel()
	_ = m.ReplaceLogs(waitCtx) // If this fails, the check below reports the missing file.
	return logfile.ExistingPath(path)
}

func (m *proc) logFile(c event.Channel) string {
	if c == event.Stderr {
		return m.logSpec().Stderr.File
	}
	return m.logSpec().Stdout.File
}

// SharesLog reports whether the configuration names the log file of a process for another process too.
func (s *Supervisor) SharesLog(ns process.Namespec, c event.Channel) bool {
	groups := s.current.Load()
	m, err := groups.find(ns)
	if err != nil {
		return false
	}
	path := m.logFile(c)
	return path != "" && slices.ContainsFunc(groups.all(), func(other *proc) bool {
		return other != m && (other.logFile(event.Stdout) == path || other.logFile(event.Stderr) == path)
	})
}

// replaceTimeout is how long LogPath waits for a removed log file to be recreated.
const replaceTimeout = time.Second

// ReadLog opens a byte range of a process's log. It returns the errors of LogPath and logfile.Read.
func (s *Supervisor) ReadLog(ns process.Namespec, c event.Channel, offset, length int64) (*logfile.Part, error) {
	path, err := s.LogPath(ns, c)
	if err != nil {
		return nil, err
	}
	return logfile.Read(path, offset, length)
}

// TailLog opens the end of a process's log; see logfile.Tail. As in Supervisor, a missing log is not an error,
// and the next offset is then 0.
func (s *Supervisor) TailLog(
	ns process.Namespec, c event.Channel, offset, length int64,
) (part *logfile.Part, next int64, overflow bool, err error) {
	path, err := s.LogPath(ns, c)
	var none *logfile.NoFileError
	if errors.As(err, &none) {
		return nil, 0, false, nil
	}
	if err != nil {
		return nil, 0, false, err
	}
	part, next, overflow = logfile.Tail(path, offset, length)
	if part == nil {
		if refused := safepath.Check(path, safepath.Read); refused != nil {
			return nil, 0, false, fmt.Errorf("%w: %w", logfile.ErrFailed, refused)
		}
	}
	return part, next, overflow, nil
}

// ClearLogs empties both logs of a process.
func (s *Supervisor) ClearLogs(ctx context.Context, ns process.Namespec) error {
	return s.applyToOne(ctx, "clear logs of", ns, clearLogs, false)
}

// ClearAllLogs empties the logs of all processes.
func (s *Supervisor) ClearAllLogs(ctx context.Context) ([]Result, error) {
	return applyToMany(ctx, s.current.Load().all(), func(*proc) bool { return true }, clearLogs, false, nil)
}

func clearLogs(ctx context.Context, m *proc) (waitFunc, error) { return nil, m.ClearLogs(ctx) }

// ReadMainLog opens a byte range of the activity log; see ReadLog.
func (s *Supervisor) ReadMainLog(offset, length int64) (*logfile.Part, error) {
	path, err := s.deps.Log.Path()
	if err != nil {
		return nil, err
	}
	return logfile.Read(path, offset, length)
}

// ClearMainLog empties the activity log. It returns a *logfile.NoFileError if the log has no file.
func (s *Supervisor) ClearMainLog() error { return s.deps.Log.Clear() }

// ReopenLogs opens all log files again, as Supervisor does on SIGUSR2.
func (s *Supervisor) ReopenLogs(ctx context.Context) error {
	failed := []error{s.deps.Log.Reopen()}
	return errors.Join(append(failed, callAll(ctx, s.current.Load().all(), (*proc).ReopenLogs)...)...)
}

// CheckLogs verifies, before an in-place upgrade, that the new binary can reopen the logs of all running
// processes. It also flushes pending output.
func (s *Supervisor) CheckLogs(ctx context.Context) error {
	running := slices.DeleteFunc(slices.Clone(s.current.Load().all()),
		func(m *proc) bool { return m.Info().PID == 0 })
	failed := callAll(ctx, running, func(m *proc, ctx context.Context) error {
		for _, path := range slices.Concat(m.logSpec().Stdout.Files(), m.logSpec().Stderr.Files()) {
			if err := CheckLog(path); err != nil {
				return fmt.Errorf("the log %s of %s cannot be opened again: %w", path, m.namespec(), err)
			}
		}
		return m.FlushLogs(ctx)
	})
	if len(failed) > 0 {
		return cmp.Or(errors.Unwrap(failed[0]), failed[0]) // The inner error already names the process.
	}
	// Stopped and removed processes may still have unwritten output, which the upgrade would lose.
	return s.flushLogs(ctx)
}

// flushLogs waits at most actorTimeout until the output that is queued for slow disks has been written.
func (s *Supervisor) flushLogs(ctx context.Context) error {
	timeout := errors.New("output of a program waits for a disk that does not respond")
	ctx, cancel := context.WithTimeoutCause(ctx, actorTimeout, timeout)
	defer cancel()
	if s.shared.FlushLogs(ctx) != nil {
		return context.Cause(ctx)
	}
	return nil
}

// CheckLog returns an error if the log file cannot be opened for writing or, if it does not exist, cannot be
// created.
func CheckLog(path string) error {
	file, err := safepath.OpenFile(path, os.O_WRONLY|os.O_APPEND|unix.O_NONBLOCK, 0)
	switch {
	case err == nil:
		return file.Close()
	case errors.Is(err, fs.ErrNotExist):
		return unix.Access(filepath.Dir(path), unix.W_OK)
	case errors.Is(err, unix.ENXIO): // The path is a named pipe that has no reader at the moment.
		return nil
	}
	return err
}

// SendRemoteComm publishes a REMOTE_COMMUNICATION event.
func (s *Supervisor) SendRemoteComm(kind, data string) {
	s.publish(event.RemoteCommunication{Kind: kind, Data: data})
}
