package importer

import (
	"cmp"
	"path/filepath"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"
)

type pm2App struct {
	p *program
	settings
}

var pm2Interpreters = [][2]string{
	{".js .cjs .mjs", "node"}, {".ts .tsx", "bun"}, {".py", "python3"}, {".sh", "bash"}, {".rb", "ruby"},
	{".php", "php"}, {".pl", "perl"}, {".coffee", "coffee"},
}

func (a pm2App) setCommand(folder string) {
	script, cwd := pm2Script(a.settings), cmp.Or(a.last("pm_cwd"), a.last("cwd"))
	a.named("script", "cwd").judge(same, "command")
	directory := within(folder, cwd.or("."))
	given, args := a.last("interpreter", "exec_interpreter"), a.last("args")
	flags := a.last("node_args", "interpreter_args", "interpreterArgs")
	path, interpreter := within(directory, script.value), given.or("")
	for _, known := range pm2Interpreters {
		if interpreter == "" && among(filepath.Ext(path), known[0]) {
			interpreter = known[1]
		}
	}
	if strings.Contains(interpreter, "/") {
		interpreter = within(directory, interpreter)
	}
	var command string
	switch missing := !isFile(path); {
	case missing && script.name != "pm_exec_path" && strings.Contains(script.value, " "):
		command = serverCommand("bash", "", strings.TrimSpace(script.value+" "+joinWords(args.words()...)))
	case interpreter != "" && interpreter != "none":
		command = joinWords(slices.Concat([]string{interpreter}, flags.words(), []string{path}, args.words())...)
		flags.keep("command")
	default:
		if missing && !strings.Contains(script.value, "/") { // such as npm
			path = script.value
		}
		command = joinWords(append([]string{path}, args.words()...)...)
	}
	if len(flags.words()) == 0 {
		flags.keep("command")
	}
	a.p.set("command", command, script, given, args)
	a.p.set("directory", directory, cwd)
	a.p.copy("user", cmp.Or(a.last("uid", "user"), a.last("username")))
}

func (a pm2App) setInstances(dumped int) {
	s, mode := a.last("instances"), a.last("exec_mode")
	count := dumped
	if count == 0 && s.or("") != "max" {
		count = s.number(1)
	}
	if count <= 0 {
		count = max(runtime.NumCPU()+count, 1)
		s.differ("numprocs is fixed, and comes from the CPUs of this host")
	}
	a.p.replicate(count, s)
	mode.keep("each instance is a process")
	node := strings.HasPrefix(a.p.option("command").value, "node ")
	if count > 1 && (strings.HasPrefix(mode.or(""), "cluster") || mode == nil && node) {
		cmp.Or(s, mode).differ("the processes do not share a port as in the cluster mode. Give each its own, or add " +
			"sockets and listen on descriptor 3")
	}
}

func (a pm2App) setEnvironment(dumped bool) {
	env := a.last("env")
	if env.or(nested) == nested {
		env.keep("environment")
	}
	if port := a.last("port"); port != nil {
		a.p.setEnv("PORT", port.value, port)
	}
	for _, v := range env.items() {
		switch {
		case dumped && (v.value == nested || among(v.name, pm2State+" "+sessionVariables)):
		case v.value == nested:
			env.leaveOut("%s is not a text. Add it to environment as one", v.name)
		default:
			a.p.setEnv(v.name, v.value, env)
		}
	}
	instance, counter := a.last("instance_var"), a.last("increment_var")
	if instance.keep("environment"); a.p.has("numprocs") {
		a.p.setEnv(instance.or("NODE_APP_INSTANCE"), processNumber, instance)
		counter.leaveOut("environment cannot add numbers. End the value with %%(process_num)d")
	} else {
		a.p.setEnv(instance.or("NODE_APP_INSTANCE"), "0", instance)
		counter.keep("there is one instance")
	}
}

// sessionVariables are those of the login in which a user has called pm2 save.
const sessionVariables = "_ SSH_* XDG_SESSION_* SUDO_* TERM TMUX* SHLVL PWD OLDPWD LS_COLORS"

func milliseconds(s *setting, fallback int) time.Duration {
	if text := s.or(""); strings.Trim(text, "hms") != text {
		return s.span(0)
	}
	return time.Duration(s.number(fallback)) * time.Millisecond
}

