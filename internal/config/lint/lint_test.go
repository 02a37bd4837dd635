package lint

import (
	"context"
	"fmt"
	"io/fs"
	"net"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/fstest"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// machine returns a fake host with a few programs and files. It makes no real DNS lookups.
func machine(files map[string]string) Machine {
	all := fstest.MapFS{
		"srv/app":          {Mode: fs.ModeDir | 0o755},
		"srv/1":            {Mode: fs.ModeDir | 0o755},
		"run/sup.sock":     {Mode: fs.ModeSocket | 0o700},
		"usr/bin/plain":    {Mode: 0o644, Data: []byte("\x7fELF\x02\x01")},
		"usr/bin/dos":      {Mode: 0o755, Data: []byte("#!/bin/sh\r\necho\r\n")},
		"usr/bin/nobang":   {Mode: 0o755, Data: []byte("echo a\n")},
		"usr/bin/lost":     {Mode: 0o755, Data: []byte("#!/opt/ruby\n")},
		"usr/bin/lostenv":  {Mode: 0o755, Data: []byte("#!/usr/bin/env ruby\n")},
		"srv/app/own":      {Mode: 0o755, Data: []byte("\x7fELF\x02\x01")},
		"srv/app/dos.sh":   {Mode: 0o644, Data: []byte("echo\r\n")},
		"srv/closed":       {Mode: fs.ModeDir | 0o700, Sys: &syscall.Stat_t{Uid: 0}},
		"srv/closed/run":   {Mode: 0o755, Data: []byte("\x7fELF\x02\x01")},
		"etc/quiet.conf":   {Mode: 0o644, Data: []byte("worker_processes 1;\ndaemon  off;\n")},
		"etc/redis.conf":   {Mode: 0o644, Data: []byte("port 1\ndaemonize yes\n")},
		"var/log/existing": {Mode: 0o644},
		"srv/print.py":     {Mode: 0o644, Data: []byte("import time\nprint('a')\n")},
		"srv/flush.py":     {Mode: 0o644, Data: []byte("print('a', flush=True)\n")},
		"srv/run.py":       {Mode: 0o755, Data: []byte("#!/usr/bin/env python3\nprint('a')\n")},
		"srv/listen.py":    {Mode: 0o644, Data: []byte("from supervisor import childutils\n")},
		"srv/memmon":       {Mode: 0o755, Data: []byte("#!/usr/bin/python3\nfrom superlance.memmon import main\n")},

		"srv/modules/supervisor/__init__.py": {Mode: 0o644},
	}
	for _, name := range strings.Fields(
		"sh bash env cat echo python3 nginx apachectl redis-server fetchmail php8.2 gunicorn sshd php-fpm docker tool supervisord ssh rsync su sudo java service") {
		all["usr/bin/"+name] = &fstest.MapFile{Mode: 0o755, Data: []byte("\x7fELF\x02\x01")}
	}
	all["bin/sh"], all["bin/cat"] = all["usr/bin/sh"], all["usr/bin/cat"]
	for name, text := range files {
		all[strings.TrimPrefix(name, "/")] = &fstest.MapFile{Mode: 0o644, Data: []byte(text)}
	}
	return Machine{Name: "here", Environ: []string{"PATH=/bin:/usr/bin", "HOME=/root", "DISK=/srv"}, Files: all,
		Lookup: func(_ context.Context, host string) ([]net.IP, error) {
			switch host {
			case "peer.test":
				return []net.IP{net.IPv4(192, 0, 2, 1)}, nil
			case "self.test":
				return []net.IP{net.IPv4(127, 0, 1, 1)}, nil
			case "slow.test":
				return nil, &net.DNSError{Name: host, IsTimeout: true}
			}
			return nil, &net.DNSError{Name: host, IsNotFound: true}
		}}
}

const file = "/etc/sup.conf"

// found returns the findings for a configuration as "line: text". It omits the common finding about ports
// without a login.
func found(t *testing.T, m Machine, text string) []string {
	t.Helper()
	return slices.DeleteFunc(foundAll(t, m, text), func(line string) bool {
		return strings.Contains(line, "every client that reaches this port")
	})
}

func foundAll(t *testing.T, m Machine, text string) (lines []string) {
	t.Helper()
	doc, err := ini.Parse(file, text)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range Check(t.Context(), doc, "/etc", m) {
		lines = append(lines, f.Level.String()+" "+strings.TrimPrefix(f.String(), file+":"))
	}
	return lines
}

// wantEach checks that there is one finding for each wanted text, and that the finding contains that text.
func wantEach(t *testing.T, got []string, want ...string) {
	t.Helper()
	ok := len(got) == len(want)
	for i := range got {
		ok = ok && strings.Contains(got[i], want[i])
	}
	if !ok {
		t.Errorf("got\n\t%s\nwant\n\t%s", strings.Join(got, "\n\t"), strings.Join(want, "\n\t"))
	}
}

func TestProgramForMacOS(t *testing.T) {
	m := machine(nil)
	m.Files.(fstest.MapFS)["srv/app/mac"] = &fstest.MapFile{Mode: 0o755, Data: []byte("\xcf\xfa\xed\xfe\x0c\x00")}
	for _, options := range []string{
		"command=/srv/app/mac",
		"shell=true\ncommand=/srv/app/mac $PORT",
		"shell=true\ndirectory=/srv/app\ncommand=A=1 ./mac",
	} {
		wantEach(t, found(t, m, "[program:a]\n"+options), "/srv/app/mac is a program for macOS")
	}
}

// TestCommands maps each command line to the expected finding.
func TestCommands(t *testing.T) {
	tests := map[string]string{
		// These commands are valid.
		`/bin/cat`:                               "",
		`cat ; the program (relative uses PATH)`: "",
		`/srv/app/own # ours`:                    "",
		`tool ; python worker`:                   "",
		`tool ;sleep mode`:                       "",
		`tool --x ; node 1 of 3`:                 "",
		`tool #-v`:                               "",
		`tool ; echo server`:                     "",
		`sh -c "cd /srv && exec tool --x > /dev/null | cat"`: "",
		`bash -lc 'a || b; c $HOME'`:                         "",
		`env A=1 tool`:                                       "",
		`nginx -g "daemon off;"`:                             "",
		`nginx -c /etc/quiet.conf`:                           "",
		`apachectl -DFOREGROUND`:                             "",
		`sshd -D -e`:                                         "",
		`redis-server --daemonize no`:                        "",
		`gunicorn -b :80 app`:                                "",
		`php-fpm`:                                            "",
		`docker run --rm image -d`:                           "",
		`tool -d --verbose`:                                  "",
		`tool --url http://a/?x=1&y=2`:                       "",
		`tool --password a$b`:                                "",
		`tool --daemon --foreground`:                         "",
		`php8.2 artisan queue:work --daemon`:                 "",
		`fetchmail --nodetach --daemon 300`:                  "",
		`ssh host "a && b"`:                                  "",
		`python3 -c "print(1); print(2)"`:                    "",
		`tool %(program_name)s %(process_num)d %(ENV_DISK)s`: "",
		`supervisord -n`:                                     "",
		`tool --exclude=*.tmp`:                               "",
		// These commands cannot start.
		`/opt/none/tool`:       "/opt/none/tool is not on this machine: install",
		`gone`:                 "no program gone on this machine, in /bin:/usr/bin: install it",
		`plain`:                "/usr/bin/plain is not executable: run chmod +x",
		`/srv/app`:             "is a directory",
		`dos`:                  "Windows line ends",
		`nobang`:               "begin it with #!/bin/sh, or write the interpreter",
		`lost`:                 "the interpreter '/opt/ruby' of /usr/bin/lost cannot be used: it is not on this machine",
		`lostenv`:              "needs the interpreter ruby",
		`sh dos.sh`:            "Windows line ends",
		`python3 /srv/gone.py`: "/srv/gone.py is not on this machine: install the script",
		`./own`:                "not to the option directory: write /srv/app/own",
		`echo "open`:           "a quote is not closed: close it",
		`echo a\`:              "ends with a backslash",
		`"'/bin/cat'"`:         "leave out the inner quotes",
		``:                     "the command is empty",
		`tool “a b”`:           "typographic quotes",
		`tool –v`:              "long dash",
		// These commands contain comment characters.
		`sh -c "cat ; exit 1"`:  "a ; after a space begins a comment",
		`cd /srv ; ./own`:       "the command ends before ; ./own",
		`echo a ; echo b`:       "ends before ; echo b",
		`tool ; python3 app.py`: "ends before ;",
		`tool ; cat x 2>&1`:     "ends before ;",
		`tool http://a/ #/path`: "the command ends before #/path",
		// These commands fork into the background.
		`tool &`:                            "remove it, because the program must stay in the foreground",
		`sh -c "tool &"`:                    "leave out the & at the end",
		`nginx`:                             `add -g "daemon off;"`,
		`/usr/bin/nginx -c /etc/nginx.conf`: "daemon off",
		`apachectl start`:                   "apachectl start puts",
		`redis-server --daemonize yes`:      "--daemonize no",
		`redis-server /etc/redis.conf`:      "configuration file of redis-server",
		`gunicorn -D app`:                   "gunicorn -D puts",
		`gunicorn --daemon app`:             "gunicorn --daemon puts",
		`sshd`:                              "add -D",
		`docker run -d image`:               "docker run -d",
		`tool --daemon`:                     "tool --daemon puts",
		`service cron start`:                "run the service's executable directly",
		`sudo nginx`:                        "daemon off",
		`sh -c "cd /srv && sshd"`:           "add -D",
		`supervisord`:                       "add -n",
		// These commands use shell syntax.
		`tool && cat`:          "&& is given to the program",
		`tool || cat`:          "|| is given",
		`tool | cat`:           "| is given",
		`tool > /tmp/log`:      "set stdout_logfile",
		`tool 2>&1`:            "redirect_stderr",
		`tool $PORT`:           "PORT is not set here",
		`tool $HOME/x`:         "write %(ENV_HOME)s",
		"tool `date`":          "is not replaced by its output",
		`cd /srv; tool`:        `wrap the command in /bin/sh -c "..."`,
		`cd /srv && tool`:      `wrap the command in /bin/sh -c "..."`,
		`A=1 tool`:             `set environment=A="1"`,
		`sh -c tool --x`:       "only the first word after -c",
		`tool ~/x`:             "~ is not expanded",
		`nginx -g daemon off;`: `-g "daemon off;"`,
		`cat /srv/*.log`:       "*.log is not expanded",
		`exec tool`:            "exec is a shell builtin",
	}
	for command, want := range tests {
		t.Run(command, func(t *testing.T) {
			text := "[supervisord]\n[program:a]\ndirectory=/srv/app\ncommand=" + command + "\n"
			got := found(t, machine(map[string]string{file: text}), text)
			if want == "" {
				wantEach(t, got)
			} else {
				wantEach(t, got, "WARN 4: [program:a] command: ")
				wantEach(t, got, want)
			}
		})
	}
}

func TestOptions(t *testing.T) {
	tests := []struct {
		name, conf string
		want       []string
	}{
		{"directory", "[program:a]\ncommand=cat\ndirectory=/srv/app ; here", nil},
		{"directory that is missing", "[program:a]\ncommand=cat\ndirectory=/srv/none",
			[]string{"WARN 3: [program:a] directory: /srv/none is not on this machine"}},
		{"directory of home", "[program:a]\ncommand=cat\ndirectory=~/none",
			[]string{"~ is not expanded here: write /"}},
		{"directory in quotes", "[program:a]\ncommand=cat\ndirectory=\"/srv/app\"", []string{"leave them out"}},
		{"directory of a variable", "[program:a]\ncommand=cat\ndirectory=$DISK/app", []string{"write %(ENV_DISK)s"}},
		{"directory with a comment", "[program:a]\ncommand=cat\ndirectory=/srv/app;here",
			[]string{";here is read as part of the path, because a comment begins only after a space: write /srv/app ;"}},
		{"directory that is a file", "[program:a]\ncommand=cat\ndirectory=/srv/app/own", []string{"is a file"}},
		{"directory of each process",
			"[program:a]\ncommand=cat\nnumprocs=3\nnumprocs_start=1\ndirectory=%(ENV_DISK)s/%(process_num)s",
			[]string{"/srv/2 is not", "/srv/3 is not"}},
		{"directory of a user", "[program:a]\ncommand=/srv/closed/run\nuser=nobody\ndirectory=/srv/closed",
			[]string{"user nobody may not execute /srv/closed/run, because of the permissions of /srv/closed",
				"user nobody may not enter it",
				"INFO 3: [program:a] user: the program keeps HOME=/root of the daemon: set environment=HOME="}},
		{"PATH of the program",
			"[program:a]\ncommand=own\nenvironment=PATH=\"/srv/app\"\n[program:b]\ncommand=cat\nenvironment=PATH=\"/srv/app\"",
			[]string{"5: [program:b] command: there is no program cat on this machine, in /srv/app"}},
		{"PATH of the daemon", "[supervisord]\nenvironment=PATH=/srv/app\n[program:a]\ncommand=own", nil},
		{"PATH that builds on itself", "[program:a]\ncommand=/bin/cat\nenvironment=PATH=\"/srv/app:$PATH\"",
			[]string{"write %(ENV_PATH)s"}},
		{"log files", "[program:a]\ncommand=cat\nstdout_logfile=/var/log/a.log#1\nstderr_logfile=/var/log/existing",
			nil},
		{"log file with a comment", "[program:a]\ncommand=cat\nstdout_logfile=/var/log/a.log;mine",
			[]string{"write /var/log/a.log ;"}},
		// The loader reports this mistake.
		{"log file in quotes", "[program:a]\ncommand=cat\nstderr_logfile=\"/var/log/a.log\"", nil},
		{"log file that is a directory", "[program:a]\ncommand=cat\nstdout_logfile=/var/log",
			[]string{"write the name of a file in it"}},
		{"commands around it",
			"[program:a]\ncommand=cat\npre_start=cat && cat\npre_stop=nginx -s quit\npost_stop=gone\nstop_command=sh -c \"kill $SUPERVISOR_PID\"\nalive_check=sh dos.sh\ndirectory=/srv/app", []string{
				"WARN 3: [program:a] pre_start: && is given", "WARN 5: [program:a] post_stop: there is no program gone",
				"WARN 7: [program:a] alive_check: /srv/app/dos.sh has Windows line ends"}},
		{"variable of a command around it", "[program:a]\ncommand=cat\nstop_command=cat $SUPERVISOR_PID",
			[]string{`$SUPERVISOR_PID is not expanded, as no shell reads the command: wrap the command in /bin/sh -c "..."`}},
		{"checks without a command", "[program:a]\ncommand=cat\nready_check=log:a && b\nalive_check=http://gone/", nil},
		{"files of variables",
			"[program:a]\ncommand=cat\nenv_files=/srv/gone, -/srv/lost, here, /var/log/existing\nsecret_env=A:/srv/key",
			[]string{
				"WARN 3: [program:a] env_files: /srv/gone is not on this machine, and each start fails without it: create it, or write -/srv/gone", "WARN 4: [program:a] secret_env: /srv/key is not"}},
		{"files of variables for later", "[program:a]\ncommand=cat\nautostart=false\nenv_files=/srv/gone",
			[]string{"INFO 4: [program:a] env_files: /srv/gone is not"}},
		{"options without effect",
			"[program-default]\nalive_period=5\n[program:a]\ncommand=cat\nready_timeout=5\nrestart_delay_max=5\n[program:b]\ncommand=cat\nready_check=notify\nready_timeout=5\nalive_timeout=1\nrestart_delay=1\nrestart_delay_max=5", []string{
				"WARN 5: [program:a] ready_timeout: it has no effect without ready_check: add that, or leave it out",
				"WARN 6: [program:a] restart_delay_max: it has no effect without restart_delay", "INFO 1:"}},
		{"defaults",
			"[program-default]\ndirectory=/srv/none\nenvironment=PATH=/srv/app,A=1\n[program:a]\ncommand=own\nenvironment=A=2\n[program:b]\ncommand=own", []string{
				"WARN 2: [program-default] directory: /srv/none is not",
				"INFO 1: [program-default]: Supervisor ignores this section"}},
		{"Python that keeps its output",
			"[program:a]\ncommand=python3 /srv/print.py\n[program:b]\ncommand=/srv/run.py\n[program:c]\ncommand=python3 print.py\ndirectory=/srv",
			[]string{"INFO 2: [program:a] command: Python buffers 8 KB of output before it reaches the log",
				"INFO 4: [program:b] command: Python", "INFO 6: [program:c] command: Python"}},
		{"Python that does not",
			"[program:a]\ncommand=python3 -u /srv/print.py\n[program:b]\ncommand=python3 /srv/flush.py\n[program:c]\ncommand=python3 /srv/print.py\nenvironment=PYTHONUNBUFFERED=1\n" +

				"[program:d]\ncommand=env PYTHONUNBUFFERED=1 cat\n[program:e]\ncommand=python3 /srv/print.py\nstdout_logfile=NONE\n[program:f]\ncommand=python3 -m print", nil},
		{"module of Supervisor",
			"[eventlistener:a]\ncommand=python3 /srv/listen.py\nevents=TICK_5\n[eventlistener:b]\ncommand=/srv/memmon -a 1\nevents=TICK_5\n[eventlistener:c]\ncommand=python3 /srv/listen.py\nevents=TICK_5\nenvironment=PYTHONPATH=/srv/modules",
			[]string{"WARN 2: [eventlistener:a] command: /srv/listen.py imports the Python module supervisor, which is not on this machine: install it", "WARN 5: [eventlistener:b] command: /srv/memmon imports the Python module superlance"}},
		{"one that is meant to end", "[program:a]\ncommand=sshd\nautorestart=false\nstartsecs=0", nil},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) {
			text := test.conf + "\n"
			wantEach(t, found(t, machine(map[string]string{file: text}), text), test.want...)
		})
	}
}

