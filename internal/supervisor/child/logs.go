package child

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"log/slog"
	"os"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// log distributes the output of one stream to any number of targets.
type log struct {
	targets []*target
	// servers are the remote syslog servers that receive complete lines.
	servers  []string
	format   process.LogFormat
	counters *traffic
}

// logs holds the log of each stream of a process, indexed by Stream.
type logs [3]*log

// openLogs opens the logs of a process. It calls waitFor with the name of each file before it opens the file.
func (a *Actor) openLogs(spec *process.Spec, waitFor func(string)) (all logs, err error) {
	a.counters.removedLog.Store(nil)
	for stream, to := range logSpecs(spec) {
		l := &log{servers: to.Servers, format: to.Format, counters: &a.counters.logs[stream]}
		all[stream] = l
		l.counters.lost.Store(nil)
		l.counters.setRotationError(nil)
		add := func(t *target, waits bool) { a.addTarget(spec, stream, l, t, waits) }
		isMarked := false
		for _, path := range to.Files() {
			waitFor(stream.String() + "_logfile: " + path)
			file, err := a.openLogFile(spec, stream, to, path)
			if err != nil {
				all.close()
				return logs{}, err
			}
			t := &target{out: file, file: file, formatted: to.Format != process.FormatRaw}
			t.author = logfile.AuthorOf(spec.Namespec().String(), stream.String())
			if !isMarked && !t.formatted {
				isMarked, t.marks = true, a.cfg.Marks.ForLog(path)
			}
			add(t, file.MayWait())
		}
		if to.Syslog {
			name := spec.Name
			if a.cfg.SyslogName != nil {
				name = a.cfg.SyslogName(spec.Namespec())
			}
			add(&target{out: prefixWriter{to: a.cfg.Syslog, name: name}}, true)
		}
		if to.Printed {
			p := &linePrinter{out: a.cfg.Print, name: spec.Namespec().String()}
			add(&target{out: p, printer: p}, true)
		}
	}
	return all, nil
}

// awaitEarlierOutput waits until the queued output of an earlier run has been written to the log files. Call it
// before openLogs, because two writers would corrupt the output order and the rotation. It fails only if ctx
// ends.
func (a *Actor) awaitEarlierOutput(ctx context.Context, spec *process.Spec, waitFor func(string)) error {
	for stream, to := range logSpecs(spec) {
		for _, path := range to.Files() {
			waitFor(stream.String() + "_logfile: " + path)
			if err := a.cfg.awaitBacklogs(ctx, writesTo(path)); err != nil {
				return err
			}
		}
	}
	return nil
}

// logDisk is implemented by a simulated Spawner that intercepts writes to log files.
type logDisk interface {
	WriteLog(*os.File, []byte) (int, error)
}

// openLogFile opens a log file, and rotates it if a scheduled rotation was missed while the file was closed.
func (a *Actor) openLogFile(
	spec *process.Spec, stream Stream, to *process.LogSpec, path string,
) (*logfile.Writer, error) {
	var before fs.FileInfo
	if to.RotateAt != "" {
		before, _ = os.Stat(path) // Open reports any error below.
	}
	file, err := a.cfg.Disks.Open(LogAccess(spec, to, path, a.cfg.Logger), path, to.MaxBytes, to.Backups)
	if err != nil {
		return nil, err
	}
	if disk, simulated := a.cfg.Spawner.(logDisk); simulated {
		file.SetWriteFunc(disk.WriteLog)
	}
	file.OnRotate(func() { a.counters.logs[stream].rotations.Add(1) })
	file.OnRotationError(a.counters.logs[stream].setRotationError)
	file.OnRecreate(func() { a.counters.removedLog.Store(&RemovedLog{Path: path, At: time.Now()}) })
	if to.Compress {
		file.Compress(a.cfg.Compressor)
	}
	if before != nil {
		if due := to.NextRotation(before.ModTime()); !due.After(time.Now()) {
			a.rotate(spec, file, due)
		}
	}
	return file, nil
}

