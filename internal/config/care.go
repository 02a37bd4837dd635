package config

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
)

// added returns the options of a program that Supervisor does not have. After some of them follow the names that ochinchina/supervisord has for them.
func (p *programSpec) added(s *section) []option {
	return append([]option{
		row("ready_check", "tcp://127.0.0.1:80",
			"e.g. makes the program RUNNING instead of startsecs: an address, log:REGEX, notify or a command",
			&p.Ready, process.ParseCheck),
		row("ready_timeout", "60", "seconds after which a start without an answer has failed", &p.ReadyTimeout,
			process.ParsePeriod).needing("ready_check"),
		row("alive_check", "tcp://127.0.0.1:80", "e.g. checks a RUNNING program: an address or a command", &p.Alive,
			process.ParseAliveCheck),
		row("liveness_check_script", "", "", &p.Alive, parseLivenessScript).insteadOf("alive_check"),
		row("alive_period", "10", "seconds between two checks", &p.AlivePeriod,
			process.ParsePeriod).needing("alive_check"),
		row("liveness_check_period", "", "", &p.AlivePeriod, process.ParsePeriod).insteadOf("alive_period"),
		row("alive_timeout", "3", "seconds for one try, also of ready_check", &p.AliveTimeout,
			process.ParsePeriod).needing("alive_check ready_check"),
		row("liveness_check_timeout", "", "", &p.AliveTimeout, process.ParsePeriod).insteadOf("alive_timeout"),
		row("alive_failures", "3", "how many failures in a row make the program unhealthy", &p.AliveFailures,
			parseCount).needing("alive_check"),
		row("liveness_check_failure_threshold", "", "", &p.AliveFailures, parseCount).insteadOf("alive_failures"),
		row("alive_action", "restart", "what to do with an unhealthy program: restart, stop or none", &p.AliveAction,
			process.ParseAliveAction).needing("alive_check watchdog_secs"),
		row("liveness_check_failure_action", "", "", &p.AliveAction,
			process.ParseAliveAction).insteadOf("alive_action"),
		row("watchdog_secs", "0",
			"seconds within which the program must send WATCHDOG=1 to NOTIFY_SOCKET; 0 expects none", &p.Watchdog,
			process.ParseSeconds),
		p.need("restart_with", "php", "e.g. as depends_on; the program also restarts when one of them does", true),
		p.need("depends_on", "php",
			"e.g. programs, GROUP:PROCESS or GROUP:* that must be RUNNING before each start, and JOB(exited)", false),
		row("restart_delay", "0", "seconds before each automatic restart; 0 is Supervisor's way", &p.RestartDelay,
			process.ParseSeconds),
		row("restart_delay_max", "60", "e.g. the delay doubles with each restart up to this", &p.RestartDelayMax,
			process.ParseSeconds).needing("restart_delay"),
		row("restart_limit", "5/600",
			"e.g. instead of the sixth restart after a failure within 600 seconds, the program becomes FATAL",
			&p.RestartLimit, process.ParseRestartLimit),
		row("retry_fatal", "0", "seconds after which a FATAL program is started again; 0 for never", &p.RetryFatal,
			process.ParseSeconds),
		row("end_daemon", "never", "end the daemon with the program: fatal, or exited, which also counts a normal end",
			&p.EndDaemon, process.ParseEndDaemon),
		row("allow_extra_args", "false",
			"let the role operate start the program with extra arguments; admins always may",
			&p.AllowExtraArgs, ini.Bool),
		row("pre_start", "/bin/true", "e.g. a command before each start; if it fails, the start has failed",
			&p.Hooks[process.PreStart], process.ParseCommand),
		row("pre_start_hook", "", "", &p.Hooks[process.PreStart], process.ParseCommand).insteadOf("pre_start"),
		row("post_start", "/bin/true", "e.g. a command that runs once the program is RUNNING",
			&p.Hooks[process.PostStart], process.ParseCommand),
		row("pre_stop", "/bin/true", "e.g. a command before the stop signal", &p.Hooks[process.PreStop],
			process.ParseCommand),
		row("pre_stop_hook", "", "", &p.Hooks[process.PreStop], process.ParseCommand).insteadOf("pre_stop"),
		row("post_stop", "/bin/true", "e.g. a command after every end", &p.Hooks[process.PostStop],
			process.ParseCommand),
		row("stop_command", "/bin/true", "e.g. a command instead of the stop signal", &p.Hooks[process.StopCommand],
			process.ParseCommand),
		row("hook_timeout", "30", "seconds for each of these commands",
			&p.HookTimeout, process.ParsePeriod).needing("pre_start post_start pre_stop post_stop stop_command"),
		row("takeover_check", "/bin/true",
			"e.g. under QUORUM, a command that must succeed before the node asks for the lease",
			&p.TakeoverCheck, process.ParseCommand),
		row("takeover_timeout", "30", "seconds after which that command has failed",
			&p.TakeoverTimeout, process.ParsePeriod).needing("takeover_check"),
		row("env_files", "-/etc/default/web",
			"e.g. files with lines NAME=value; a file with a - before its path may be missing", &p.EnvFiles,
			envFiles(false)),
		row("envfiles", "", "", &p.EnvFiles, envFiles(true)).insteadOf("env_files"),
		row("env_files_override", "false", "the variables of env_files override those of environment, as under systemd",
			&p.EnvFilesOverride, ini.Bool).needing("env_files"),
		row("secret_env", "PASSWORD:/run/secrets/web",
			"e.g. variables with the content of a file, which no call, page or log shows", &p.Secrets, parseSecrets),
		row("stdin", "null", "e.g. the standard input: null, the default with schedule, or pipe, the default without",
			&p.Stdin, process.ParseStdin),
		row("restart_on_change", "/etc/web/*.conf",
			"e.g. files, patterns and FOLDER/ whose changes restart the program", &p.OnChange,
			p.watched(process.ParsePatterns)),
		row("restart_file_pattern", "*", "", &p.pattern, plain),
		row("restart_directory_monitor", "", "",
			&p.OnChange, p.watched(func(dir string) ([]string, error) {
				return process.ParsePatterns(dir + "/" + p.pattern)
			})).insteadOf("restart_on_change"),
		row("restart_when_binary_changed", "", "", &p.OnChange, p.watched(func(text string) ([]string, error) {
			wanted, err := ini.Bool(text)
			if !wanted {
				return nil, err
			}
			return s.binary(&p.Spec), nil
		})).insteadOf("restart_on_change"),
		row("restart_on_change_signal", "HUP", "e.g. a signal instead of the restart", &p.ChangeSig,
			ini.Signal).needing("restart_on_change"),
		row("schedule", "30 3 * * *",
			"e.g. start times: minute, hour, day, month and weekday, or @every 90s; autostart is then false by default",
			&p.Schedule, process.ParseSchedule),
		row("cron", "", "", &p.Schedule, process.ParseSchedule).insteadOf("schedule"),
		row("schedule_timezone", "UTC", "e.g. the time zone of schedule; without it, the time zone of the daemon",
			&p.Timezone, process.ParseTimezone).needing("schedule"),
		row("overlap", "skip", "what to do if the program still runs at its next time: skip, wait, replace or allow",
			&p.Overlap, process.ParseOverlap).needing("schedule"),
		row("catch_up", "false", "run the program after the start of the daemon if it missed a time", &p.CatchUp,
			ini.Bool).needing("schedule"),
		row("time_limit", "0", "seconds after which a run is stopped, also without schedule; 0 for no limit",
			&p.TimeLimit, process.ParseSeconds),
		row("log_format", "raw",
			"raw, time, which begins each line with its time, or json, which writes an object for each line",
			&p.Stdout.Format, process.ParseLogFormat),
		row("log_compress", "false", "compress rotated logs with gzip", &p.Stdout.Compress, ini.Bool),
		row("log_rotate_at", "daily", "e.g. also rotate at a time: hourly, daily, or 30 3 * * *", &p.Stdout.RotateAt,
			process.ParseRotateAt),
		row("log_owner", "nobody:adm", "e.g. the owner of new logs; only root can set another user", &p.Stdout.Owner,
			parseLogOwner),
		row("log_mode", "0640", "e.g. the permissions of new logs", &p.Stdout.Mode, parseLogMode),
		p.limit("rlimit_nofile", unix.RLIMIT_NOFILE, "1024:4096", "open files"),
		p.limit("rlimit_nproc", unix.RLIMIT_NPROC, "100", "the processes of the user"),
		p.limit("rlimit_core", unix.RLIMIT_CORE, "0", "the size of a core dump"),
		p.limit("rlimit_memlock", unix.RLIMIT_MEMLOCK, "64KB", "locked memory"),
		p.limit("rlimit_stack", unix.RLIMIT_STACK, "8MB", "the stack"),
		p.limit("rlimit_as", unix.RLIMIT_AS, "unlimited", "the address space"),
		p.limit("rlimit_cpu", unix.RLIMIT_CPU, "unlimited", "the CPU time in seconds"),
		p.limit("rlimit_fsize", unix.RLIMIT_FSIZE, "unlimited", "the size of written files"),
		row("nice", "10", "e.g. the CPU priority, from -20 (first) to 19", &p.Nice, numberParser(-20, 19)),
		row("oom_score_adj", "500", "e.g. from -1000 to 1000; the kernel kills the highest first when memory runs out",
			&p.OOMScoreAdj, numberParser(-1000, 1000)),
		row("cpu_affinity", "0", "e.g. the CPUs for the program, such as 0,2-3", &p.CPUs, process.ParseCPUs),
		row("memory_max", "512MB",
			"e.g. memory of the program and its descendants; this option and the next three need a cgroup, such as with Delegate=yes",
			&p.Cgroup.MemoryMax, parseMemory),
		row("memory_high", "400MB", "e.g. memory above which the kernel slows the program down", &p.Cgroup.MemoryHigh,
			parseMemory),
		row("cpu_max", "150%", "e.g. CPU time; 100% is one CPU", &p.Cgroup.CPUMax, process.ParseCPUMax),
		row("pids_max", "100", "e.g. the number of processes and threads", &p.Cgroup.PidsMax, parseCount),
		row("memory_restart", "1GB", "e.g. memory above which the program is restarted", &p.MemoryRestart, parseMemory),
		row("kill_tree", "false", "kill all descendants that are left when the program ends", &p.KillTree, ini.Bool),
		apart("sockets", "unix:///tmp/web.sock",
			"e.g. the daemon keeps these sockets open for the program while it restarts; also tcp://host:port, with commas", &p.Sockets),
		apart("service", "web:8000",
			"e.g. NAME:PORT by which clients find the program while it is RUNNING; several with commas", &p.Services),
		row("address", "10.0.0.50/24",
			"e.g. an IP address that the node has while it runs the program; 10.0.0.50/24@eth0 names the interface; several with commas",
			&p.Addresses, process.ParseAddresses),
	}, p.protection()...)
}