func TestImportsOfSupervisor(t *testing.T) {
	for script, want := range map[string]bool{
		"import time, xmlrpc.client, supervisor.xmlrpc": true,
		"import os as system, \\\n    superlance":       true,
		"import sys; from supervisor import childutils": true,
		"try: import supervisor.xmlrpc":                 true,
		"from roles import admin, supervisor":           false,
		"import time, supervisors":                      false,
		"import time  # see also: import supervisor":    false,
	} {
		if got := importsSupervisor().MatchString(script); got != want {
			t.Errorf("%q: got %t, want %t", script, got, want)
		}
	}
}

func TestInheritedVariables(t *testing.T) {
	m := machine(nil)
	m.Environ = []string{"PATH=/usr/bin", "HOME=/root", "PYTHONUNBUFFERED=1", "PYTHONPATH=/srv/modules"}
	const print, listen, user = "[program:a]\ncommand=python3 /srv/print.py\n", "[eventlistener:a]\nevents=TICK_5\ncommand=python3 /srv/listen.py\n", "[program:a]\ncommand=cat\nuser=nobody\n"
	for _, c := range []struct{ conf, want string }{
		{print, ""},
		{print + `environment=PYTHONUNBUFFERED=""`, "Python buffers 8 KB of output before it reaches the log"},
		{listen, ""},
		{listen + `environment=PYTHONPATH="/srv/app"`, "the Python module supervisor, which is not on this machine"},
		{user, "the program keeps HOME=/root of the daemon"},
		{user + `environment=HOME=""`, ""},
		{user + `environment=HOME="/root"`, ""},
		{"[program:a]\ncommand=cat\n", ""},
		{"[program:a]\ncommand=cat\n" + `environment=PATH=""`, "there is no program cat"},
	} {
		got := found(t, m, c.conf+"\n")
		if c.want == "" {
			wantEach(t, got)
		} else {
			wantEach(t, got, c.want)
		}
	}
}