// LogAccess returns the owner and mode for a new log file, from log_owner and log_mode. An AUTO log file is in
// a shared directory, so its mode defaults to 0600.
func LogAccess(spec *process.Spec, to *process.LogSpec, path string, log *slog.Logger) logfile.Access {
	access := logfile.Access{
		UID:  -1,
		GID:  -1,
		Mode: fs.FileMode(to.Mode),
		Refused: func(err error) {
			log.Warn("log_owner of '"+spec.Name+"' has no effect: run supervisord as root, or leave it out", "error", err)
		},
	}
	if to.Owner != nil {
		access.UID = to.Owner.UID
		access.GID = to.Owner.GID
	}
	if to.Auto && path == to.File && access.Mode == 0 {
		access.Mode = 0o600
	}
	if spec.IsInApp() && strings.HasPrefix(path, spec.App.Path()+"/") {
		access.Complete = func(a *logfile.Access) { limitLogToGroup(spec.App, a) }
	}
	return access
}

func (a *Actor) rotate(spec *process.Spec, file *logfile.Writer, due time.Time) {
	if err := file.Rotate(due); err != nil {
		warnOfRotation(a.cfg.Logger, spec.Name, err)
	}
}

func warnOfRotation(log *slog.Logger, name string, err error) {
	log.Warn("log of '"+name+"' cannot be rotated", "error", redactError(err))
}

// RotateLogs rotates the log files, even if the process is not running. It does not block. A file that several
// processes share is rotated once for all calls with the same time.
func (a *Actor) RotateLogs(due time.Time) {
	a.mailbox.post(func() error {
		spec := a.machine.Spec()
		for stream, to := range logSpecs(spec) {
			if l := a.logs[stream]; l != nil {
				for _, t := range l.files() {
					t.withFile(func() { a.rotate(spec, t.file, due) })
				}
				continue
			}
			for _, path := range to.Files() {
				if len(a.cfg.findBacklogs(writesTo(path))) > 0 {
					continue
				}
				if info, err := os.Stat(path); err != nil || info.Size() == 0 {
					continue
				}
				// An error is ignored here, because the next start reports it.
				if file, err := a.openLogFile(spec, stream, to, path); err == nil {
					a.rotate(spec, file, due)
					file.Close()
				}
			}
		}
		return nil
	})
}

// addTarget adds a target to the log of a stream. A target that may block, such as a pipe, gets an asyncWriter,
// and a regular file gets a fileQueue.
func (a *Actor) addTarget(spec *process.Spec, stream Stream, l *log, t *target, waits bool) {
	t.name = spec.Name
	t.logger = a.cfg.Logger
	t.counters = l.counters
	if waits {
		t.async = &asyncWriter{out: t.write, onDrained: func() { a.resumeReading(stream) }}
	} else {
		t.queue = &fileQueue{actor: a, target: t, stream: stream}
	}
	l.targets = append(l.targets, t)
}

// resumeReading makes the actor read a stream again after a busy log target has caught up.
func (a *Actor) resumeReading(stream Stream) {
	a.resumedStreams.Or(1 << stream)
	a.mailbox.wake()
}

// areLogsOpen reports whether the logs of the process are open.
func (a *Actor) areLogsOpen() bool { return a.logs[Stdout] != nil }

func (a *Actor) closeLogs() {
	a.logs.close()
	a.logs = logs{}
}

func (all logs) close() {
	for _, l := range all {
		if l != nil {
			for _, t := range l.targets {
				t.close()
			}
		}
	}
}

// ReopenLogs closes and reopens the log files, which releases files that were moved away.
func (a *Actor) ReopenLogs(ctx context.Context) error {
	reopen := func(t *target) error {
		t.flush()
		return t.file.Reopen()
	}
	return a.changeLogFiles(ctx, reopen, nil)
}

// ReplaceLogs creates new files for open logs whose files were removed.
func (a *Actor) ReplaceLogs(ctx context.Context) error {
	return a.changeLogFiles(ctx, func(t *target) error { return t.file.Recreate() }, nil)
}

// ClearLogs empties the log files, also those of a process that does not run. If it gives up waiting for a disk, the
// files on that disk keep their content.
func (a *Actor) ClearLogs(ctx context.Context) error {
	abandoned, abandon := context.WithCancel(ctx)
	defer abandon()
	clearFile := func(t *target) error {
		if err := abandoned.Err(); err != nil {
			return err
		}
		return t.file.Clear()
	}
	return a.changeLogFiles(ctx, clearFile, a.clearClosedLogs)
}

