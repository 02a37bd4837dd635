package compose_test

import (
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

// project returns a process-compose.yml with the processes, and more files as pairs of a name and a text.
func project(processes string, more ...string) importertest.Files {
	files := importertest.Files{"process-compose.yml": "processes:\n " + processes + "\n"}
	for i := 0; i < len(more); i += 2 {
		files[more[i]] = more[i+1]
	}
	return files
}

// TestDefaults has cases for each row of the table in internal/cli/importer/defaults.md.
func TestDefaults(t *testing.T) {
	t.Setenv("SUDO_UID", "")
	t.Setenv("COMPOSE_SHELL", "")
	t.Setenv("SET_IN_SHELL", "1")
	me, err := user.Current()
	if err != nil {
		t.Skip("needs an account for the current user")
	}
	const plain = "a: {command: a}"
	importertest.Check(t, []importertest.Case{
		{Name: "start", Files: project(plain), Want: "!autostart\n!; differs\n!; left out"},
		{Name: "start: disabled", Files: project("a: {command: a, disabled: true}"), Want: "autostart=false"},
		{Name: "start: foreground", Files: project("a: {command: a, is_foreground: true}"), Want: "autostart=false"},
		{Name: "start: no process", Files: project(""), Want: "; left out: file="},
		{Name: "override file", Files: project(plain, "process-compose.override.yml", "processes: {}"),
			Args: "process-compose.yml", Want: "; left out: override="},

		{Name: "order: a target that may end",
			Files: project("c: {command: c, depends_on: {b: {}}}\n b: {command: b, depends_on: {a: {}}}\n " + plain),
			Want:  "priority=1001\npriority=1000\n!depends_on"},
		{Name: "order: a target that always runs",
			Files: project("a: {command: a, availability: {restart: always}}\n b: {command: b, depends_on: {a: {}}}"),
			Want:  "depends_on=a\n!; differs"},
		{Name: "order: a target that waits",
			Files: project(plain +
				"\n b: {command: b, depends_on: {a: {condition: process_completed_successfully}}}\n" +
				" c: {command: c, depends_on: {b: {}}}"),
			Want: "; differs: depends_on.b=process_started: the program does not start if b has ended\ndepends_on=b"},
		{Name: "order: a target that may end during the wait",
			Files: project(plain + "\n b: {command: b, ready_log_line: up}\n c: {command: c, depends_on: " +
				"{a: {condition: process_completed_successfully}, b: {condition: process_log_ready}}}"),
			Want: "; differs: depends_on.b=process_log_ready"},

		{Name: "stdin", Files: project(plain), Want: "stdin=null"},
		{Name: "shell", Files: project(plain), Want: "command=bash -c 'exec a'"},
		{Name: "shell: a script without an interpreter", Files: project("a: {command: DIR/a}", "a", "true\n"),
			Want: "command=bash -c 'exec DIR/a'"},
		{Name: "shell: an executable", Files: project("a: {command: DIR/a}", "a", "#!/bin/sh\n"),
			Want: "command=DIR/a"},

		{Name: "environment", Files: project(plain), Want: "env_files=-DIR/.env\n" + `environment=HOME="` + me.HomeDir +
			`",LOGNAME="` + me.Username + `",USER="` + me.Username + `",PC_PROC_NAME="a",PC_REPLICA_NUM=`},
		{Name: "environment: env_file overrides the project",
			Files: project("a: {command: a, env_file: e}\nenvironment: [A=1]", "e", "A=2"), Want: "!A=\n!; differs"},
		{Name: "environment: a later edit of env_file",
			Files: project("a: {command: a, env_file: e, environment: [B=2]}\nenvironment: [A=1, B=1]", "e", ""),
			Want:  "; differs: env_file=e: the file cannot override the project's A."},
		{Name: "reference: to .env", Files: project("a: {command: 'a ${A} ${NOT_SET:-1} $${B}'}", ".env", "A=1"),
			Want: "!; differs"},
		{Name: "reference: to the shell", Files: project("a: {command: 'a ${SET_IN_SHELL:-1}'}"),
			Want: "; differs: command"},
		{Name: "reference: to environment", Files: project("a: {command: 'a ${A}', environment: [A=2]}", ".env", "A=1"),
			Want: "; differs: command"},

		{Name: "folder", Files: project(plain), Want: "directory=DIR"},
		{Name: "restart", Files: project(plain), Want: "autorestart=false\nstartretries=0"},
		{Name: "restart: for ever", Files: project("a: {command: a, availability: {restart: on_failure}}"),
			Want: "autorestart=unexpected\nstartretries=999999\nrestart_delay=1\n!restart_limit"},
		{Name: "liveness", Files: project("a: {command: a, liveness_probe: {exec: {command: b}}}"),
			Want: "; differs: liveness_probe.exec.command=b: the daemon stops"},
		{Name: "overlap", Files: project("a: {command: a, schedule: {interval: 1m}}"),
			Want: "schedule=@every 1m\n!overlap"},
		{Name: "stop", Files: project(plain), Want: "stopwaitsecs=999999\nstopasgroup=true\n!stopsignal"},
		{Name: "stop: a command", Files: project("a: {command: a, shutdown: {command: b}}"),
			Want: "stopwaitsecs=10\nhook_timeout=10\n; differs: shutdown.command"},
		{Name: "stop: a command with a timeout", Files: project("a: {command: a, shutdown: {command: b, timeout_seconds: 3}}"),
			Want: "stopwaitsecs=3\nhook_timeout=3\n!; differs"},
		{Name: "stop: a command overrides other settings",
			Files: project("a: {command: a, shutdown: {command: b, timeout_seconds: 0, parent_only: true}}"),
			Want:  "hook_timeout=10\nkillasgroup=true\n!stopasgroup"},
		{Name: "stop: background", Files: project("a: {command: 'a &'}"), Want: "; differs: command=a &"},
		{Name: "output", Files: project(plain), Want: "redirect_stderr=true\n!stdout_logfile"},
		{Name: "created folders", Files: project("a: {command: a, log_location: logs/a.log}"),
			Want: "; left out: log_location"},
	})
}

func TestShellFromEnvironment(t *testing.T) {
	t.Setenv("COMPOSE_SHELL", "zsh")
	importertest.Check(t, []importertest.Case{{Files: project("a: {command: a}"), Want: "command=zsh -c"}})
}

func TestRunsAsOwnerOfFile(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	path := filepath.Join(t.TempDir(), "process-compose.yml")
	if err := os.WriteFile(path, []byte("processes: {a: {command: a}}"), 0o644); err != nil {
		t.Fatal(err)
	}
	if err := os.Chown(path, 65534, 65534); err != nil {
		t.Fatal(err)
	}
	if out, _, _ := importertest.Run(t, nil, path); !strings.Contains(out, "\nuser=nobody\n") {
		t.Errorf("want user=nobody in\n%s", out)
	}
}
