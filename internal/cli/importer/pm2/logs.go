package pm2

import (
	"cmp"
	"os"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

func (a app) setLogs() {
	stdout := cmp.Or(a.Last("pm_out_log_path"), a.Last("out_file", "out", "output", "out_log"))
	stderr := cmp.Or(a.Last("pm_err_log_path"), a.Last("error_file", "error", "err", "err_file", "err_log"))
	both := cmp.Or(a.Last("pm_log_path"), a.Last("log_file", "log"))
	if disabled := a.Last("disable_logs"); disabled.IsTrue() {
		a.p.Set("stdout_logfile", "NONE", disabled, stdout, both)
		a.p.Set("stderr_logfile", "NONE", stderr)
		return
	}
	hasBoth := both.Or("") != "" && !both.IsFalse()
	switch {
	case hasBoth && !both.IsTrue() && stdout == nil && stderr == nil:
		a.setLog("stdout_logfile", both)
		a.p.Set("redirect_stderr", "true")
	case stdout.Or("") != "" && stdout.Value == stderr.Or(""):
		a.setLog("stdout_logfile", stdout)
		a.p.Set("redirect_stderr", "true", stderr)
	default:
		a.setLog("stdout_logfile", stdout)
		a.setLog("stderr_logfile", stderr)
	}
	if hasBoth && both.Result == draft.Unjudged {
		both.LeaveOut("the daemon writes no third log with both streams. Use redirect_stderr for one log")
	}
	a.setLogFormat()
}

// setLog sets the option for one stream. Without a setting, the stream goes to an automatic log of the daemon.
func (a app) setLog(key string, s *draft.Setting) {
	if s.Or("") == "" {
		return
	}
	if draft.Among(s.Value, "/dev/null NULL") {
		a.p.Set(key, "NONE", s)
		return
	}
	path := draft.Within(a.directory, s.Value)
	if rest, isInHome := strings.CutPrefix(s.Value, "~"); isInHome {
		path = filepath.Join(a.owner.Account.HomeDir, rest)
	}
	folder := filepath.Dir(path)
	if info, err := os.Stat(folder); err != nil || !info.IsDir() {
		s.LeaveOut("PM2 creates the folder of a log, and the daemon does not, so it writes an automatic log instead. "+
			"Run mkdir -p %s, and import again", draft.Quote(folder))
		return
	}
	if a.p.Has("numprocs") && folder != "/dev" {
		path = withoutInstanceID(path)
		path = strings.TrimSuffix(path, filepath.Ext(path)) + "-" + draft.ProcessNumber + filepath.Ext(path)
		if merge := a.Last("merge_logs", "combine_logs"); merge.IsTrue() {
			merge.Differ("each process has its own log")
		}
	}
	a.p.Set(key, path, s)
	a.p.Set(key+"_maxbytes", "0") // PM2 never rotates a log, and rotation would delete old lines.
}

// withoutInstanceID removes the number that PM2 adds to the log of each instance, as in web-out-3.log.
func withoutInstanceID(path string) string {
	stem, isLog := strings.CutSuffix(path, ".log")
	base, hasID := strings.CutSuffix(strings.TrimRight(stem, draft.Digits), "-")
	if !isLog || !hasID || base+"-" == stem {
		return path
	}
	return base + ".log"
}

func (a app) setLogFormat() {
	for _, s := range a.Named("time", "log_date_format", "log_type") {
		s.Keep("log_format")
		if s.Value == "json" {
			a.p.Set("log_format", "json", s)
			s.Differ("the JSON log lines have different keys than under PM2")
		} else if s.Value != "" && !s.IsFalse() && !a.p.Has("log_format") {
			a.p.Set("log_format", "time", s)
			s.Differ("timestamps use the daemon's format")
		}
	}
}
