package importer

import (
	"errors"
	"io/fs"
	"maps"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// The defaults of systemd-system.conf(5).
const (
	unitTimeout      = 90 * time.Second
	unitRestartDelay = 100 * time.Millisecond
	unitLimitPeriod  = 10 * time.Second
	unitLimitBurst   = "5"
)

// service translates the section [Service] of a unit.
type service struct {
	*unit
	settings  // of the section
	p         *program
	fromFiles map[string]string // the variables of the environment files that can be read now
}

// translateService sets the program of a unit, unless it cannot run.
func (t *translation) translateService(u *unit) {
	v := &service{unit: u, settings: u.section("Service"), fromFiles: map[string]string{}}
	v.p = &program{name: u.stem(), file: u.path, settings: u.settings, oneShot: v.last("Type").or("") == "oneshot"}
	v.p.set("command", "") // it comes first, but needs the environment
	v.setAccount()
	v.setEnvironment()
	if !v.setCommands() {
		u.settings.judge(leftOut, "the unit has no ExecStart, so it becomes no program. Remove it from the import")
		return
	}
	v.setType()
	v.setRestart()
	v.setTimeouts()
	v.setStop()
	v.setLogs()
	v.setResources()
	v.setProtection()
	u.program = v.p
	t.programs = append(t.programs, v.p)
}

func (v *service) setAccount() {
	s, dynamic := v.last("User"), v.last("DynamicUser")
	name := v.expand(s.or(""), s)
	if dynamic.isTrue() && lookupUser(name) == nil {
		name = "nobody"
		settings{s, dynamic}.judge(differs, "the daemon creates no users, so the program has the user nobody, without "+
			"the protections that DynamicUser implies. Create a user for it, and add protect=true")
		v.p.set("user", name, dynamic)
	}
	if name == "" && v.isPersonal() {
		name, _ = v.specifier('u')
	}
	home, _ := v.specifier('h')
	directory, account := "/", lookupUser(name)
	if name != "" {
		v.p.set("user", name, s)
	}
	if account != nil {
		v.p.setLogin(account)
		home = account.HomeDir
	}
	if v.isPersonal() {
		directory = home
	}
	if group := v.last("Group"); group.or("") != "" {
		groupName := v.expand(group.value, group)
		gid, err := ini.GID(groupName)
		if account == nil && groupName == name || account != nil && err == nil && strconv.Itoa(gid) == account.Gid {
			group.keep("the primary group of the user")
		} else {
			v.p.extend("groups", groupName, group)
			group.differ("it is an additional group, so new files get the primary group of the user")
		}
	}
	s = v.last("WorkingDirectory")
	path, optional := strings.CutPrefix(v.expand(s.or(directory), s), "-")
	if path == "~" {
		path = home
	}
	if _, err := os.Stat(path); optional && err != nil {
		s.differ("the folder is missing, so the program runs in %s", directory)
		path = directory
	}
	v.p.set("directory", path, s)
	v.p.copy("umask", v.last("UMask"))
}

// setEnvironment keeps the precedence of systemd, where the files override Environment. Here environment overrides
// the files, so it gets only the variables that no file has.
func (v *service) setEnvironment() {
	assignments := v.list("Environment")
	for _, s := range assignments {
		for _, word := range v.words(s) {
			if name, value, ok := strings.Cut(word, "="); ok && isVariableName(name) {
				v.p.setEnv(name, value, s)
			} else {
				s.leaveOut("%s is not NAME=VALUE, so systemd ignores it too. Put quotes around the whole assignment", word)
			}
		}
	}
	for _, s := range v.list("EnvironmentFile") {
		pattern, optional := strings.CutPrefix(v.expand(s.value, s), "-")
		paths := []string{pattern}
		if strings.ContainsAny(pattern, "*?[") {
			paths = ini.Glob(pattern)
			s.differ("env_files takes no patterns, so it lists the files that exist now")
		}
		for _, path := range paths {
			file, err := readEnvFile(path)
			if err != nil && assignments != nil && !(optional && errors.Is(err, fs.ErrNotExist)) {
				s.differ("the file cannot be read now, and environment overrides it. Remove the variables of the file there")
			}
			file.noteOddLine(s)
			maps.Copy(v.fromFiles, file.values)
			if optional {
				path = "-" + path
			}
			v.p.extend("env_files", path, s)
		}
	}
	for name := range v.fromFiles {
		v.p.unsetEnv(name)
	}
}

func (v *service) setType() {
	s := v.last("Type")
	switch s.or("simple") {
	case "notify", "notify-reload":
		v.p.set("ready_check", "notify", s)
	case "simple", "exec", "idle", "oneshot":
		v.p.set("startsecs", "0", s)
	case "forking":
		v.p.set("autostart", "false", s)
		s.leaveOut(stayInForeground)
	default:
		s.differ("the program counts as ready after one second. Add a ready_check if others depend on it")
	}
}

func (v *service) setRestart() {
	s := v.last("Restart")
	policy := s.or("no")
	switch policy {
	case "always":
		v.p.set("autorestart", "true", s)
	case "on-failure":
		v.p.set("autorestart", "unexpected", s)
	case "on-abnormal", "on-abort", "on-watchdog":
		v.p.set("autorestart", "unexpected", s)
		s.differ("the daemon restarts the program after every failure. List final exit statuses in exitcodes")
	default:
		if v.p.set("autorestart", "false", s); policy != "no" {
			s.leaveOut("autorestart has no such value. Choose true or unexpected")
		}
		policy = "no"
	}
	v.setExitCodes(policy)
	both := v.section("Unit", "Service")
	delay, longest := v.last("RestartSec"), v.last("RestartMaxDelaySec")
	burst, interval := both.last("StartLimitBurst"), both.last("StartLimitIntervalSec", "StartLimitInterval")
	if policy == "no" {
		v.p.set("startretries", "0")
		settings{delay, longest, burst, interval}.judge(same, "the program does not restart")
		return
	}
	if v.p.has("ready_check") || v.p.has("pre_start") { // only restart_limit ends the retries
		v.p.set("startretries", unlimited)
	}
	v.p.set("restart_delay", seconds(max(delay.span(unitRestartDelay), 0)), delay)
	if steps := v.last("RestartSteps"); steps != nil && longest.span(0) > 0 {
		v.p.set("restart_delay_max", seconds(longest.span(0)), longest, steps)
		steps.differ("the delay doubles with each restart")
	}
	switch period := interval.span(unitLimitPeriod); {
	case period == 0 || burst.or("") == "0":
		settings{burst, interval}.judge(same, "no limit")
	case period == forever:
		v.p.set("restart_limit", burst.or(unitLimitBurst)+"/"+unlimited, burst, interval)
	default:
		v.p.set("restart_limit", burst.or(unitLimitBurst)+"/"+seconds(period), burst, interval)
	}
}

// setExitCodes lists the statuses after which autorestart=unexpected leaves the program down.
func (v *service) setExitCodes(policy string) {
	all, final := v.list("SuccessExitStatus"), v.list("RestartPreventExitStatus")
	codes := []string{"0"}
	if policy == "always" && final != nil {
		v.p.set("autorestart", "unexpected")
		all.judge(differs, "the program restarts after these statuses, so they count as unexpected")
		all, codes = nil, nil
	}
	final.judge(differs, "these statuses count as expected")
	for _, s := range append(all, final...) {
		for _, word := range strings.Fields(s.value) {
			if !consistsOf(word, digits) {
				s.leaveOut("exitcodes takes only numbers, not %s. Add the number if it is an exit status", word)
			} else if !slices.Contains(codes, word) {
				codes = append(codes, word)
			}
		}
		if codes != nil {
			v.p.set("exitcodes", strings.Join(codes, ","), s)
		}
	}
}

func (v *service) setTimeouts() {
	timeout := func(s *setting) time.Duration {
		if d := s.span(unitTimeout); d > 0 {
			return d
		}
		longest, _ := parseSpan(unlimited)
		return longest
	}
	start, stop := v.last("TimeoutStartSec", "TimeoutSec"), v.last("TimeoutStopSec", "TimeoutSec")
	v.p.setWholeSeconds("stopwaitsecs", timeout(stop), stop)
	if v.p.has("ready_check") {
		v.p.set("ready_timeout", seconds(timeout(start)), start)
	}
	var hooks time.Duration
	if v.p.has("pre_start") || v.p.has("post_start") {
		hooks = timeout(start)
	}
	if v.p.has("pre_stop") || v.p.has("post_stop") {
		hooks = max(hooks, timeout(stop))
	}
	if hooks > 0 {
		v.p.set("hook_timeout", seconds(hooks))
	}
	start.keep("the start waits for nothing else")
	limit := v.last("RuntimeMaxSec")
	if limit.keep("no limit"); v.p.oneShot {
		limit = start
	}
	if d := limit.span(0); d > 0 {
		v.p.set("time_limit", seconds(d), limit)
	}
	watchdog := v.last("WatchdogSec")
	if d := watchdog.span(0); d <= 0 {
		watchdog.keep("no watchdog")
	} else if v.p.set("watchdog_secs", seconds(d), watchdog); v.p.option("autorestart").value == "false" {
		v.p.set("alive_action", "stop")
	}
}

func (v *service) setStop() {
	if s := v.last("KillSignal"); s.or("") != "" {
		v.p.set("stopsignal", strings.TrimPrefix(s.value, "SIG"), s)
	}
	switch s := v.last("KillMode"); s.or("control-group") {
	case "mixed":
		v.p.set("kill_tree", "true", s)
	case "process":
		s.keep("the default")
	case "none":
		s.differ("the daemon sends the stop signal to the main process")
	default:
		v.p.stopTree(s)
	}
	if s := v.last("SendSIGKILL"); s.isTrue() {
		s.keep("the default")
	} else {
		s.leaveOut("the daemon always sends SIGKILL after stopwaitsecs. Raise that value")
	}
}

func (v *service) setLogs() {
	out, err := v.last("StandardOutput"), v.last("StandardError")
	v.setLog("stdout", out)
	if target := err.or("inherit"); target == "inherit" || target == out.or("journal") {
		v.p.set("redirect_stderr", "true", err)
	} else {
		v.setLog("stderr", err)
	}
}

func (v *service) setLog(stream string, s *setting) {
	switch kind, path, _ := strings.Cut(s.or("journal"), ":"); {
	case kind == "null":
		v.p.set(stream+"_logfile", "NONE", s)
	case among(kind, "append file truncate"):
		v.p.set(stream+"_logfile", v.expand(path, s), s)
		s.differ("the daemon appends to the file and rotates it")
	case among(kind, "journal* syslog* inherit"):
		s.differ("the output goes to the log of the program. For the journal too, add %s_syslog=true", stream)
	}
}
