package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/process"
)

// extensionOptions returns the program options that Supervisor does not have. Some are followed by aliases,
// which are the names that ochinchina/supervisord uses for them.
func (p *programSpec) extensionOptions(s *section) []option {
	return append([]option{
		newOption("ready_check", "tcp://127.0.0.1:80",
			"the readiness check, which replaces startsecs: a tcp, http, https or unix URL, log:REGEX, "+
				"notify (sd_notify) or a command",
			&p.Ready, process.ParseCheck).withoutDefault().openIf(noUnixSocket()),
		newOption("ready_timeout", "60", "seconds within which ready_check must pass, or the start fails",
			&p.ReadyTimeout, process.ParsePeriod).requiring("ready_check").open(),
		newOption("alive_check", "tcp://127.0.0.1:80",
			"the health check of a RUNNING program: a tcp, http, https or unix URL, or a command",
			&p.Alive, process.ParseAliveCheck).withoutDefault().openIf(noUnixSocket()),
		newOption("liveness_check_script", "", "", &p.Alive, parseLivenessScript).aliasOf("alive_check"),
		newOption("alive_period", "10", "seconds between two health checks",
			&p.AlivePeriod, process.ParsePeriod).requiring("alive_check").open(),
		newOption("liveness_check_period", "", "", &p.AlivePeriod, process.ParsePeriod).aliasOf("alive_period"),
		newOption("alive_timeout", "3", "the timeout in seconds for one attempt of alive_check or ready_check",
			&p.AliveTimeout, process.ParsePeriod).requiring("alive_check ready_check").open(),
		newOption("liveness_check_timeout", "", "", &p.AliveTimeout, process.ParsePeriod).aliasOf("alive_timeout"),
		newOption("alive_failures", "3", "how many failed health checks in a row make the program unhealthy",
			&p.AliveFailures, parseCount).requiring("alive_check").open(),
		newOption("liveness_check_failure_threshold", "", "", &p.AliveFailures, parseCount).aliasOf("alive_failures"),
		newOption("alive_action", "restart", "what to do with an unhealthy program: restart, stop or none",
			&p.AliveAction, process.ParseAliveAction).requiring("alive_check watchdog_secs").open(),
		newOption("liveness_check_failure_action", "", "",
			&p.AliveAction, process.ParseAliveAction).aliasOf("alive_action"),
		newOption(checkHeadersKey, "Host: shop.example.com",
			"the headers of HTTP checks, as NAME: VALUE, separated by commas or line breaks",
			&p.CheckHeaders, process.ParseHeaders).withoutDefault().open(),
		newOption("watchdog_secs", "0",
			"the maximum seconds between two WATCHDOG=1 messages from the program to NOTIFY_SOCKET; "+
				"0 turns the watchdog off",
			&p.Watchdog, process.ParseSeconds).open(),
		p.dependencyOption("restart_with", "php",
			"dependencies as in depends_on, but the program also restarts when one of them restarts",
			true).withoutDefault(),
		p.dependencyOption("depends_on", "php",
			"dependencies that must be RUNNING before each start: PROGRAM, GROUP:PROCESS or GROUP:*; "+
				"NAME(exited) must have exited successfully instead",
			false).withoutDefault(),
		newOption("restart_delay", "0", "seconds to wait before each automatic restart; 0 keeps Supervisor's timing",
			&p.RestartDelay, process.ParseSeconds).open(),
		newOption("restart_delay_max", "60",
			"turns on exponential backoff: restart_delay doubles with each restart, up to this many seconds",
			&p.RestartDelayMax, process.ParseSeconds).withoutDefault().requiring("restart_delay").open(),
		newOption("restart_limit", "5/600",
			"N/SECONDS: after N restarts caused by failures within this time, "+
				"the next failure makes the program FATAL",
			&p.RestartLimit, process.ParseRestartLimit).defaultingTo("no limit").open(),
		newOption("retry_fatal", "60", "seconds after which a FATAL program is started again; 0 for never",
			&p.RetryFatal, process.ParseSeconds).defaultingTo("5, doubling to 60, for a replica; otherwise never").open(),
		p.restartOnDeployOption().open(),
		newOption("end_daemon", "never",
			"when the program shuts the daemon down: never, "+
				"fatal (when it becomes FATAL) or exited (also when it exits and is not restarted)",
			&p.EndDaemon, process.ParseEndDaemon).openIf(removed()),
		newOption(shellKey, "false",
			"run the command, the hooks and the check commands through /bin/sh; in an app, [app:x] sets the default",
			&p.Shell, ini.Bool).open(),
		newOption("allow_extra_args", "false",
			"let users with the role operate start the program with extra arguments; admins can always do so",
			&p.AllowExtraArgs, ini.Bool).open(),
		newOption("pre_start", "/bin/true",
			"a command that runs before each start; if the command fails, the start fails",
			&p.Hooks[process.PreStart], process.ParseCommand).withoutDefault().open(),
		newOption("pre_start_hook", "", "", &p.Hooks[process.PreStart], process.ParseCommand).aliasOf("pre_start"),
		newOption("post_start", "/bin/true", "a command that runs once the program is RUNNING",
			&p.Hooks[process.PostStart], process.ParseCommand).withoutDefault().open(),
		newOption("pre_stop", "/bin/true", "a command that runs before the stop signal is sent",
			&p.Hooks[process.PreStop], process.ParseCommand).withoutDefault().open(),
		newOption("pre_stop_hook", "", "", &p.Hooks[process.PreStop], process.ParseCommand).aliasOf("pre_stop"),
		newOption("post_stop", "/bin/true", "a command that runs whenever the program has exited or was stopped",
			&p.Hooks[process.PostStop], process.ParseCommand).withoutDefault().open(),
		newOption("stop_command", "/bin/true",
			"a command that stops the program instead of the stop signal; if the command fails, the signal is sent",
			&p.Hooks[process.StopCommand], process.ParseCommand).withoutDefault().open(),
		newOption("hook_timeout", "30",
			"the timeout in seconds for each of pre_start, post_start, pre_stop, post_stop and stop_command",
			&p.HookTimeout, process.ParsePeriod).requiring("pre_start post_start pre_stop post_stop stop_command").open(),
		newOption(migrationKey, "/srv/shop/migrate",
			"in a set, a command, such as a database migration, that one node runs before apply adds or changes the program",
			&p.PrepareOnce, process.ParseCommand).withoutDefault(),
		newOption("prepare_timeout", "600", "the timeout in seconds for prepare_once",
			&p.PrepareTimeout, process.ParsePeriod).requiring(migrationKey),
		newOption("takeover_check", "/bin/true",
			"a command that must succeed before a node requests the lease to run an exclusive program",
			&p.TakeoverCheck, process.ParseCommand).withoutDefault().open(),
		newOption("takeover_timeout", "30", "the timeout in seconds for takeover_check",
			&p.TakeoverTimeout, process.ParsePeriod).requiring("takeover_check").open(),
		newOption("env_files", "-/etc/default/web",
			"files with environment variables as NAME=value lines; a - before a path makes the file optional",
			&p.EnvFiles, envFilesParser(false)).withoutDefault().open(),
		newOption("envfiles", "", "", &p.EnvFiles, envFilesParser(true)).aliasOf("env_files"),
		newOption("env_files_override", "false",
			"the variables of env_files override those of environment, as under systemd",
			&p.EnvFilesOverride, ini.Bool).requiring("env_files").open(),
		newOption("secret_env", "PASSWORD:/run/secrets/web",
			"NAME:FILE pairs that set environment variables to the contents of files; "+
				"the daemon hides the values, but the program's log shows them if the program prints them",
			&p.Secrets, parseSecrets).withoutDefault().open(),
		newOption("stdin", "null",
			"the standard input: pipe (for supervisorctl fg) or null (/dev/null)",
			&p.Stdin, process.ParseStdin).defaultingTo("null with schedule, otherwise pipe").open(),
		newOption("restart_on_change", "/etc/web/*.conf",
			"restart the program when one of these files, patterns or folders changes; a folder ends with /",
			&p.OnChange, p.watchedFilesParser(process.ParsePatterns)).withoutDefault().openIf(removed()),
		newOption("restart_file_pattern", "*", "", &p.pattern, parseString),
		newOption("restart_directory_monitor", "", "",
			&p.OnChange, p.watchedFilesParser(func(dir string) ([]string, error) {
				return process.ParsePatterns(dir + "/" + p.pattern)
			})).aliasOf("restart_on_change"),
		newOption("restart_when_binary_changed", "", "", &p.OnChange,
			p.watchedFilesParser(func(text string) ([]string, error) {
				wanted, err := ini.Bool(text)
				if !wanted {
					return nil, err
				}
				return s.executablePaths(&p.Spec), nil
			})).aliasOf("restart_on_change"),
		newOption("restart_on_change_signal", "HUP",
			"the signal that restart_on_change sends instead of restarting the program",
			&p.ChangeSignal, ini.Signal).withoutDefault().requiring("restart_on_change").open(),
		newOption("schedule", "30 3 * * *",
			"run the program as a job, on a cron schedule (minute, hour, day, month, "+
				"weekday) or at an interval such as @every 90s",
			&p.Schedule, process.ParseSchedule).withoutDefault().open(),
		newOption("cron", "", "", &p.Schedule, process.ParseSchedule).aliasOf("schedule"),
		newOption("schedule_timezone", "UTC", "the time zone of schedule",
			&p.Timezone, process.ParseTimezone).defaultingTo("the daemon's time zone").requiring("schedule").open(),
		newOption("overlap", "skip",
			"what to do if a job is due while its previous run continues: skip, wait, replace or allow",
			&p.Overlap, process.ParseOverlap).requiring("schedule").open(),
		newOption("catch_up", "false", "run the job once at startup if it missed a run while the daemon was down",
			&p.CatchUp, ini.Bool).requiring("schedule").open(),
		newOption("time_limit", "0",
			"seconds after which the program is stopped and counts as failed, with or without schedule; 0 for no limit",
			&p.TimeLimit, process.ParseSeconds).open(),
		newOption("log_format", "raw",
			"the format of log lines: raw (unchanged), time (with a timestamp) or json (one object for each line)",
			&p.Stdout.Format, process.ParseLogFormat).open(),
		newOption("log_compress", "false", "compress rotated logs with gzip", &p.Stdout.Compress, ini.Bool).open(),
		newOption("log_rotate_at", "daily",
			"also rotate the logs on a schedule: hourly, daily, or a cron expression such as 30 3 * * *",
			&p.Stdout.RotateAt, process.ParseRotateAt).withoutDefault().open(),
		newOption("log_owner", "nobody:adm",
			"the owner of new log files, as user or user:group; only root can set another user",
			&p.Stdout.Owner, parseLogOwner).defaultingTo("the owner of the previous file, or the daemon's user"),
		newOption("log_mode", "0640",
			"the permissions of new log files",
			&p.Stdout.Mode, parseLogMode).
			defaultingTo("those of the previous file; " +
				"the first file follows the umask, or has 0600 with AUTO"),
		p.rlimitOption("rlimit_nofile", posix.RlimitNofile, "1024:4096", "open files"),
		p.rlimitOption("rlimit_nproc", posix.RlimitNproc, "100", "the processes of the user"),
		p.rlimitOption("rlimit_core", posix.RlimitCore, "0", "the size of a core dump"),
		p.rlimitOption("rlimit_memlock", posix.RlimitMemlock, "64KB", "locked memory"),
		p.rlimitOption("rlimit_stack", posix.RlimitStack, "8MB", "the stack"),
		p.rlimitOption("rlimit_as", posix.RlimitAS, "unlimited", "the address space"),
		p.rlimitOption("rlimit_cpu", posix.RlimitCPU, "unlimited", "the CPU time in seconds"),
		p.rlimitOption("rlimit_fsize", posix.RlimitFsize, "unlimited", "the size of written files"),
		newOption("nice", "10",
			"the CPU priority, from -20 (highest) to 19 (lowest)",
			&p.Nice, numberParser(-20, 19)).defaultingTo("inherited from the daemon").openIf(raised()),
		newOption("oom_score_adj", "500",
			"from -1000 to 1000: the higher the value, "+
				"the sooner the kernel kills the program when memory runs out",
			&p.OOMScoreAdj, numberParser(-1000, 1000)).defaultingTo("inherited from the daemon").openIf(raised()),
		newOption("cpu_affinity", "0",
			"the CPUs that the program may run on, such as 0,2-3",
			&p.CPUs, process.ParseCPUs).defaultingTo("inherited from the daemon"),
		newOption("memory_max", "512MB",
			"the memory limit of the program and its descendants; "+
				"without cgroup v2 (Delegate=yes under systemd), it acts as memory_restart",
			&p.Cgroup.MemoryMax, parseMemory).defaultingTo("no limit").openIf(lowered(parseMemory, "")),
		newOption("memory_high", "400MB",
			"the memory use above which the kernel throttles the program; requires cgroup v2",
			&p.Cgroup.MemoryHigh, parseMemory).defaultingTo("no limit").openIf(lowered(parseMemory, "")),
		newOption("cpu_max", "150%", "the CPU limit, where 100% is one CPU; requires cgroup v2",
			&p.Cgroup.CPUMax, process.ParseCPUMax).defaultingTo("no limit").openIf(lowered(process.ParseCPUMax, "")),
		newOption("pids_max", "100",
			"the maximum number of processes and threads; requires cgroup v2",
			&p.Cgroup.PidsMax, parseCount).defaultingTo("no limit").openIf(lowered(parseCount, "")),
		newOption("memory_restart", "1GB",
			"restart the program when its resident memory, including descendants, exceeds this size",
			&p.MemoryRestart, parseMemory).withoutDefault().open(),
		newOption("kill_tree", "true", "kill all remaining descendants when the program exits; false leaves them running",
			&p.KillTree, ini.Bool).defaultingTo("a graceful stop for replicas, shell=true and limits").openIf(enabled()),
		manualOption("sockets", "unix:///tmp/web.sock",
			"listening sockets that the daemon passes to the program and keeps open across restarts: "+
				"unix:///path or tcp://host:port, separated by commas",
			&p.Sockets).withoutDefault().openIf(removed()),
		manualOption("service", "web:8000",
			"NAME:PORT pairs, separated by commas, that register the program for service discovery while "+
				"it is RUNNING; without PORT, the port comes from the option port or sockets",
			&p.Services).withoutDefault().openIf(removed()),
		newOption("address", "10.0.0.50/24",
			"floating IP addresses, separated by commas, that a node holds while it runs the program; "+
				"10.0.0.50/24@eth0 selects the interface",
			&p.Addresses, process.ParseAddresses).withoutDefault().openIf(removed()),
	}, p.sandboxOptions()...)
}