// beyond reads the options that Supervisor does not have, and returns what the process is.
func (s section) beyond(p *programReader) *process.Spec {
	s.tells = false
	s.none = true
	p.section = s
	s.readGiven(p.added)
	p.RestartDelayMax = max(p.RestartDelayMax, p.RestartDelay)
	if p.Schedule == "" {
		p.Job = process.Job{TimeLimit: p.TimeLimit}
	}
	if p.Stdin == p.DefaultStdin() {
		p.Stdin = process.StdinDefault
	}
	p.copyLogOptions()
	spec := p.Spec
	if spec.Needs != nil {
		s.needy[&spec] = &s
	}
	if spec.Protection.Protect {
		s.warnOfProtect(spec.Protection)
	}
	s.checkParallelRuns(&spec)
	s.sockets(&spec)
	s.services(&spec)
	return &spec
}

// copyLogOptions applies the options for both logs, which the table reads into Stdout, to Stderr.
func (p *programSpec) copyLogOptions() {
	out, err := &p.Stdout, &p.Stderr
	err.Format = out.Format
	err.Compress = out.Compress
	err.RotateAt = out.RotateAt
	err.Owner = out.Owner
	err.Mode = out.Mode
}

// isScheduled reports whether a process is started by a schedule, which changes what some options are if they are not given.
func (s *section) isScheduled() bool {
	for _, key := range []string{"schedule", "cron"} {
		if v, given := s.lookup(key); given {
			return v.Text != ""
		}
	}
	return false
}