// changeLogFiles calls change for each open log file after its pending writes. The actor then runs the optional
// callback named also. A hanging disk blocks the caller, not the actor. If ctx comes from WithBusyTimeout, the
// wait may end with ErrUnresponsive.
func (a *Actor) changeLogFiles(ctx context.Context, change func(*target) error, also func() error) error {
	var results []chan error
	err := a.call(ctx, func() error {
		for _, l := range a.logs {
			for _, t := range l.files() {
				result := make(chan error, 1)
				results = append(results, result)
				t.withFile(func() { result <- change(t) })
			}
		}
		if also != nil {
			result := make(chan error, 1)
			results = append(results, result)
			result <- also()
		}
		return nil
	})
	if err != nil {
		return err
	}
	var timeout <-chan time.Time
	if longest, limited := ctx.Value(busyTimeoutKey{}).(time.Duration); limited {
		timeout = time.After(longest)
	}
	for _, result := range results {
		select {
		case failure := <-result:
			err = errors.Join(err, failure)
		case <-timeout:
			return ErrUnresponsive
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// clearClosedLogs empties the files of the streams that are not open.
func (a *Actor) clearClosedLogs() error {
	a.counters.removedLog.Store(nil)
	var failed []error
	spec := a.machine.Spec()
	for stream, to := range logSpecs(spec) {
		if a.logs[stream] != nil {
			continue
		}
		for _, path := range to.Files() {
			if len(a.cfg.findBacklogs(writesTo(path))) > 0 {
				return ErrUnresponsive
			}
			file, err := a.cfg.Disks.Open(LogAccess(spec, to, path, a.cfg.Logger), path, to.MaxBytes, to.Backups)
			if err == nil {
				err = errors.Join(file.Clear(), file.Close())
			}
			failed = append(failed, err)
		}
	}
	return errors.Join(failed...)
}

// logSpecs yields the log configuration of stdout, and of stderr unless it is redirected.
func logSpecs(spec *process.Spec) iter.Seq2[Stream, *process.LogSpec] {
	return func(yield func(Stream, *process.LogSpec) bool) {
		if yield(Stdout, &spec.Stdout) && !spec.RedirectStderr {
			yield(Stderr, &spec.Stderr)
		}
	}
}

// discardedStreams reports for each stream whether nothing consumes its output, not even the debug log. Such a
// stream can go directly to /dev/null.
func (a *Actor) discardedStreams(spec *process.Spec) (streams [3]bool) {
	if devNull() == nil || a.cfg.Crashed != nil || spec.Ready.Kind == process.CheckLog ||
		a.cfg.Logger.Enabled(context.Background(), slog.LevelDebug) {
		return streams
	}
	for stream, to := range logSpecs(spec) {
		protocol := spec.Listener && stream == Stdout
		streams[stream] = to.File == "" && !to.Syslog && len(to.Servers) == 0 && !to.Printed && !to.EventsEnabled &&
			to.CaptureBytes == 0 && !protocol
	}
	return streams
}

// write passes a chunk of output to all targets. Raw targets receive the argument data. Targets with a line
// format receive the argument formatted.
func (l *log) write(data, formatted []byte, pid int) {
	l.counters.bytes.Add(uint64(len(data)))
	for _, t := range l.targets {
		t.consume(t.selectText(data, formatted), pid)
	}
}

// files returns the targets that are files. It returns nil for a nil log.
func (l *log) files() (files []*target) {
	if l == nil {
		return nil
	}
	for _, t := range l.targets {
		if t.file != nil {
			files = append(files, t)
		}
	}
	return files
}

// mayBlock reports whether any target of the log is a pipe, a terminal or syslog.
func (l *log) mayBlock() bool {
	return slices.ContainsFunc(l.targets, func(t *target) bool { return t.async != nil })
}

// isBusy reports whether any target of the log cannot accept more output at the moment.
func (l *log) isBusy() bool {
	for _, t := range l.targets {
		if t.async != nil && t.async.isBusy() || t.queue != nil && t.queue.hasBacklog() {
			return true
		}
	}
	return false
}