// readExtensions reads the program options that Supervisor does not have, and returns the resulting process
// spec.
func (s section) readExtensions(p *programReader) *process.Spec {
	s.appendsLocation = false
	s.ignoresEmpty = true
	p.section = s
	p.Shell = s.scope != nil && s.scope.Shell
	s.readGiven(p.extensions)
	p.RestartDelayMax = max(p.RestartDelayMax, p.RestartDelay)
	if p.Schedule == "" {
		p.Job = process.Job{TimeLimit: p.TimeLimit}
	}
	if p.Stdin == p.DefaultStdin() {
		p.Stdin = process.StdinDefault
	}
	p.copyLogOptions()
	spec := p.Spec
	if spec.Dependencies != nil {
		s.dependents[&spec] = &s
	}
	if spec.Protection.Protect {
		s.warnAboutProtect(spec.Protection)
	}
	s.warnAboutUnusedHeaders(&spec)
	s.checkParallelRuns(&spec)
	s.readSockets(&spec)
	s.readServices(&spec)
	return &spec
}

// copyLogOptions copies the options that apply to both logs from Stdout, where the option table stores them, to
// Stderr.
func (p *programSpec) copyLogOptions() {
	out, err := &p.Stdout, &p.Stderr
	err.Format = out.Format
	err.Compress = out.Compress
	err.RotateAt = out.RotateAt
	err.Owner = out.Owner
	err.Mode = out.Mode
}

