package runit

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
)

// serviceFiles lists the files in a service folder that runit or s6 interprets. Other files belong to the
// scripts.
const serviceFiles = `run finish log/run down check notification-fd down-signal timeout-kill timeout-finish timeout-up
	timeout-down max-death-tally type dependencies dependencies.d control producer-for consumer-for lock-fd flag-*`

var serviceVerdicts = []draft.Verdict{
	{
		Names:  "notification-fd",
		Result: draft.LeftOut,
		Text:   "the daemon passes no such descriptor. Remove its use, and add a ready_check",
	},
	{
		Names:  "control",
		Result: draft.LeftOut,
		Text:   "the daemon sends signals itself. To run a script that stops the program, set stop_command",
	},
	{
		Names:  "dependencies dependencies.d",
		Result: draft.LeftOut,
		Text:   "add depends_on with the programs that it names",
	},
	{
		Names:  "producer-for consumer-for",
		Result: draft.LeftOut,
		Text:   "the daemon logs the output itself. Set stdout_logfile",
	},
	{Names: "type", Result: draft.Same, Text: "a long-running program"},
	{Names: "max-death-tally", Result: draft.Same, Text: "the daemon's history records every exit"},
}

// readServiceFolder returns a setting for each file in serviceFiles. For a small file, the value is its
// content.
func readServiceFolder(folder string) (all draft.Settings, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, draft.ReadError(folder, err)
	}
	for _, entry := range entries {
		name := entry.Name()
		if name == "log" && draft.IsFile(filepath.Join(folder, "log/run")) {
			name = "log/run"
		}
		if !draft.Among(name, serviceFiles) {
			continue
		}
		s := &draft.Setting{File: filepath.Join(folder, name), Line: 1, Name: name}
		if draft.Among(name, "run finish check") || !draft.IsFile(s.File) {
			s.Value = draft.Absolute(s.File)
		} else if f, err := draft.ReadSource(s.File); err != nil {
			return nil, err
		} else if lines := f.Statements(); lines != nil {
			s.Line = lines[len(lines)-1].Line
			s.Value = lines[len(lines)-1].Value
		}
		all = append(all, s)
	}
	return all, nil
}

// Translate adds the program of a service folder.
func Translate(t *draft.Translation, folder string) error {
	if !t.FirstVisit(resolveLinks(folder)) {
		return nil
	}
	all, err := readServiceFolder(folder)
	if err != nil {
		return err
	}
	t.Settings = append(t.Settings, all...)
	p := t.NewProgram(filepath.Base(draft.Absolute(folder)), folder, all)
	run, s6 := all.Last("run"), isS6(all)
	// s6 passes the name of the service as the first argument of the run script.
	if s6 {
		p.Set("command", draft.JoinWords(run.Value, p.Name), run)
	} else {
		p.Set("command", draft.Quote(run.Value), run)
	}
	p.Set("directory", draft.Absolute(folder))
	setUser(t, p, folder)
	p.Set("stdin", "null")
	setAutostart(t, p, folder)
	p.Set("autorestart", "true")
	p.Set("startsecs", "0")
	p.Set("startretries", draft.Unlimited)
	p.Set("restart_delay", "1")
	p.Copy("stopsignal", all.Last("down-signal"))
	setTimeout(p, "stopwaitsecs", all.Last("timeout-kill"), 0)
	p.Set("killasgroup", "true")
	if all.Last("finish") != nil {
		setFinish(p, s6)
	}
	if check := all.Last("check"); check != nil {
		p.Set("ready_check", draft.Quote(check.Value), check)
		check.Differ("the daemon restarts the program if the check does not succeed within ready_timeout")
	}
	if logger := all.Last("log/run"); logger != nil {
		setServiceLog(p, logger, draft.Absolute(folder))
	}
	for _, s := range all.Named("run", "finish", "check") {
		if info, err := os.Stat(s.File); err == nil && info.Mode()&0o111 == 0 {
			s.Differ("the file is not executable, so it cannot start. Run chmod +x")
		}
	}
	all.JudgeRest(serviceVerdicts)
	return nil
}

// isS6 reports whether a service folder has features specific to s6. Any other folder is treated as a runit
// service.
func isS6(all draft.Settings) bool {
	finish := scriptText(all.Last("finish"))
	scripts := scriptText(all.Last("run")) + finish
	return strings.Contains(scripts, "execlineb") || strings.Contains(scripts, "s6-") ||
		strings.Contains(finish, "256") ||
		len(all.Named("type", "notification-fd", "down-signal", "timeout-kill", "timeout-finish")) > 0
}

// scriptText returns the content of the file that a setting refers to, or "" if it is missing or unreadable.
func scriptText(s *draft.Setting) string {
	if s == nil || !draft.IsFile(s.File) {
		return ""
	}
	script, _ := draft.ReadSource(s.File)
	return script.Text()
}

// setTimeout sets a timeout option from a file that holds milliseconds, or from fallback. Zero means no limit.
func setTimeout(p *draft.Program, key string, s *draft.Setting, fallback int) {
	if n := s.Number(fallback); n > 0 {
		p.SetWholeSeconds(key, time.Duration(n)*time.Millisecond, s)
	} else {
		p.Set(key, draft.Unlimited, s)
	}
}

// setFinish translates the finish script, which receives the exit status and the signal. After a signal, the
// status is -1 in runit and 256 in s6. Only s6 also passes the service name and has a default timeout.
func setFinish(p *draft.Program, s6 bool) {
	finish := p.Settings.Last("finish")
	killed := -1
	name := ""
	milliseconds := 0
	if s6 {
		killed, name, milliseconds = 256, " "+draft.Quote(p.Name), 5000
	}
	script := fmt.Sprintf(`s=$SUPERVISOR_EXIT_STATUS; [ "$s" -le 128 ] || exec ./finish %d $((s-128))%s; `+
		`exec ./finish "$s" 0%[2]s`, killed, name)
	p.Set("post_stop", draft.JoinWords("/bin/sh", "-c", script), finish)
	setTimeout(p, "hook_timeout", p.Settings.Last("timeout-finish"), milliseconds)
	if text := scriptText(finish); strings.Contains(text, "125") || strings.Contains(text, "s6-permafailon") {
		finish.Differ("s6 leaves the service down if finish ends with 125, but the daemon restarts it. Use " +
			"restart_limit, or autorestart=unexpected with exitcodes")
	}
}

// setServiceLog reads the last line of log/run, which starts the logger.
func setServiceLog(p *draft.Program, s *draft.Setting, folder string) {
	words := strings.Fields(s.Value)
	uses := func(names string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return draft.Among(filepath.Base(word), names) })
	}
	switch {
	case uses("logger vlogger"):
		p.Set("stdout_syslog", "true", s)
		s.Differ("the daemon sends the lines to syslog itself, with the name of the program as their tag")
	case uses("svlogd s6-log multilog") && draft.IsPlainWord(draft.Unquote(words[len(words)-1])):
		target := draft.Within(filepath.Join(folder, "log"), draft.Unquote(words[len(words)-1]))
		p.Set("stdout_logfile", filepath.Join(target, draft.SafeName(p.Name)+".log"), s)
		if uses("-t* t T") {
			p.Set("log_format", "time", s)
		}
		s.Differ("the daemon writes and rotates the log itself, without the filters and sizes of the logger")
	default:
		s.LeaveOut("the daemon logs the output itself and starts no logger. Set stdout_logfile")
	}
}
