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

// ActivityLog is the daemon's own log: the logfile of [supervisord], and a console.
type ActivityLog struct {
	*slog.Logger
	Level   slog.LevelVar   // of the lines that are written
	file    *logfile.Writer // nil when there is no file
	outputs []output        // in the order in which they are closed
	prompt  []*promptQueue  // the queues of regular files
	failed  atomic.Pointer[error]
}

// output is one of the places where the log goes.
type output struct {
	queue  *lineQueue
	behind io.Closer // nil for one that stays open
}

// Failed returns why the last line could not be written to the logfile, nil when it was. It never blocks.
func (a *ActivityLog) Failed() error {
	if err := a.failed.Load(); err != nil {
		return *err
	}
	return nil
}

// attentive writes to the logfile and remembers whether that went well.
type attentive struct {
	io.Writer
	log *ActivityLog
}

func (w attentive) Write(line []byte) (int, error) {
	n, err := w.Writer.Write(line)
	if err != nil {
		w.log.failed.Store(&err)
	} else if w.log.failed.Load() != nil {
		w.log.failed.Store(nil)
	}
	return n, err
}

// OpenActivityLog opens the log that the options of [supervisord] describe. Lines go to the console too, unless it is nil.
// Logging never waits for a console or a logfile that is a terminal or a pipe, nor for a disk that stands still.
func OpenActivityLog(o config.Supervisord, console io.Writer) (*ActivityLog, error) {
	a := &ActivityLog{}
	var out []io.Writer
	if console != nil {
		out = append(out, a.unhindered(console, nil, statOf(console)))
	}
	switch o.Logfile {
	case "":
	case "syslog":
		w, err := logfile.NewSyslog("supervisord", "")
		if err != nil {
			a.Close()
			return nil, fmt.Errorf("activity log: %w", err)
		}
		out = append(out, a.unhindered(w, w, nil))
	default:
		w, err := logfile.New(o.Logfile, o.LogMaxBytes, o.LogBackups)
		if err != nil {
			a.Close()
			return nil, fmt.Errorf("activity log: %w", err)
		}
		a.file = w
		info, _ := os.Stat(o.Logfile)
		out = append(out, a.unhindered(attentive{Writer: w, log: a}, w, info))
	}
	a.Level.Set(o.LogLevel)
	a.Logger = slog.New(NewActivityHandler(&a.Level, out...))
	return a, nil
}

// statOf describes what a console is, nil when that can't be told.
func statOf(console io.Writer) fs.FileInfo {
	f, ok := console.(*os.File)
	if !ok {
		return nil
	}
	info, _ := f.Stat()
	return info
}

// unhindered returns a queue before w, so that nobody who logs has to wait. A regular file has each line at once, unless its disk stands still.
func (a *ActivityLog) unhindered(w io.Writer, closer io.Closer, info fs.FileInfo) io.Writer {
	q := newLineQueue(w, lineQueueSize)
	a.outputs = append(a.outputs, output{queue: q, behind: closer})
	if info == nil || !info.Mode().IsRegular() {
		return q
	}
	prompt := &promptQueue{
		lineQueue: q,
		stuck: func() {
			if closer != nil { // it is the logfile
				a.failed.Store(&errStuck)
			}
		},
	}
	a.prompt = append(a.prompt, prompt)
	return prompt
}

// Hurry lets callers go on before their lines are in the files. It is for the end of the daemon, which logs a line for each program.
func (a *ActivityLog) Hurry() {
	for _, q := range a.prompt {
		q.hurried.Store(true)
	}
}

var errStuck = errors.New("its disk does not answer")

// Path returns the file of the log. The error is a *NoFileError when there is none, or when it was removed.
func (a *ActivityLog) Path() (string, error) {
	if a.file == nil {
		return "", &NoFileError{}
	}
	return existing(a.file.Path())
}

// Clear starts the log file anew.
func (a *ActivityLog) Clear() error {
	if _, err := a.Path(); err != nil {
		return err
	}
	a.Info("reopening log file") // in the old file, as in Supervisor: the new one is empty
	return a.file.Clear()
}

// Reopen opens the log file again, so that one moved away is let go.
func (a *ActivityLog) Reopen() error {
	if a.file == nil {
		return nil
	}
	done := make(chan error, 1) // nobody may wait for it any more
	go func() { done <- a.file.Reopen() }()
	select {
	case err := <-done:
		return err
	case <-time.After(visitTime):
		return fmt.Errorf("reopen %s: %w", a.file.Path(), errStuck)
	}
}

// Close writes what is queued and closes the log. What is logged afterwards is lost.
func (a *ActivityLog) Close() error {
	var failed []error
	for _, o := range a.outputs {
		err := o.queue.Close()
		if err == nil && o.behind != nil { // else it would not answer either
			err = o.behind.Close()
		}
		failed = append(failed, err)
	}
	return errors.Join(failed...)
}

// existing returns path if there is a file.
func existing(path string) (string, error) {
	if _, err := os.Stat(path); path == "" || errors.Is(err, fs.ErrNotExist) {
		return "", &NoFileError{Path: path}
	}
	return path, nil
}
