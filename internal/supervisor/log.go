package supervisor

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"log/slog"
	"os"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// ActivityLog is the daemon's own log. It writes to the logfile of the [supervisord] section and optionally to
// a console.
type ActivityLog struct {
	*slog.Logger
	Level      slog.LevelVar   // Level is the minimum level of the lines that are written.
	file       *logfile.Writer // file is nil if the log has no file.
	outputs    []output        // Close closes the outputs in this order.
	syncQueues []*syncQueue    // syncQueues are the queues of the outputs that are regular files.
	failed     atomic.Pointer[error]
}

// output is one destination of the activity log.
type output struct {
	queue  *lineQueue
	closer io.Closer // closer is nil for a destination that stays open, such as the console.
}

// Failed returns the error of the last write to the logfile, or nil if it succeeded. It never blocks.
func (a *ActivityLog) Failed() error {
	if err := a.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// errorTrackingWriter writes to the logfile and records the result of each write for ActivityLog.Failed.
type errorTrackingWriter struct {
	io.Writer
	log *ActivityLog
}

func (w errorTrackingWriter) Write(line []byte) (int, error) {
	n, err := w.Writer.Write(line)
	if err != nil {
		w.log.failed.Store(&err)
	} else if w.log.failed.Load() != nil {
		w.log.failed.Store(nil)
	}
	return n, err
}

// OpenActivityLog opens the log that the [supervisord] options describe. If console is not nil, it receives
// each line too. Logging never blocks on a terminal or a pipe, and waits only briefly for a hanging disk.
func OpenActivityLog(o config.Supervisord, console io.Writer) (*ActivityLog, error) {
	a := &ActivityLog{}
	var out []io.Writer
	if console != nil {
		out = append(out, a.addOutput(console, nil, statOf(console)))
	}
	switch o.Logfile {
	case "":
	case "syslog":
		w := logfile.NewSyslog()
		out = append(out, a.addOutput(w, w, nil))
	default:
		w, err := logfile.New(o.Logfile, o.LogMaxBytes, o.LogBackups)
		if err != nil {
			a.Close()
			return nil, fmt.Errorf("activity log: %w", err)
		}
		a.file = w
		info, _ := os.Stat(o.Logfile)
		out = append(out, a.addOutput(errorTrackingWriter{Writer: w, log: a}, w, info))
	}
	a.Level.Set(o.LogLevel)
	a.Logger = slog.New(NewActivityHandler(&a.Level, out...))
	return a, nil
}

// statOf returns the file information of a console, or nil if it is not available.
func statOf(console io.Writer) fs.FileInfo {
	f, ok := console.(*os.File)
	if !ok {
		return nil
	}
	info, _ := f.Stat()
	return info
}

// addOutput adds w as a destination of the log and returns the queue that feeds it. Writes to a regular file
// are synchronous unless the disk hangs. All other writes are asynchronous.
func (a *ActivityLog) addOutput(w io.Writer, closer io.Closer, info fs.FileInfo) io.Writer {
	q := newLineQueue(w, lineQueueSize)
	a.outputs = append(a.outputs, output{queue: q, closer: closer})
	if info == nil || !info.Mode().IsRegular() {
		return q
	}
	prompt := &syncQueue{
		lineQueue: q,
		onTimeout: func() {
			if closer != nil { // Only the logfile has a closer; the console does not.
				a.failed.Store(&errStuck)
			}
		},
	}
	a.syncQueues = append(a.syncQueues, prompt)
	return prompt
}

// SetAsync lets logging calls return before their lines are in the files. It speeds up the shutdown, which logs
// a line for each program.
func (a *ActivityLog) SetAsync() {
	for _, q := range a.syncQueues {
		q.isAsync.Store(true)
	}
}

var errStuck = errors.New("its disk does not respond")

// Path returns the path of the logfile. It returns a *NoFileError if no file is configured or the file was
// removed.
func (a *ActivityLog) Path() (string, error) {
	if a.file == nil {
		return "", &NoFileError{}
	}
	return checkLogExists(a.file.Path())
}

// Clear replaces the logfile with an empty file.
func (a *ActivityLog) Clear() error {
	if _, err := a.Path(); err != nil {
		return err
	}
	// As in Supervisor, this line goes to the old file, so that the new file is empty.
	a.Info("reopening log file")
	return a.file.Clear()
}

// Reopen closes and reopens the logfile, which releases a file that a log rotation tool has moved away.
func (a *ActivityLog) Reopen() error {
	if a.file == nil {
		return nil
	}
	// The channel is buffered, so that the goroutine can finish after a timeout.
	done := make(chan error, 1)
	go func() { done <- a.file.Reopen() }()
	select {
	case err := <-done:
		return err
	case <-time.After(actorTimeout):
		return fmt.Errorf("reopen %s: %w", a.file.Path(), errStuck)
	}
}

// Close flushes the queued lines and closes the log. Lines that are logged afterwards are dropped.
func (a *ActivityLog) Close() error {
	var failed []error
	for _, o := range a.outputs {
		err := o.queue.Close()
		// If the queue could not be flushed, closing the destination would hang too.
		if err == nil && o.closer != nil {
			err = o.closer.Close()
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}

// checkLogExists returns path, or a *NoFileError if path is empty or the file does not exist.
func checkLogExists(path string) (string, error) {
	if _, err := os.Stat(path); path == "" || errors.Is(err, fs.ErrNotExist) {
		return "", &NoFileError{Path: path}
	}
	return path, nil
}
