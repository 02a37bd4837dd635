package pm2

import (
	"cmp"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cmd/importer/draft"
)

type pm2App struct {
	p *draft.Program
	draft.Settings
}

var pm2Interpreters = [][2]string{
	{".js .cjs .mjs", "node"}, {".ts .tsx", "bun"}, {".py", "python3"}, {".sh", "bash"}, {".rb", "ruby"},
	{".php", "php"}, {".pl", "perl"}, {".coffee", "coffee"},
}

func (a pm2App) setCommand(folder string) {
	script, cwd := pm2Script(a.Settings), cmp.Or(a.Last("pm_cwd"), a.Last("cwd"))
	a.Named("script", "cwd").Judge(draft.Same, "command")
	directory := draft.Within(folder, cwd.Or("."))
	given, args := a.Last("interpreter", "exec_interpreter"), a.Last("args")
	flags := a.Last("node_args", "interpreter_args", "interpreterArgs")
	path, interpreter := draft.Within(directory, script.Value), given.Or("")
	for _, known := range pm2Interpreters {
		if interpreter == "" && draft.Among(filepath.Ext(path), known[0]) {
			interpreter = known[1]
		}
	}
	if strings.Contains(interpreter, "/") {
		interpreter = draft.Within(directory, interpreter)
	}
	var command string
	switch missing := !draft.IsFile(path); {
	case missing && script.Name != "pm_exec_path" && strings.Contains(script.Value, " "):
		command = draft.ServerCommand("bash", "", strings.TrimSpace(script.Value+" "+draft.JoinWords(args.Words()...)))
	case interpreter != "" && interpreter != "none":
		command = draft.JoinWords(slices.Concat([]string{interpreter}, flags.Words(), []string{path}, args.Words())...)
		flags.Keep("command")
	default:
		if missing && !strings.Contains(script.Value, "/") { // such as npm
			path = script.Value
		}
		command = draft.JoinWords(append([]string{path}, args.Words()...)...)
	}
	if len(flags.Words()) == 0 {
		flags.Keep("command")
	}
	a.p.Set("command", command, script, given, args)
	a.p.Set("directory", directory, cwd)
	a.p.Copy("user", cmp.Or(a.Last("uid", "user"), a.Last("username")))
}

func (a pm2App) setInstances(dumped int) {
	s, mode := a.Last("instances"), a.Last("exec_mode")
	count := dumped
	if count == 0 && s.Or("") != "max" {
		count = s.Number(1)
	}
	if count <= 0 {
		count = max(runtime.NumCPU()+count, 1)
		s.Differ("numprocs is fixed, and comes from the CPUs of this host")
	}
	a.p.Replicate(count, s)
	mode.Keep("each instance is a process")
	node := strings.HasPrefix(a.p.Option("command").Value, "node ")
	if count > 1 && (strings.HasPrefix(mode.Or(""), "cluster") || mode == nil && node) {
		cmp.Or(s, mode).Differ("the processes do not share a port as in the cluster mode. Give each its own, or add " +
			"sockets and listen on descriptor 3")
	}
}

func (a pm2App) setEnvironment(dumped bool) {
	env := a.Last("env")
	if env.Or(draft.Nested) == draft.Nested {
		env.Keep("environment")
	}
	if port := a.Last("port"); port != nil {
		a.p.SetEnv("PORT", port.Value, port)
	}
	for _, v := range env.Items() {
		switch {
		case dumped && (v.Value == draft.Nested || draft.Among(v.Name, pm2State+" "+sessionVariables)):
		case v.Value == draft.Nested:
			env.LeaveOut("%s is not a text. Add it to environment as one", v.Name)
		default:
			a.p.SetEnv(v.Name, v.Value, env)
		}
	}
	instance, counter := a.Last("instance_var"), a.Last("increment_var")
	if instance.Keep("environment"); a.p.Has("numprocs") {
		a.p.SetEnv(instance.Or("NODE_APP_INSTANCE"), draft.ProcessNumber, instance)
		counter.LeaveOut("environment cannot add numbers. End the value with %%(process_num)d")
	} else {
		a.p.SetEnv(instance.Or("NODE_APP_INSTANCE"), "0", instance)
		counter.Keep("there is one instance")
	}
}

// sessionVariables are those of the login in which a user has called pm2 save.
const sessionVariables = "_ SSH_* XDG_SESSION_* SUDO_* TERM TMUX* SHLVL PWD OLDPWD LS_COLORS"

func milliseconds(s *draft.Setting, fallback int) time.Duration {
	if text := s.Or(""); strings.Trim(text, "hms") != text {
		return s.Span(0)
	}
	return time.Duration(s.Number(fallback)) * time.Millisecond
}

