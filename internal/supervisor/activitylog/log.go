package activitylog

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

// Log is the daemon's own log. It writes to the logfile of the [supervisord] section and optionally to a console.
type Log struct {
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
func (l *Log) Failed() error {
	if err := l.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// errorTrackingWriter writes to the logfile and records the result of each write for Log.Failed.
type errorTrackingWriter struct {
	io.Writer
	log *Log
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

// Open opens the log that the [supervisord] options describe. If console is not nil, it receives each line too.
func Open(o config.Supervisord, console io.Writer) (*Log, error) {
	l := &Log{}
	var out []io.Writer
	if console != nil {
		out = append(out, l.addOutput(console, nil, statOf(console)))
	}
	switch o.Logfile {
	case "":
	case "syslog":
		w := logfile.NewSyslog()
		out = append(out, l.addOutput(w, w, nil))
	default:
		w, err := logfile.New(o.Logfile, o.LogMaxBytes, o.LogBackups)
		if err != nil {
			l.Close()
			return nil, fmt.Errorf("activity log: %w", err)
		}
		l.file = w
		info, _ := os.Stat(o.Logfile)
		out = append(out, l.addOutput(errorTrackingWriter{Writer: w, log: l}, w, info))
	}
	l.Level.Set(o.LogLevel)
	l.Logger = slog.New(NewHandler(&l.Level, out...))
	return l, nil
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
func (l *Log) addOutput(w io.Writer, closer io.Closer, info fs.FileInfo) io.Writer {
	q := newLineQueue(w, lineQueueSize)
	l.outputs = append(l.outputs, output{queue: q, closer: closer})
	if info == nil || !info.Mode().IsRegular() {
		return q
	}
	prompt := &syncQueue{
		lineQueue: q,
		onTimeout: func() {
			if closer != nil { // Only the logfile has a closer; the console does not.
				l.failed.Store(&logfile.ErrDiskStuck)
			}
		},
	}
	l.syncQueues = append(l.syncQueues, prompt)
	return prompt
}

// SetAsync lets logging calls return before their lines are in the files. It speeds up the shutdown, which logs
// a line for each program.
func (l *Log) SetAsync() {
	for _, q := range l.syncQueues {
		q.isAsync.Store(true)
	}
}

// Path returns the path of the logfile. It returns a *logfile.NoFileError if no file is configured or the file was
// removed.
func (l *Log) Path() (string, error) {
	if l.file == nil {
		return "", &logfile.NoFileError{}
	}
	return logfile.ExistingPath(l.file.Path())
}

// Clear replaces the logfile with an empty file.
func (l *Log) Clear() error {
	if _, err := l.Path(); err != nil {
		return err
	}
	// As in Supervisor, this line goes to the old file, so that the new file is empty.
	l.Info("reopening log file")
	return l.file.Clear()
}

// reopenTimeout is how long Reopen waits for the disk.
const reopenTimeout = 5 * time.Second

// Reopen closes and reopens the logfile, which releases a file that a log rotation tool has moved away.
func (l *Log) Reopen() error {
	if l.file == nil {
		return nil
	}
	// The channel is buffered, so that the goroutine can finish after a timeout.
	done := make(chan error, 1)
	go func() { done <- l.file.Reopen() }()
	select {
	case err := <-done:
		return err
	case <-time.After(reopenTimeout):
		return fmt.Errorf("reopen %s: %w", l.file.Path(), logfile.ErrDiskStuck)
	}
}

// Close flushes the queued lines and closes the log. Lines that are logged afterwards are dropped.
func (l *Log) Close() error {
	var failed []error
	for _, o := range l.outputs {
		err := o.queue.Close()
		// If the queue could not be flushed, closing the destination would hang too.
		if err == nil && o.closer != nil {
			err = o.closer.Close()
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}
