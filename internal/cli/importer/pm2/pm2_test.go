package pm2_test

import (
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

type files = importertest.Files

// withApp returns an ecosystem file with one app that has the given members, and some scripts.
func withApp(members string) files {
	return files{
		"ecosystem.config.json": `{"apps": [{"name": "a", ` + members + `}]}`,
		"bin/www":               "#!/bin/sh\n",
		"bin/server":            "\x7fELF\x00",
	}
}

// withDump returns a dump with an entry for each text of further members.
func withDump(members ...string) files {
	var entries []string
	for _, more := range members {
		entries = append(entries, `{"name": "a", "pm_exec_path": "/my app/a.js", "pm_cwd": "/", `+more+`}`)
	}
	return files{"dump.pm2": "[" + strings.Join(entries, ",") + "]"}
}

// setPath makes a new folder with the given commands the whole PATH, and returns the folder.
func setPath(t *testing.T, commands files) string {
	folder := t.TempDir()
	for name, text := range commands {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	t.Setenv("PATH", folder)
	return folder
}

// The tests whose names begin with TestDefault cover the rows of the table in internal/cli/importer/defaults.md.

func TestDefaultStart(t *testing.T) {
	const cron = `"cron_restart": "0 8 * * *"`
	importertest.Check(t, []importertest.Case{
		{Name: "an app", Files: withApp(`"script": "a.js"`), Want: "[program:a]\n!autostart"},
		{Name: "autostart", Files: withApp(`"script": "a.js", "autostart": false`), Want: "autostart=false"},
		{Name: "stopped", Files: withDump(`"status": "stopped"`), Want: "autostart=false"},
		{Name: "errored", Files: withDump(`"status": "errored"`), Want: "!autostart"},
		{Name: "a schedule", Files: withApp(`"script": "a.js", ` + cron),
			Want: "schedule=0 8 * * *\noverlap=replace\nautostart=true\nautorestart=true"},
		{Name: "stopped with a schedule", Files: withDump(`"status": "stopped", ` + cron),
			Want: "schedule=0 8 * * *\nautostart=false"},
		{Name: "a schedule without autostart", Files: withApp(`"script": "a.js", "autostart": false, ` + cron),
			Want: "; left out: cron_restart=\nautostart=false\n!schedule="},
	})
}

func TestDefaultUser(t *testing.T) {
	path := filepath.Join(t.TempDir(), "ecosystem.json")
	if err := os.WriteFile(path, []byte(`{"script": "a.js", "username": "root"}`), 0o644); err != nil {
		t.Fatal(err)
	}
	owner, err := user.Current()
	if os.Getuid() == 0 {
		owner, err = user.LookupId("1")
		if err == nil {
			err = os.Chown(path, 1, 1)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	importertest.Check(t, []importertest.Case{
		{Name: "the owner of the file", Args: path,
			Want: fmt.Sprintf("user=%s\nenvironment=HOME=%q,LOGNAME=%[1]q,USER=%[1]q", owner.Username, owner.HomeDir)},
		{Name: "the user of a dump", Files: withDump(`"username": "nobody"`), Want: "user=nobody"},
		{Name: "a named user", Files: withDump(`"username": "root", "uid": 1, "gid": 1`), Want: "user=1\n!gid"},
	})
}

func TestDefaultStdin(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "fork mode", Files: withApp(`"script": "a.js"`), Want: "!stdin"},
		{Name: "with a schedule", Files: withApp(`"script": "a.js", "cron_restart": "0 8 * * *"`), Want: "stdin=pipe"},
		{Name: "cluster mode", Files: withApp(`"script": "a.js", "instances": 1`), Want: "stdin=null"},
	})
}

func TestDefaultShell(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "a script with a blank", Files: withApp(`"script": "a $B", "args": "c"`),
			Want: "command=bash -c 'exec a $B'\n; left out: args=c: PM2 ignores"},
		{Name: "arguments", Files: withApp(`"command": "a.js", "args": "$A 'b c' --d=\"e f\" '' g\\h"`),
			Want: `command=node DIR/a.js '$A' 'b c' '--d="e f"' 'g\h'`},
	})
}