func (a pm2App) setRestart() {
	restart, uptime, tries := a.last("autorestart"), a.last("min_uptime"), a.last("max_restarts")
	if restart.isFalse() {
		a.p.runOnce()
		a.p.set("autorestart", "false", restart, uptime, tries)
	} else {
		a.p.set("autorestart", "true", restart)
		a.p.setWholeSeconds("startsecs", milliseconds(uptime, 1000), uptime)
		a.p.set("startretries", strconv.Itoa(tries.number(pm2MaxRestarts)), tries)
	}
	if codes := a.last("stop_exit_codes"); len(codes.words()) > 0 && !restart.isFalse() {
		a.p.set("autorestart", "unexpected")
		a.p.set("exitcodes", strings.Join(codes.words(), ","), codes)
	}
	delay, backoff := a.last("restart_delay"), a.last("exp_backoff_restart_delay")
	settings{delay, backoff}.judge(same, "restart_delay")
	if d := milliseconds(backoff, 0); d > 0 {
		a.p.set("restart_delay", seconds(d), backoff)
		a.p.set("restart_delay_max", pm2MaxBackoff)
		backoff.differ("the delay doubles, while PM2 adds a half")
	} else if d := milliseconds(delay, 0); d > 0 {
		a.p.set("restart_delay", seconds(d), delay)
	}
	if s := a.last("max_memory_restart"); s.or("") != "" {
		a.p.set("memory_restart", byteSize(s.value), s)
	}
	if s := a.last("cron_restart", "cron"); s.or("0") != "0" {
		a.p.set("schedule", s.value, s)
		a.p.set("overlap", "replace")
		a.p.set("autostart", "true")
	}
}

func (a pm2App) setStart() {
	start, status := a.last("autostart"), a.last("status")
	settings{start, status}.judge(same, "autostart")
	if start.isFalse() || status.or("") == "stopped" && !a.p.has("schedule") {
		a.p.set("autostart", "false")
	}
	ready, timeout := a.last("wait_ready"), a.last("listen_timeout")
	settings{ready, timeout}.judge(same, "startsecs")
	if ready.isTrue() {
		a.p.setWholeSeconds("startsecs", milliseconds(timeout, pm2ListenTimeout), ready)
		ready.differ("process.send does not exist here, so the program counts as ready after startsecs. Guard that " +
			"call, and add a ready_check")
	}
}

func (a pm2App) setWatch() {
	switch s := a.last("watch"); {
	case s == nil || s.isFalse() || s.value == nested && s.children == nil:
		a.named("watch", "ignore_watch", "watch_delay", "watch_options").judge(same, "no file is watched")
	case s.isTrue():
		s.leaveOut("the daemon watches no whole trees. List files and folders in restart_on_change")
	default:
		for _, path := range s.words() {
			if path = within(a.p.option("directory").value, path); !isFile(path) && filepath.Ext(path) == "" {
				path += "/"
			}
			a.p.extend("restart_on_change", path, s)
		}
		s.differ("the daemon does not watch the folders below these")
	}
}

func (a pm2App) setStop() {
	signal, timeout, tree := a.last("kill_signal"), a.last("kill_timeout"), a.last("treekill")
	a.p.set("stopsignal", signal.or("INT"), signal)
	a.p.setWholeSeconds("stopwaitsecs", milliseconds(timeout, pm2KillTimeout), timeout)
	if tree.keep("stopasgroup"); !tree.isFalse() {
		a.p.stopTree()
	}
}

func (a pm2App) setLogs() {
	set := func(key string, s *setting) {
		path := within(a.p.option("directory").value, s.or(""))
		switch {
		case s.or("") == "":
			return
		case among(s.value, "/dev/null NULL"):
			path = "NONE"
		case a.p.has("numprocs") && !strings.HasPrefix(path, "/dev/"):
			path = strings.TrimSuffix(path, filepath.Ext(path)) + "-" + processNumber + filepath.Ext(path)
			if merge := a.last("merge_logs", "combine_logs"); merge.isTrue() {
				merge.differ("each process has its own log")
			}
		}
		a.p.set(key, path, s)
	}
	set("stdout_logfile", cmp.Or(a.last("pm_out_log_path"), a.last("out_file", "out", "output", "out_log")))
	set("stderr_logfile", cmp.Or(a.last("pm_err_log_path"),
		a.last("error_file", "error", "err", "err_file", "err_log")))
	if both := a.last("log_file", "log"); a.p.has("stdout_logfile") || a.p.has("stderr_logfile") || both.isTrue() {
		both.leaveOut("the daemon writes no third log with both streams. Use redirect_stderr for one log")
	} else if both.or("") != "" && !both.isFalse() {
		set("stdout_logfile", both)
		a.p.set("redirect_stderr", "true")
	}
	for _, s := range a.named("time", "log_date_format", "log_type") {
		if s.keep("log_format"); s.value == "json" {
			a.p.set("log_format", "json", s)
			s.differ("the objects have other keys")
		} else if s.value != "" && !s.isFalse() && !a.p.has("log_format") {
			a.p.set("log_format", "time", s)
			s.differ("the time has the format of the daemon")
		}
	}
}