func TestAddress(t *testing.T) {
	for user, want := range map[string]bool{"": false, "user=root": false, "user=nobody": true} {
		lines := found(t, machine(nil), "[supervisord]\n"+user+"\n[program:a]\ncommand=cat\naddress=10.0.0.50/24\n")
		if slices.ContainsFunc(lines, func(line string) bool {
			return strings.Contains(line, "CAP_NET_ADMIN")
		}) != want {
			t.Errorf("%q: %q", user, lines)
		}
	}
}

// TestKept checks that the warning about leftovers=keep with cgroup limits only appears for systemd before 254.
func TestKept(t *testing.T) {
	const conf = "[supervisord]\nleftovers=%s\n[program:a]\ncommand=cat\n%s\n"
	for _, c := range []struct {
		library, leftovers, option string
		want                       int
	}{
		{"/usr/lib/x86_64-linux-gnu/systemd/libsystemd-shared-252.so", "keep", "pids_max=5", 1},
		{"/usr/lib/systemd/libsystemd-shared-249.11-3.so", "keep", "memory_max=1GB", 1},
		{"/usr/lib/systemd/libsystemd-shared-249.so", "stop", "memory_max=1GB", 0},
		{"/usr/lib/systemd/libsystemd-shared-249.so", "keep", "kill_tree=true", 0},
		{"/usr/lib64/systemd/libsystemd-shared-254.so", "keep", "memory_max=1GB", 0},
		{"/usr/lib/other", "keep", "memory_max=1GB", 0},
	} {
		lines := found(t, machine(map[string]string{c.library: ""}), fmt.Sprintf(conf, c.leftovers, c.option))
		lines = slices.DeleteFunc(lines, func(line string) bool {
			return !strings.Contains(line, "leftovers=keep is incompatible with ")
		})
		if len(lines) != c.want {
			t.Errorf("%+v: %q", c, lines)
		}
	}
}