func TestDefaultInterpreter(t *testing.T) {
	tools := setPath(t, files{"npm": "#!/usr/bin/env node\n", "gunicorn": "#!/usr/bin/python3\n"})
	importertest.Check(t, []importertest.Case{
		{Name: "a text file", Files: withApp(`"script": "./bin/www"`), Want: "command=node DIR/bin/www"},
		{Name: "a binary file", Files: withApp(`"script": "bin/server"`), Want: "command=DIR/bin/server"},
		{Name: "a missing file", Files: withApp(`"script": "bin/new"`), Want: "; differs: script=bin/new: the import"},
		{Name: "python3", Files: withApp(`"script": "a.py"`), Want: "command=python3 DIR/a.py"},
		{Name: "TypeScript without bun", Files: withApp(`"script": "a.ts"`), Want: "command=node DIR/a.ts"},
		{Name: "npm", Files: withApp(`"script": "npm", "args": "run 'a b'"`),
			Want: "command=npm run 'a b'\n!differs: script"},
		{Name: "a script in PATH", Files: withApp(`"script": "gunicorn", "interpreter": "python3"`),
			Want: "command=python3 " + tools + "/gunicorn"},
		{Name: "nvm", Files: withApp(`"script": "a.js", "interpreter": "node@20.1.0"`),
			Want: "; differs: interpreter="},
		{Name: "the web server of PM2", Files: withApp(`"script": "serve", "interpreter": "none"`),
			Want: "; differs: script=serve: the app uses PM2's built-in web server"},
	})
	setPath(t, files{"python": ""})
	importertest.Check(t, []importertest.Case{
		{Name: "python", Files: withApp(`"script": "a.py"`), Want: "command=python DIR/a.py"},
	})
}

func TestDefaultEnvironment(t *testing.T) {
	tools := setPath(t, files{"node": ""})
	for members, want := range map[string]string{
		`"script": "a.py"`: `PWD="DIR",name="a",NODE_APP_INSTANCE="0",PYTHONUNBUFFERED="1"` + "\n",

		`"script": "a.js"`:                                `NODE_APP_INSTANCE="0",PATH="` + tools + `:/usr/local/sbin:`,
		`"script": "a.js", "env": {"PATH": "/opt"}`:       `PATH="/opt",NODE_APP_INSTANCE="0"` + "\n",
		`"script": "a.rb", "port": 1, "env": {"PORT": 2}`: `,PORT="1"`,
	} {
		if out, _, _ := importertest.Run(t, withApp(members), "."); !strings.Contains(out, want) {
			t.Errorf("%s: want %s in\n%s", members, want, out)
		}
	}
	importertest.Check(t, []importertest.Case{
		{Name: "a dump",
			Files: withDump(`"filter_env": [], "windir": "x", "env": {"windir": "x", "SSH_TTY": "y", "pm_id": 1}`),
			Want:  `environment=PWD="/",name="a",windir="x",NODE_APP_INSTANCE="0"` + "\n!left out"},
	})
}

func TestDefaultWorkingFolder(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "that of the file", Files: withApp(`"script": "bin/www"`), Want: "directory=DIR\n!directory=DIR/"},
		{Name: "cwd", Files: withApp(`"script": "www", "cwd": "bin"`),
			Want: "command=node DIR/bin/www\ndirectory=DIR/bin"},
	})
}

func TestDefaultRestart(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "no setting", Files: withApp(`"script": "a.js"`),
			Want: "autorestart=true\nrestart_delay=0.1\n; differs: max_restarts=16: \nstartretries=999999"},
		{Name: "max_restarts", Files: withApp(`"script": "a.js", "max_restarts": 3, "restart_delay": 500`),
			Want: "; differs: max_restarts=3: \nstartretries=999999\nrestart_delay=0.5"},
		{Name: "a delay with which PM2 never gives up", Files: withApp(`"script": "a.js", "restart_delay": 2000`),
			Want: "startretries=999999\nrestart_delay=2\n!differs"},
		{Name: "no restart", Files: withApp(`"script": "a.js", "autorestart": false`),
			Want: "autorestart=false\nstartretries=0\n!differs"},
		{Name: "stop_exit_codes", Files: withApp(`"script": "a.js", "stop_exit_codes": [0, 3]`),
			Want: "autorestart=unexpected\n; differs: stop_exit_codes\nexitcodes=0,3\nstartsecs=0"},
	})
}

func TestDefaultMemoryLimit(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "a script", Files: withApp(`"script": "a.js", "max_memory_restart": "1G"`),
			Want: "; differs: max_memory_restart=1G\nmemory_restart=1GB"},
		{Name: "a launcher", Files: withApp(`"script": "npm", "max_memory_restart": "1G"`),
			Want: "; left out: max_memory_restart=1G: PM2 measures only npm"},
	})
}

func TestDefaultStop(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "no setting", Files: withApp(`"script": "a.js"`),
			Want: "stopsignal=INT\nstopwaitsecs=2\nstopasgroup=true\nkill_tree=true"},
		{Name: "kill_signal", Files: withApp(`"script": "a.js", "kill_signal": "SIGTERM", "treekill": false`),
			Want: "stopsignal=INT\n; left out: kill_signal=\n!kill_tree"},
		{Name: "the variables of PM2",
			Files: withDump(`"env": {"PM2_KILL_SIGNAL": "SIGTERM", "PM2_KILL_TIMEOUT": "9000"}`),
			Want:  "stopsignal=SIGTERM\nstopwaitsecs=9"},
	})
}

