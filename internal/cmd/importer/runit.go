package importer

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"
)

// serviceFiles have a meaning for runit or s6. Other files in a service folder belong to its scripts.
const serviceFiles = `run finish log/run down check notification-fd down-signal timeout-kill timeout-finish timeout-up
	timeout-down max-death-tally type dependencies dependencies.d control producer-for consumer-for lock-fd flag-*`

var serviceVerdicts = []verdict{
	{"notification-fd", leftOut, "the daemon passes no such descriptor. Remove its use, and add a ready_check"},
	{"control", leftOut, "the daemon sends signals itself. Write the script for a stop as stop_command"},
	{"dependencies dependencies.d", leftOut, "add depends_on with the programs that it names"},
	{"producer-for consumer-for", leftOut, "the daemon logs the output itself. Set stdout_logfile"},
	{"type", same, "a long-running program"},
	{"max-death-tally", same, "the history of the daemon records all ends"},
}

// readServiceFolder returns a setting for each file that has a meaning. Its value is the text of a small file.
func readServiceFolder(folder string) (all settings, err error) {
	entries, err := os.ReadDir(folder)
	if err != nil {
		return nil, readError(folder, err)
	}
	for _, entry := range entries {
		name := entry.Name()
		if name == "log" && isFile(filepath.Join(folder, "log/run")) {
			name = "log/run"
		}
		if !among(name, serviceFiles) {
			continue
		}
		s := &setting{file: filepath.Join(folder, name), line: 1, name: name}
		if among(name, "run finish check") || !isFile(s.file) {
			s.value = absolute(s.file)
		} else if f, err := readSource(s.file); err != nil {
			return nil, err
		} else if lines := f.statements(); lines != nil {
			s.line, s.value = lines[len(lines)-1].line, lines[len(lines)-1].value
		}
		all = append(all, s)
	}
	return all, nil
}

func (t *translation) addServiceFolder(folder string) error {
	if !t.firstVisit(folder) {
		return nil
	}
	all, err := readServiceFolder(folder)
	if err != nil {
		return err
	}
	t.settings = append(t.settings, all...)
	p := t.newProgram(filepath.Base(absolute(folder)), folder, all)
	p.remark = "the daemon sends SIGKILL after stopwaitsecs; runit and s6 wait for ever by default"
	run := all.last("run")
	p.set("command", quote(run.value), run)
	p.set("directory", absolute(folder))
	p.set("autorestart", "true")
	p.set("startsecs", "0")
	p.set("restart_delay", "1")
	p.set("killasgroup", "true")
	p.copy("stopsignal", all.last("down-signal"))
	if down := all.last("down"); down != nil {
		p.set("autostart", "false", down)
	}
	if finish := all.last("finish"); finish != nil {
		p.set("post_stop", finishCommand(all), finish)
	}
	if check := all.last("check"); check != nil {
		p.set("ready_check", quote(check.value), check)
		p.set("startretries", unlimited)
		check.differ("the daemon restarts the program if the check does not succeed within ready_timeout")
	}
	for _, timeout := range [][2]string{{"timeout-kill", "stopwaitsecs"}, {"timeout-finish", "hook_timeout"}} {
		s := all.last(timeout[0])
		if n, _ := strconv.Atoi(s.or("")); n > 0 {
			p.setWholeSeconds(timeout[1], time.Duration(n)*time.Millisecond, s)
		}
	}
	if logger := all.last("log/run"); logger != nil {
		p.setServiceLog(logger, absolute(folder))
	}
	for _, s := range all.named("run", "finish", "check") {
		if info, err := os.Stat(s.file); err == nil && info.Mode()&0o111 == 0 {
			s.differ("the file is not executable, so it cannot start. Call chmod +x")
		}
	}
	all.judgeRest(serviceVerdicts)
	return nil
}

// finishCommand passes the exit status and the signal. For the status after a signal, runit has -1 and s6 has 256.
func finishCommand(all settings) string {
	script, _ := readSource(all.last("finish").file)
	killed := -1
	if strings.Contains(script.text(), "execlineb") || strings.Contains(script.text(), "256") ||
		len(all.named("type", "notification-fd", "down-signal", "timeout-kill", "timeout-finish")) > 0 {
		killed = 256
	}
	return joinWords("/bin/sh", "-c", fmt.Sprintf(
		`s=$SUPERVISOR_EXIT_STATUS; [ "$s" -le 128 ] || exec ./finish %d $((s-128)); exec ./finish "$s" 0`, killed))
}

// setServiceLog reads the last line of log/run, which starts the logger.
func (p *program) setServiceLog(s *setting, folder string) {
	words := strings.Fields(s.value)
	uses := func(names string) bool {
		return slices.ContainsFunc(words, func(word string) bool { return among(filepath.Base(word), names) })
	}
	switch {
	case uses("logger vlogger"):
		p.set("stdout_syslog", "true", s)
		s.differ("the daemon sends the lines to syslog itself, with the name of the program as their tag")
	case uses("svlogd s6-log multilog") && isPlainWord(unquote(words[len(words)-1])):
		target := within(filepath.Join(folder, "log"), unquote(words[len(words)-1]))
		p.set("stdout_logfile", filepath.Join(target, safeName(p.name)+".log"), s)
		if uses("-t* t T") {
			p.set("log_format", "time", s)
		}
		s.differ("the daemon writes and rotates the log itself, without the filters and sizes of the logger")
	default:
		s.leaveOut("the daemon logs the output itself and starts no logger. Set stdout_logfile")
	}
}