func TestControl(t *testing.T) {
	const (
		socket = "[unix_http_server]\nfile=/run/sup.sock\n"
		port   = "[inet_http_server]\nport=127.0.0.1:9001\n"
		login  = "username=joe\npassword={SHA}a94a8fe5ccb19ba61c4c0873d391e987982fbbd3\n" // The password is "test".
	)
	tests := []struct {
		name, conf string
		want       []string
	}{
		{"no section", socket, nil},
		{"same socket", socket + "[supervisorctl]\nserverurl=unix:///run/sup.sock", nil},
		{"other socket", socket + "[supervisorctl]\nserverurl=unix:///run/other.sock",
			[]string{"WARN 4: [supervisorctl] serverurl: supervisorctl calls unix:///run/other.sock, where this daemon does not listen: write serverurl=unix:///run/sup.sock"}},
		{"default port", port + "[supervisorctl]", nil},
		{"without a port", socket + "[supervisorctl]",
			[]string{"without serverurl supervisorctl calls http://localhost:9001"}},
		{"other port", port + "[supervisorctl]\nserverurl=http://localhost:9002",
			[]string{"write serverurl=http://127.0.0.1:9001"}},
		{"this host", strings.Replace(port, "127.0.0.1", "*", 1) + "[supervisorctl]\nserverurl=http://here:9001", nil},
		{"other host", port + "[supervisorctl]\nserverurl=http://peer.test:9002", nil},
		{"TLS", port + "[supervisorctl]\nserverurl=https://localhost:9001",
			[]string{"does not speak HTTPS: write serverurl=http://"}},
		{"no server", "[supervisorctl]\nserverurl=unix:///run/sup.sock",
			[]string{"INFO 2: [supervisorctl] serverurl: supervisorctl cannot reach the daemon"}},
		{"login", port + login + "[supervisorctl]\nusername=joe\npassword=test", nil},
		{"other user", port + login + "[supervisorctl]\nusername=jim\npassword=test",
			[]string{"WARN 6: [supervisorctl] username: [inet_http_server] has a different user: write username=joe"}},
		{"other password", port + login + "[supervisorctl]\nusername=joe\npassword=tset",
			[]string{"WARN 7: [supervisorctl] password: [inet_http_server] has a different password"}},
		{"no login", port + login + "[supervisorctl]\n",
			[]string{"INFO 5: [supervisorctl]: supervisorctl asks for the password"}},
		{"socket without a directory", "[unix_http_server]\nfile=/run/none/sock\n",
			[]string{"ERROR 2: [unix_http_server] file: /run/none is not on this machine"}},
		{"socket in quotes", "[unix_http_server]\nfile=\"/run/sock\"\n",
			[]string{"ERROR 2: [unix_http_server] file: the quotes"}},
		{"socket that is a file", "[unix_http_server]\nfile=/etc/quiet.conf\n", []string{"exists and is not a socket"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) { wantEach(t, found(t, machine(nil), test.conf+"\n"), test.want...) })
	}
}

