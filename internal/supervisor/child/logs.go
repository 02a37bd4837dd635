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
	marked  *logfile.Writer // the file that has marks; nil for none
	marks   *logfile.MarkedLog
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
		for _, path := range to.Files() {
			waitFor(stream.String() + "_logfile: " + path)
			file, err := a.openFile(spec, stream, to, path)
			if err != nil {
				all.close()
				return logs{}, err
			}
			if l.marked == nil && to.Format == process.FormatRaw {
				l.marked, l.marks = file, a.cfg.Marks.Of(path)
			}
			add(&target{out: file, file: file, formatted: to.Format != process.FormatRaw}, file.MayWait())
		}
		if to.Syslog {
			name := spec.Name
			if a.cfg.SyslogName != nil {
				name = a.cfg.SyslogName(spec.Namespec())
			}
			add(&target{out: named{a.cfg.Syslog, name}}, true)
		}
		if to.Printed {
			p := &printed{out: a.cfg.Print, name: spec.Namespec().String()}
			add(&target{out: p, print: p}, true)
		}
	}
	return all, nil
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
	access := logfile.Access{UID: -1, GID: -1, Mode: fs.FileMode(to.Mode), Refused: func(err error) {
		log.Warn("log_owner of '"+name+"' has no effect: run supervisord as root, or leave it out", "error", err)
	}}
	if to.Owner != nil {
		access.UID, access.GID = to.Owner.UID, to.Owner.GID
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
					a.rotate(spec, t.file)
				}
				continue
			}
			for _, path := range to.Files() {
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
	t.name, t.logger, t.counted = spec.Name, a.cfg.Logger, l.counted
	if waits {
		t.slow = &slow{out: t.write, room: func() { a.hasRoom(stream) }}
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

func (a *Actor) reopenLogs() error {
	var failed []error
	for _, l := range a.logs {
		for _, t := range l.files() {
			t.settle()
			failed = append(failed, t.file.Reopen())
		}
	}
	return errors.Join(failed...)
}

// ReplaceLogs begins new files for open logs that were removed.
func (a *Actor) ReplaceLogs(ctx context.Context) error {
	return a.ask(ctx, func() error {
		var failed []error
		for _, l := range a.logs {
			for _, t := range l.files() {
				failed = append(failed, t.file.Replace())
			}
		}
		return errors.Join(failed...)
	})
}

func (a *Actor) clearLogs() error {
	a.counted.removedLog.Store(nil)
	var failed []error
	spec := a.machine.Spec()
	for stream, to := range logSpecs(spec) {
		if a.logs[stream] != nil {
			for _, t := range a.logs[stream].files() {
				failed = append(failed, t.file.Clear())
			}
			continue
		}
		for _, path := range to.Files() {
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
	if null() == nil || a.cfg.Crashed != nil || spec.Ready.Kind == process.CheckLog || a.cfg.Logger.Enabled(context.Background(), slog.LevelDebug) {
		return streams
	}
	for stream, to := range logSpecs(spec) {
		protocol := spec.Listener && stream == Stdout
		streams[stream] = to.File == "" && !to.Syslog && len(to.Servers) == 0 && !to.Printed && !to.EventsEnabled && to.CaptureBytes == 0 && !protocol
	}
	return streams
}

// mark tells when, and by which process, the next piece was written.
func (l *log) mark(pid int) {
	if l.marks != nil {
		l.marked.Mark(l.marks, pid)
	}
}

// write appends a piece of output. formatted is what of it goes to files that are not raw.
func (l *log) write(data, formatted []byte) {
	l.counted.bytes.Add(uint64(len(data)))
	for _, t := range l.targets {
		if t.formatted {
			t.take(formatted)
		} else {
			t.take(data)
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
		if t.slow != nil && t.slow.busy() {
			return true
		}
	}
	return false
}