func (a pm2App) setRestart() {
	restart, uptime, tries := a.Last("autorestart"), a.Last("min_uptime"), a.Last("max_restarts")
	if restart.IsFalse() {
		a.p.RunOnce()
		a.p.Set("autorestart", "false", restart, uptime, tries)
	} else {
		a.p.Set("autorestart", "true", restart)
		a.p.SetWholeSeconds("startsecs", milliseconds(uptime, 1000), uptime)
		a.p.Set("startretries", strconv.Itoa(tries.Number(pm2MaxRestarts)), tries)
	}
	if codes := a.Last("stop_exit_codes"); len(codes.Words()) > 0 && !restart.IsFalse() {
		a.p.Set("autorestart", "unexpected")
		a.p.Set("exitcodes", strings.Join(codes.Words(), ","), codes)
	}
	delay, backoff := a.Last("restart_delay"), a.Last("exp_backoff_restart_delay")
	draft.Settings{delay, backoff}.Judge(draft.Same, "restart_delay")
	if d := milliseconds(backoff, 0); d > 0 {
		a.p.Set("restart_delay", draft.Seconds(d), backoff)
		a.p.Set("restart_delay_max", pm2MaxBackoff)
		backoff.Differ("the delay doubles, while PM2 adds a half")
	} else if d := milliseconds(delay, 0); d > 0 {
		a.p.Set("restart_delay", draft.Seconds(d), delay)
	}
	if s := a.Last("max_memory_restart"); s.Or("") != "" {
		a.p.Set("memory_restart", draft.ByteSize(s.Value), s)
	}
	if s := a.Last("cron_restart", "cron"); s.Or("0") != "0" {
		a.p.Set("schedule", s.Value, s)
		a.p.Set("overlap", "replace")
		a.p.Set("autostart", "true")
	}
}

func (a pm2App) setStart() {
	start, status := a.Last("autostart"), a.Last("status")
	draft.Settings{start, status}.Judge(draft.Same, "autostart")
	if start.IsFalse() || status.Or("") == "stopped" && !a.p.Has("schedule") {
		a.p.Set("autostart", "false")
	}
	ready, timeout := a.Last("wait_ready"), a.Last("listen_timeout")
	draft.Settings{ready, timeout}.Judge(draft.Same, "startsecs")
	if ready.IsTrue() {
		a.p.SetWholeSeconds("startsecs", milliseconds(timeout, pm2ListenTimeout), ready)
		ready.Differ("process.send does not exist here, so the program counts as ready after startsecs. Guard that " +
			"call, and add a ready_check")
	}
}

func (a pm2App) setWatch() {
	switch s := a.Last("watch"); {
	case s == nil || s.IsFalse() || s.Value == draft.Nested && s.Children == nil:
		a.Named("watch", "ignore_watch", "watch_delay", "watch_options").Judge(draft.Same, "no file is watched")
	case s.IsTrue():
		s.LeaveOut("the daemon watches no whole trees. List files and folders in restart_on_change")
	default:
		for _, path := range s.Words() {
			if path = draft.Within(a.p.Option("directory").Value, path); !draft.IsFile(path) &&
				filepath.Ext(path) == "" {
				path += "/"
			}
			a.p.Extend("restart_on_change", path, s)
		}
		s.Differ("the daemon does not watch the folders below these")
	}
}

func (a pm2App) setStop() {
	signal, timeout, tree := a.Last("kill_signal"), a.Last("kill_timeout"), a.Last("treekill")
	a.p.Set("stopsignal", signal.Or("INT"), signal)
	a.p.SetWholeSeconds("stopwaitsecs", milliseconds(timeout, pm2KillTimeout), timeout)
	if tree.Keep("stopasgroup"); !tree.IsFalse() {
		a.p.StopTree()
	}
}

func (a pm2App) setLogs() {
	set := func(key string, s *draft.Setting) {
		path := draft.Within(a.p.Option("directory").Value, s.Or(""))
		switch {
		case s.Or("") == "":
			return
		case draft.Among(s.Value, "/dev/null NULL"):
			path = "NONE"
		case a.p.Has("numprocs") && !strings.HasPrefix(path, "/dev/"):
			path = strings.TrimSuffix(path, filepath.Ext(path)) + "-" + draft.ProcessNumber + filepath.Ext(path)
			if merge := a.Last("merge_logs", "combine_logs"); merge.IsTrue() {
				merge.Differ("each process has its own log")
			}
		}
		a.p.Set(key, path, s)
	}
	set("stdout_logfile", cmp.Or(a.Last("pm_out_log_path"), a.Last("out_file", "out", "output", "out_log")))
	set("stderr_logfile", cmp.Or(a.Last("pm_err_log_path"),
		a.Last("error_file", "error", "err", "err_file", "err_log")))
	if both := a.Last("log_file", "log"); a.p.Has("stdout_logfile") || a.p.Has("stderr_logfile") || both.IsTrue() {
		both.LeaveOut("the daemon writes no third log with both streams. Use redirect_stderr for one log")
	} else if both.Or("") != "" && !both.IsFalse() {
		set("stdout_logfile", both)
		a.p.Set("redirect_stderr", "true")
	}
	for _, s := range a.Named("time", "log_date_format", "log_type") {
		if s.Keep("log_format"); s.Value == "json" {
			a.p.Set("log_format", "json", s)
			s.Differ("the objects have other keys")
		} else if s.Value != "" && !s.IsFalse() && !a.p.Has("log_format") {
			a.p.Set("log_format", "time", s)
			s.Differ("the time has the format of the daemon")
		}
	}
}