func TestCluster(t *testing.T) {
	const loopback = "[inet_http_server]\nport=127.0.0.1:9001\n[rpcinterface:supvisors]\n"
	unreached := "WARN 2: [inet_http_server] port: only this machine can reach this port, but the cluster has other hosts, such as "
	tests := []struct {
		name, conf string
		want       []string
	}{
		{"alone", loopback, nil},
		{"nodes of this host", loopback + "supvisors_list=127.0.0.1:9001,<b>localhost:9002,self.test:9003,here:9004",
			nil},
		{"other host", loopback + "supvisors_list=<a>here,<b>peer.test",
			[]string{unreached + "peer.test: write port=*:9001"}},
		{"other address", loopback + "join=192.0.2.7:9001", []string{unreached + "192.0.2.7"}},
		{"all addresses", strings.Replace(loopback, "127.0.0.1", "*", 1) + "supvisors_list=here,peer.test,slow.test",
			nil},
		{"unknown host", strings.Replace(loopback, "127.0.0.1:", "", 1) +
			"supvisors_list=here,\n peer.test,\n typo.test",
			[]string{"WARN 4: [rpcinterface:supvisors] supvisors_list: typo.test does not resolve on this machine: correct the name"}},
	}
	for _, test := range tests {
		t.Run(test.name, func(t *testing.T) { wantEach(t, found(t, machine(nil), test.conf+"\n"), test.want...) })
	}
}

// TestFindingsOnce checks that a mistake is reported once, even with a huge numprocs.
func TestFindingsOnce(t *testing.T) {
	got := found(t, machine(nil), "[program:a]\ncommand=gone\nnumprocs=1000000000\n")
	wantEach(t, got, "2: [program:a] command: there is no program gone")
	if slices.ContainsFunc(got, func(line string) bool { return strings.Contains(line, "\n") }) {
		t.Errorf("more than a line: %q", got)
	}
}

func TestCheckProcessesSkipsSiblings(t *testing.T) {
	doc, err := ini.Parse(file, "[program:a]\ncommand=/bin/cat\nnumprocs=2\n"+
		"process_name=a%(process_num)d\ndirectory=/srv/%(process_num)d")
	if err != nil {
		t.Fatal(err)
	}
	// Only /srv/1 exists. The first process stands in for one that the checks do not know.
	for name, want := range map[string]int{"a0": 1, "a1": 0, "a500": 1} {
		got := CheckProcesses(doc, "/etc", machine(nil), "program:a", func(other string) bool { return other == name })
		if len(got) != want {
			t.Errorf("%s: got %v, want %d findings", name, got, want)
		}
	}
}