// isScheduled reports whether the section has a schedule. Scheduled programs have different defaults for
// autostart, autorestart and startsecs.
func (s *section) isScheduled() bool {
	for _, key := range []string{"schedule", "cron"} {
		if v, given := s.lookup(key); given {
			return v.Text != ""
		}
	}
	return false
}

// nullStdinPosition returns the position of the stdin option, and whether its value is "null".
func (s *section) nullStdinPosition() (pos ini.Position, ok bool) {
	v, _ := s.lookup("stdin")
	stdin, _ := process.ParseStdin(v.Text) // An invalid value is reported when the option table is read.
	return v.Pos, stdin == process.StdinNull
}

// dependencyOption returns the depends_on or restart_with option. If both list the same process, restart_with
// wins.
func (p *programSpec) dependencyOption(name, value, text string, restartsWith bool) option {
	return option{
		name:     name,
		value:    value,
		text:     text,
		operator: withinApp(),
		field: funcField{
			write: func(text string) error {
				needs, err := process.ParseDependencies(text)
				for _, n := range needs {
					n.RestartWith = true
					if !slices.Contains(p.Dependencies, n) {
						n.RestartWith = restartsWith
						p.Dependencies = append(p.Dependencies, n)
					}
				}
				return err
			},
			read: func() any {
				return slices.DeleteFunc(slices.Clone(p.Dependencies),
					func(n process.Dependency) bool { return n.RestartWith != restartsWith })
			},
		},
	}
}

