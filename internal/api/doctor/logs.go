package doctor

import (
	"cmp"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// Outputs reports the processes whose output cannot be written, or whose log file cannot be rotated or was deleted.
// missing lists the files that do not exist.
func Outputs(all []supervisor.Counted, missing []string) (found []Problem) {
	for i := range all {
		p := &all[i]
		name := p.Info.Namespec().String()
		if t := slices.IndexFunc(p.Counts.Logs[:], func(t child.Traffic) bool { return t.Lost != "" }); t >= 0 {
			file := []string{child.Stdout: p.Info.StdoutLog, child.Stderr: p.Info.StderrLog}[t]
			found = append(found, Problem{
				Severity: Error,
				Name:     name,
				Check:    Log,
				Problem:  "its output is lost: " + p.Counts.Logs[t].Lost,
				Hint:     disk.Remedy(p.Counts.Logs[t].Lost) + ", or choose another stdout_logfile or stderr_logfile",
				App:      p.Info.Group,
				Instance: "lost",
				CausedBy: []Resource{Resource(secret.RedactIndented(file))},

				IsOutOfSpace: disk.NamesNoSpace(p.Counts.Logs[t].Lost),
			})
			continue
		}
		if cause := cmp.Or(p.Counts.Logs[child.Stdout].Unrotated, p.Counts.Logs[child.Stderr].Unrotated); cause != "" {
			found = append(found, Problem{
				Severity: Warning,
				Name:     name,
				Check:    Log,
				Problem:  "its log cannot be rotated, so the file grows without limit: " + cause,
				Hint:     disk.Remedy(cause) + "; the warning ends with the next rotation or start",
				App:      p.Info.Group,
				Instance: "unrotated",
			})
		}
		for _, file := range []string{p.Info.StdoutLog, p.Info.StderrLog} {
			if p.Info.PID != 0 && file != "" && slices.Contains(missing, file) {
				file = secret.RedactIndented(file)
				found = append(found, Problem{
					Severity: Warning,
					Name:     name,
					Check:    Log,
					Problem:  "its log " + file + " was removed",
					Hint: "a new log file is created at the next output, or by supervisorctl clear " +
						shellword.Quote(name),
					App:      p.Info.Group,
					Instance: file,
				})
			}
		}
	}
	return found
}

// removedLogNotice is how long doctor reports a log that was removed and has been created again.
const removedLogNotice = time.Hour

// RecreatedLogs reports the log files that were recently deleted while their process was running, so that
// earlier output is lost.
func RecreatedLogs(all []supervisor.Counted, now time.Time) (found []Problem) {
	for i := range all {
		removed := all[i].RemovedLog
		name := all[i].Info.Namespec().String()
		if removed == nil || now.Sub(removed.At) >= removedLogNotice {
			continue
		}
		found = append(found, Problem{
			Severity: Warning,
			Check:    Log,
			Name:     name,
			Problem:  "its log " + secret.RedactIndented(removed.Path) + " was removed, so its earlier output is lost",
			Hint: "new output goes to a new file. If a cleaner of /tmp removed the log, choose another " +
				"stdout_logfile, stderr_logfile or childlogdir",
			Until:    removed.At.Add(removedLogNotice),
			App:      all[i].Info.Group,
			Since:    removed.At,
			Instance: "recreated",
		})
	}
	return found
}

// Unresponsive returns a problem for each of the named processes, whose log output is blocked by a hung disk.
func Unresponsive(names []process.Namespec) (found []Problem) {
	for _, name := range names {
		found = append(found, Problem{
			Severity: Error,
			Name:     name.String(),
			Check:    Log,
			Problem:  "the process and its output are blocked by a disk that does not respond",
			Hint: "check the disk or file server that holds its logs, " +
				"or choose another stdout_logfile or stderr_logfile",
			App:      name.Group,
			Instance: "hanging",
		})
	}
	return found
}