// nullStdinPosition returns where the section says stdin=null, if it does.
func (s *section) nullStdinPosition() (pos ini.Position, ok bool) {
	v, _ := s.lookup("stdin")
	stdin, _ := process.ParseStdin(v.Text) // The table of options reports a wrong value.
	return v.Pos, stdin == process.StdinNull
}

// need returns an option that names what must be there before the process. Of two that say the same, the one that restarts counts.
func (p *programSpec) need(name, value, text string, along bool) option {
	return option{
		name:  name,
		value: value,
		text:  text,
		field: part{
			write: func(text string) error {
				needs, err := process.ParseNeeds(text)
				for _, n := range needs {
					n.Along = true
					if !slices.Contains(p.Needs, n) {
						n.Along = along
						p.Needs = append(p.Needs, n)
					}
				}
				return err
			},
			read: func() any {
				return slices.DeleteFunc(slices.Clone(p.Needs), func(n process.Need) bool { return n.Along != along })
			},
		},
	}
}

// limit returns an option for a resource limit, SOFT:HARD. One value is both.
func (p *programSpec) limit(name string, resource int, value, text string) option {
	return option{
		name:  name,
		value: value,
		text:  "e.g. SOFT:HARD limit of " + text,
		field: part{
			write: func(text string) error {
				l, err := parseLimit(text)
				l.Resource = resource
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

func envFiles(optional bool) func(string) ([]process.EnvFile, error) {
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

// watched adds files to those that restart the process when they change.
func (p *programSpec) watched(parse func(string) ([]string, error)) func(string) ([]string, error) {
	return func(text string) ([]string, error) {
		files, err := parse(text)
		for i, file := range files {
			files[i] = ini.ExpandUser(file)
		}
		return append(p.OnChange, files...), err
	}
}

// binary returns where the program of the command may be: in each directory of PATH, if it is written without one.
func (s *section) binary(spec *process.Spec) (files []string) {
	words, err := process.SplitCommand(spec.Command)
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

// parseLivenessScript reads the alive_check of ochinchina/supervisord, which can also be script:// and a command.
func parseLivenessScript(s string) (process.Check, error) {
	return process.ParseAliveCheck(strings.TrimPrefix(s, "script://"))
}

func parseCount(s string) (int, error) {
	n, err := ini.Int(s)
	if err == nil && n < 1 {
		err = fmt.Errorf("%s is not 1 or more", s)
	}
	return n, err
}