// rlimitOption returns an option for a resource limit, written SOFT:HARD. A single value sets both limits.
func (p *programSpec) rlimitOption(name string, resource int, value, text string) option {
	return option{
		name:     name,
		value:    value,
		text:     "the SOFT:HARD limit on " + text,
		kind:     exampleValue,
		fallback: "inherited from the daemon",
		operator: rlimitLowered(resource),
		field: funcField{
			write: func(text string) error {
				l, err := parseRlimit(resource, text)
				if err == nil {
					p.Limits = append(p.Limits, l)
				}
				return err
			},
			read: func() any {
				return slices.DeleteFunc(slices.Clone(p.Limits),
					func(l process.Limit) bool { return l.Resource != resource })
			},
		},
	}
}

// parseRlimit parses the limit of a resource. The suffix "m" means minutes for CPU time, and megabytes otherwise.
func parseRlimit(resource int, text string) (process.Limit, error) {
	if resource == posix.RlimitCPU {
		text = limitInSeconds(text)
	}
	l, err := parseLimit(text)
	l.Resource = resource
	return l, err
}

// limitInSeconds converts the durations in SOFT:HARD to whole seconds. It leaves all other values to parseLimit.
func limitInSeconds(text string) string {
	values := strings.Split(text, ":")
	for i, value := range values {
		if seconds, err := timespec.WithUnits(strconv.Atoi)(value); err == nil {
			values[i] = strconv.Itoa(seconds)
		}
	}
	return strings.Join(values, ":")
}

