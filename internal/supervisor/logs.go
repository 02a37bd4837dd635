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

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// LogPath returns the file that a process logs a stream to. If that was removed while the process runs, a new one is begun. The error is ErrBadName, or a *NoFileError when there is none.
func (s *Supervisor) LogPath(ns process.Namespec, c event.Channel) (string, error) {
	m, err := s.current.Load().find(ns)
	if err != nil {
		return "", err
	}
	path := m.running.Stdout.File
	if c == event.Stderr {
		path = m.running.Stderr.File
	}
	if found, err := existing(path); err == nil || path == "" || m.Info().PID == 0 {
		return found, err
	}
	patience, cancel := context.WithTimeout(context.Background(), replaceTime)
	defer cancel()
	_ = m.ReplaceLogs(patience) // an error means that there is none, as told below
	return existing(path)
}

// replaceTime is how long the reader of a log that was removed waits for a new one.
const replaceTime = time.Second

// ReadLog opens a window of a log of a process; see logfile.Read. Errors as of LogPath and logfile.Read.
func (s *Supervisor) ReadLog(ns process.Namespec, c event.Channel, offset, length int64) (*logfile.Part, error) {
	path, err := s.LogPath(ns, c)
	if err != nil {
		return nil, err
	}
	return logfile.Read(path, offset, length)
}

// TailLog opens the end of a log of a process; see logfile.Tail. As in Supervisor, for a log that does not exist the next offset is 0.
func (s *Supervisor) TailLog(
	ns process.Namespec, c event.Channel, offset, length int64,
) (part *logfile.Part, next int64, overflow bool, err error) {
	path, err := s.LogPath(ns, c)
	var none *NoFileError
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
	return s.one(ctx, "clear logs of", ns, clearLogs, false)
}

// ClearAllLogs empties the logs of all processes.
func (s *Supervisor) ClearAllLogs(ctx context.Context) ([]Result, error) {
	return many(ctx, s.current.Load().all(), func(*managed) bool { return true }, clearLogs, false, nil)
}

func clearLogs(ctx context.Context, m *managed) (rest, error) { return nil, m.ClearLogs(ctx) }

// ReadMainLog opens a window of the activity log; see ReadLog.
func (s *Supervisor) ReadMainLog(offset, length int64) (*logfile.Part, error) {
	path, err := s.deps.Log.Path()
	if err != nil {
		return nil, err
	}
	return logfile.Read(path, offset, length)
}

// ClearMainLog starts the activity log anew. The error is a *NoFileError when there is no file.
func (s *Supervisor) ClearMainLog() error { return s.deps.Log.Clear() }

// ReopenLogs opens all log files again, as Supervisor does on SIGUSR2.
func (s *Supervisor) ReopenLogs(ctx context.Context) error {
	failed := []error{s.deps.Log.Reopen()}
	return errors.Join(append(failed, each(ctx, s.current.Load().all(), (*managed).ReopenLogs)...)...)
}

// CheckLogs tells which log of a process that runs could not be opened again, as another image of the daemon has to.
func (s *Supervisor) CheckLogs(ctx context.Context) error {
	running := slices.DeleteFunc(slices.Clone(s.current.Load().all()),
		func(m *managed) bool { return m.Info().PID == 0 })
	failed := each(ctx, running, func(m *managed, ctx context.Context) error {
		for _, path := range slices.Concat(m.running.Stdout.Files(), m.running.Stderr.Files()) {
			if err := CheckLog(path); err != nil {
				return fmt.Errorf("the log %s of %s cannot be opened again: %w", path, m.namespec(), err)
			}
		}
		return m.FlushLogs(ctx)
	})
	if len(failed) > 0 {
		return cmp.Or(errors.Unwrap(failed[0]), failed[0]) // which names the process itself
	}
	return s.flushLogs(ctx) // Stopped and removed processes may have output left, which the next image would lose.
}

// flushLogs waits at most visitTime until slow disks have taken the output that waits for them.
func (s *Supervisor) flushLogs(ctx context.Context) error {
	timeout := errors.New("output of a program waits for a disk that does not answer")
	ctx, cancel := context.WithTimeoutCause(ctx, visitTime, timeout)
	defer cancel()
	if s.shared.FlushLogs(ctx) != nil {
		return context.Cause(ctx)
	}
	return nil
}

// CheckLog returns why a log file could not be opened, or made if it is not there.
func CheckLog(path string) error {
	file, err := safepath.OpenFile(path, os.O_WRONLY|os.O_APPEND|unix.O_NONBLOCK, 0)
	switch {
	case err == nil:
		return file.Close()
	case errors.Is(err, fs.ErrNotExist):
		return unix.Access(filepath.Dir(path), unix.W_OK)
	case errors.Is(err, unix.ENXIO): // a pipe that nobody reads
		return nil
	}
	return err
}

// SendRemoteComm publishes a REMOTE_COMMUNICATION event.
func (s *Supervisor) SendRemoteComm(kind, data string) {
	s.publish(event.RemoteCommunication{Kind: kind, Data: data})
}