func TestDefaultLogs(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "no setting", Files: withApp(`"script": "a.js"`), Want: "!logfile"},
		{Name: "a missing folder", Files: withApp(`"script": "a.js", "out_file": "logs/a.log"`),
			Want: "; left out: out_file=logs/a.log: PM2 creates the folder\n!logfile"},
		{Name: "one file for both", Files: withApp(`"script": "a.js", "out_file": "a.log", "error_file": "a.log"`),
			Want: "stdout_logfile=DIR/a.log\nstdout_logfile_maxbytes=0\nredirect_stderr=true\n!stderr_logfile"},
		{Name: "a third log", Files: withDump(`"pm_out_log_path": "DIR/a.log", "pm_log_path": "DIR/b.log"`),
			Want: "; left out: pm_log_path="},
		{Name: "disable_logs", Files: withApp(`"script": "a.js", "disable_logs": true`), Want: "stderr_logfile=NONE"},
	})
}

func TestDefaultInstances(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "node uses the cluster mode", Files: withApp(`"script": "a.js", "instances": 4`),
			Want: "; differs: instances=4: one process runs in place of 4\n!numprocs="},
		{Name: "fork mode", Files: withApp(`"script": "a.js", "instances": 4, "exec_mode": "fork"`),
			Want: "numprocs=4"},
		{Name: "other interpreters", Files: withApp(`"script": "a.py", "instances": 4`), Want: "numprocs=4"},
		{Name: "cluster mode in a dump", Files: withDump(`"exec_mode": "cluster_mode"`, `"exec_mode": "cluster_mode"`),
			Want: "; differs: exec_mode=cluster_mode: one process runs in place of 2\n!numprocs=\n![group"},
	})
}

func TestEntriesOfOneName(t *testing.T) {
	instance := func(n int) string {
		return fmt.Sprintf(`"NODE_APP_INSTANCE": %d, "pm_uptime": %[1]d, "pm_out_log_path": "DIR/a-1%[1]d.log"`, n)
	}
	const apart = "process_name=a-2\n!numprocs"
	importertest.Check(t, []importertest.Case{
		{Name: "instances", Files: withDump(instance(1), instance(2)),
			Want: "command=node '/my app/a.js'\nnumprocs=2\nnumprocs_start=1\n" +
				"stdout_logfile=DIR/a-%(process_num)d.log"},
		{Name: "a gap", Files: withDump(instance(0), instance(2)), Want: apart},
		{Name: "other arguments", Files: withDump(`"args": ["x", "y"]`, `"args": ["y", "x"]`), Want: apart},
		{Name: "other variables", Files: withDump(`"env": {"PORT": 1}`, `"env": {"PORT": 2}`), Want: apart},
		{Name: "one is stopped", Files: withDump(`"status": "online"`, `"status": "stopped"`),
			Want: apart + "\nautostart=false"},
		{Name: "other folders", Files: withDump(`"pm_cwd": "/srv/shop"`, `"pm_cwd": "/srv/blog"`),
			Want: "[group:shop]\nprograms=shop-a\n[group:blog]\nprograms=blog-a\n!numprocs"},
	})
}

func TestSyntax(t *testing.T) {
	const relaxed = `// The shop's apps
{apps: [{ /* one
	app */ script: 'a.js', "args": ['it\'s "b"', "http://c/*d*/,]",],
	new_key: 1,
},],}`
	importertest.Check(t, []importertest.Case{
		{Name: "JSON as PM2 reads it", Files: files{"process.json": relaxed},
			Want: `command=node DIR/a.js 'it'\''s "b"' 'http://c/*d*/,]'`},
		{Name: "YAML", Files: files{"a.yml": "apps:\n- script: a.js\n  wait_ready: true\n  env_test: {A: secret}\n"},
			Want: "; differs: wait_ready\nstartsecs=3\n; left out: env_test\n!secret"},
		{Name: "JavaScript in a folder", Files: files{"ecosystem.config.js": "", "package.json": `{"scripts": {}}`},
			Want: "; left out: file=ecosystem.config.js"},
		{Name: "an empty file", Files: files{"ecosystem.json": ""},
			Want: "; left out: file=ecosystem.json: the file has no"},
		{Name: "an empty dump", Files: files{"dump.pm2": "[]"}, Want: "; left out: file=dump.pm2: the file has no app"},
	})
	report, _, _ := importertest.Run(t, files{"process.json": relaxed}, "--report", "process.json")
	if !strings.Contains(report, "process.json:4  new_key") {
		t.Errorf("want new_key in line 4 in\n%s", report)
	}
	for name, c := range map[string]struct{ text, want string }{
		"pm2.yml":  {text: "apps:\n- script: a.js\n  name: b: c\n", want: "pm2.yml:3: the file is not valid YAML"},
		"pm2.json": {text: "// a\n{apps: [\n{script: env.A}]}\n", want: "pm2.json:3: the file is not valid JSON"},
	} {
		_, stderr, status := importertest.Run(t, files{name: c.text}, name)
		if status != 2 || !strings.HasPrefix(stderr, c.want) {
			t.Errorf("%s: got status %d and %q, want 2 and %q", name, status, stderr, c.want)
		}
	}
}