func envFilesParser(optional bool) func(string) ([]process.EnvFile, error) {
	return func(text string) ([]process.EnvFile, error) {
		files, err := process.ParseEnvFiles(text)
		for i := range files {
			files[i].Path = ini.ExpandUser(files[i].Path)
			files[i].Optional = files[i].Optional || optional
		}
		return files, err
	}
}

func parseSecrets(text string) ([]process.Secret, error) {
	secrets, err := process.ParseSecrets(text)
	for i := range secrets {
		secrets[i].Path = ini.ExpandUser(secrets[i].Path)
	}
	return secrets, err
}

// watchedFilesParser returns a parser that appends the files from parse to those whose changes restart the
// process.
func (p *programSpec) watchedFilesParser(parse func(string) ([]string, error)) func(string) ([]string, error) {
	return func(text string) ([]string, error) {
		files, err := parse(text)
		for i, file := range files {
			files[i] = ini.ExpandUser(file)
		}
		return append(p.OnChange, files...), err
	}
}

// executablePaths returns the possible locations of the command's executable. For a name without a slash, it
// returns one path for each directory in PATH.
func (s *section) executablePaths(spec *process.Spec) (files []string) {
	words, err := process.SplitCommand(spec.Command)
	for spec.Shell && len(words) > 0 && (words[0] == "exec" || strings.Contains(words[0], "=")) {
		words = words[1:]
	}
	if err != nil || len(words) == 0 {
		return nil
	}
	if strings.Contains(words[0], "/") {
		return []string{words[0]}
	}
	path := process.DefaultPath
	if own, _ := s.env["ENV_PATH"].(string); own != "" {
		path = own
	}
	for _, v := range spec.Environment {
		if v.Name == "PATH" {
			path = v.Value.Reveal()
		}
	}
	for _, dir := range filepath.SplitList(path) {
		files = append(files, filepath.Join(dir, words[0]))
	}
	return files
}

// parseLivenessScript parses liveness_check_script, the alias of alive_check from ochinchina/supervisord. The
// value may begin with "script://".
func parseLivenessScript(s string) (process.Check, error) {
	return process.ParseAliveCheck(strings.TrimPrefix(s, "script://"))
}

func parseCount(s string) (int, error) {
	n, err := ini.Int(s)
	if err == nil && n < 1 {
		err = fmt.Errorf("%s is too small: the minimum is 1", s)
	}
	return n, err
}
