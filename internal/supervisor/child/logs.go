package child

import (
	"context"
	"errors"
	"io/fs"
	"iter"
	"log/slog"
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// log is where one stream goes: to any number of targets.
type log struct {
	targets []*target
	servers []string // that get whole lines, see LogSpec
	format  process.LogFormat
	counted *traffic
}

// logs are those of a process, by Stream.
type logs [3]*log

// openLogs opens the logs of a process. They are open while there is a stream that can be written to them. waitFor is told which file comes next.
func (a *Actor) openLogs(spec *process.Spec, waitFor func(string)) (all logs, err error) {
	a.counted.removedLog.Store(nil)
	for stream, to := range logSpecs(spec) {
		l := &log{servers: to.Servers, format: to.Format, counted: &a.counted.logs[stream]}
		all[stream] = l
		l.counted.lost.Store(nil)
		add := func(t *target, waits bool) { a.addTarget(spec, stream, l, t, waits) }
		isMarked := false
		for _, path := range to.Files() {
			waitFor(stream.String() + "_logfile: " + path)
			file, err := a.openFile(spec, stream, to, path)
			if err != nil {
				all.close()
				return logs{}, err
			}
			t := &target{out: file, file: file, formatted: to.Format != process.FormatRaw}
			if !isMarked && !t.formatted {
				isMarked, t.marks = true, a.cfg.Marks.Of(path)
			}
			add(t, file.MayWait())
		}
		if to.Syslog {
			name := spec.Name
			if a.cfg.SyslogName != nil {
				name = a.cfg.SyslogName(spec.Namespec())
			}
			add(&target{out: named{to: a.cfg.Syslog, name: name}}, true)
		}
		if to.Printed {
			p := &printed{out: a.cfg.Print, name: spec.Namespec().String()}
			add(&target{out: p, print: p}, true)
		}
	}
	return all, nil
}

// awaitEarlierOutput waits until no output of an earlier run waits for the log files of a process. It comes before
// openLogs, because two writers would mix up the output and the rotation. It fails only if ctx ends.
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

// logDisk is a Spawner that writes to log files in place of the system, for simulations.
type logDisk interface {
	WriteLog(*os.File, []byte) (int, error)
}

// openFile opens a file. One that should have been rotated while nobody wrote to it is rotated then.
func (a *Actor) openFile(spec *process.Spec, stream Stream, to *process.LogSpec, path string) (*logfile.Writer, error) {
	var before fs.FileInfo
	if to.RotateAt != "" {
		before, _ = os.Stat(path) // an error comes again
	}
	file, err := a.cfg.Disks.Open(LogAccess(spec.Name, to, path, a.cfg.Logger), path, to.MaxBytes, to.Backups)
	if err != nil {
		return nil, err
	}
	if disk, simulated := a.cfg.Spawner.(logDisk); simulated {
		file.Through(disk.WriteLog)
	}
	file.OnRotate(func() { a.counted.logs[stream].rotations.Add(1) })
	file.OnRecreate(func() { a.counted.removedLog.Store(&RemovedLog{Path: path, At: time.Now()}) })
	if to.Compress {
		file.Compress(a.cfg.Compressor)
	}
	if before != nil && !to.NextRotation(before.ModTime()).After(time.Now()) {
		a.rotate(spec, file)
	}
	return file, nil
}

// LogAccess is whose a new log file of a process is, by log_owner and log_mode. The file of AUTO is in a folder for all, and so it is private without them.
func LogAccess(name string, to *process.LogSpec, path string, log *slog.Logger) logfile.Access {
	access := logfile.Access{
		UID:  -1,
		GID:  -1,
		Mode: fs.FileMode(to.Mode),
		Refused: func(err error) {
			log.Warn("log_owner of '"+name+"' has no effect: run supervisord as root, or leave it out", "error", err)
		},
	}
	if to.Owner != nil {
		access.UID = to.Owner.UID
		access.GID = to.Owner.GID
	}
	if to.Auto && path == to.File && access.Mode == 0 {
		access.Mode = 0o600
	}
	return access
}

func (a *Actor) rotate(spec *process.Spec, file *logfile.Writer) {
	if err := file.Rotate(); err != nil {
		a.cfg.Logger.Warn("log of '"+spec.Name+"' stays as it is", "error", redactError(err))
	}
}

// RotateLogs begins new log files, also for a process that does not run. It never waits.
func (a *Actor) RotateLogs() {
	a.mailbox.post(func() error {
		spec := a.machine.Spec()
		for stream, to := range logSpecs(spec) {
			if l := a.logs[stream]; l != nil {
				for _, t := range l.files() {
					t.withFile(func() { a.rotate(spec, t.file) })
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
				if file, err := a.openFile(spec, stream, to, path); err == nil { // else the next start tells
					a.rotate(spec, file)
					file.Close()
				}
			}
		}
		return nil
	})
}

// addTarget adds one to the open log of a stream. What may have to wait for others does so in place of the actor.
func (a *Actor) addTarget(spec *process.Spec, stream Stream, l *log, t *target, waits bool) {
	t.name = spec.Name
	t.logger = a.cfg.Logger
	t.counted = l.counted
	if waits {
		t.slow = &slow{out: t.write, room: func() { a.hasRoom(stream) }}
	} else {
		t.queue = &fileQueue{actor: a, target: t, stream: stream}
	}
	l.targets = append(l.targets, t)
}

// hasRoom has what is left of a stream read, when a target that was waited for takes more.
func (a *Actor) hasRoom(stream Stream) {
	a.room.Or(1 << stream)
	a.mailbox.wake()
}

// logging reports whether the logs are open.
func (a *Actor) logging() bool { return a.logs[Stdout] != nil }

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

// ReopenLogs opens the log files anew, so that files moved away are let go.
func (a *Actor) ReopenLogs(ctx context.Context) error {
	reopen := func(t *target) error {
		t.settle()
		return t.file.Reopen()
	}
	return a.changeLogFiles(ctx, reopen, nil)
}

// ReplaceLogs begins new files for open logs that were removed.
func (a *Actor) ReplaceLogs(ctx context.Context) error {
	return a.changeLogFiles(ctx, func(t *target) error { return t.file.Replace() }, nil)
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

// changeLogFiles calls change for each open log file after its pending writes, and then lets the actor call also,
// unless that is nil. The caller waits for a disk that hangs, not the actor. See WithPatience for ErrSilent.
func (a *Actor) changeLogFiles(ctx context.Context, change func(*target) error, also func() error) error {
	var results []chan error
	err := a.ask(ctx, func() error {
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
	if longest, limited := ctx.Value(patience{}).(time.Duration); limited {
		timeout = time.After(longest)
	}
	for _, result := range results {
		select {
		case failure := <-result:
			err = errors.Join(err, failure)
		case <-timeout:
			return ErrSilent
		case <-ctx.Done():
			return ctx.Err()
		}
	}
	return err
}

// clearClosedLogs empties the files of the streams that are not open.
func (a *Actor) clearClosedLogs() error {
	a.counted.removedLog.Store(nil)
	var failed []error
	spec := a.machine.Spec()
	for stream, to := range logSpecs(spec) {
		if a.logs[stream] != nil {
			continue
		}
		for _, path := range to.Files() {
			if len(a.cfg.findBacklogs(writesTo(path))) > 0 {
				return ErrSilent
			}
			file, err := a.cfg.Disks.Open(LogAccess(spec.Name, to, path, a.cfg.Logger), path, to.MaxBytes, to.Backups)
			if err == nil {
				err = errors.Join(file.Clear(), file.Close())
			}
			failed = append(failed, err)
		}
	}
	return errors.Join(failed...)
}

// logSpecs returns what the configuration says about each stream that is read on its own.
func logSpecs(spec *process.Spec) iter.Seq2[Stream, *process.LogSpec] {
	return func(yield func(Stream, *process.LogSpec) bool) {
		if yield(Stdout, &spec.Stdout) && !spec.RedirectStderr {
			yield(Stderr, &spec.Stderr)
		}
	}
}

// unwanted tells the streams of which nothing would become: not even the log of a daemon that logs all there is.
func (a *Actor) unwanted(spec *process.Spec) (streams [3]bool) {
	if null() == nil || a.cfg.Crashed != nil || spec.Ready.Kind == process.CheckLog ||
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

// write appends a piece of output. formatted is what of it goes to files that are not raw.
func (l *log) write(data, formatted []byte, pid int) {
	l.counted.bytes.Add(uint64(len(data)))
	for _, t := range l.targets {
		if t.formatted {
			t.take(formatted, pid)
		} else {
			t.take(data, pid)
		}
	}
}

// files returns the targets that are files; a log that is not open has none.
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

// busy reports whether the log cannot take more at the moment.
func (l *log) busy() bool {
	for _, t := range l.targets {
		if t.slow != nil && t.slow.busy() || t.queue != nil && t.queue.hasBacklog() {
			return true
		}
	}
	return false
}
