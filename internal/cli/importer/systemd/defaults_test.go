package systemd_test

import (
	"os"
	"os/user"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

// TestDefaults has a case for each row in internal/cli/importer/defaults.md, except those about the start and the user.
func TestDefaults(t *testing.T) {
	const always = "Restart=always\n"
	importertest.Check(t, []testCase{
		{Name: "input", Files: serviceWith(""), Want: "stdin=null" + noNotes},
		{Name: "other input", Files: serviceWith("StandardInput=tty"), Want: "; left out: StandardInput"},
		{Name: "no shell", Files: serviceWith("ExecStartPre=/bin/b * >c"), Want: "pre_start=/bin/b '*' '>c'"},
		{Name: "PATH does not find the command", Files: serviceWith("Environment=PATH=/opt\nExecStartPre=env"),
			Want: "pre_start=/usr/\nenvironment=PATH=\"/opt\""},
		{Name: "PATH", Files: serviceWith(""),
			Want: `environment=PATH="/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin:/sbin:/bin"`},
		{Name: "variables of the user", Files: serviceWith("User=root"),
			Want: `environment=HOME="/root",LOGNAME="root",USER="root",SHELL="/`},
		{Name: "variables of systemd", Files: serviceWith("ExecStopPost=/bin/b ${SERVICE_RESULT}"),
			Want: "; differs: ExecStopPost"},
		{Name: "fixed variables", Files: serviceWith("Environment=B=y\nExecStartPre=/bin/b $B"),
			Want: "pre_start=/bin/b y\n!env_files"},
		{Name: "a file overrides Environment at each start", Files: files{"env": "KEY=secret\n",
			"a.service": "[Service]\nEnvironment=PATH=/a KEY=x B=y\nEnvironmentFile=DIR/env\n" +
				"ExecStart=/bin/a ${KEY} $B\n" + enabled},
			Want: `command=/bin/sh -c 'set -f; exec /bin/a "${KEY}" $B'
			env_files_override=true
			environment=PATH="/a",KEY="x",B="y"
			!secret` + noNotes},
		{Name: "quotes in a variable that a file can change",
			Files: serviceWith("Environment=\"B='x y'\"\nEnvironmentFile=-DIR/env\nExecStartPre=/bin/b $B"),
			Want:  "; differs: ExecStartPre"},
		{Name: "a value that no file can override",
			Files: serviceWith(`Environment=B=x\'y\"z` + "\nEnvironmentFile=-DIR/env"),
			Want:  "; differs: Environment="},
		{Name: "working folder and umask", Files: serviceWith(""), Want: "directory=/\numask=022"},
		{Name: "no restart", Files: serviceWith(""), Want: "autorestart=false\nstartsecs=0\nstartretries=0"},
		{Name: "start limit", Files: serviceWith(always),
			Want: "restart_delay=0.1\nrestart_limit=5/10\nstartretries=999999" + noNotes},
		{Name: "too slow for the start limit", Files: serviceWith(always + "RestartSec=2"),
			Want: "restart_delay=2\nstartretries=999999\n!restart_limit" + noNotes},
		{Name: "no delay", Files: serviceWith(always + "RestartSec=0"), Want: "restart_delay=0.001"},
		{Name: "clean signals", Files: serviceWith("Restart=on-failure"),
			Want: "autorestart=unexpected\n; differs: Restart=on-failure"},
		{Name: "start timeout", Files: serviceWith("Type=notify\nExecStartPre=/bin/b"),
			Want: "ready_timeout=90\nhook_timeout=90"},
		{Name: "a oneshot has no start timeout", Files: serviceWith("Type=oneshot\nExecStartPre=/bin/b"),
			Want: "hook_timeout=999999\n!time_limit"},
		{Name: "stop", Files: serviceWith(""), Want: "stopwaitsecs=90\nstopasgroup=true\nkill_tree=true\n!stopsignal"},
		{Name: "a run that is due during another", Files: files{"a.service": oneShot, "a.timer": daily + timerEnabled},
			Want: "overlap=wait"},
		{Name: "a deferred timer",
			Files: files{"a.service": oneShot, "a.timer": daily + "DeferReactivation=yes\n" + timerEnabled},
			Want:  "schedule=\n!overlap" + noNotes},
		{Name: "created folders", Files: serviceWith("RuntimeDirectory=a\nStateDirectory=b\nLogsDirectory=c"),
			Want: "runtime_directory=a\nstate_directory=b\n; left out: LogsDirectory"},
		{Name: "defaults of the host", Args: "etc/systemd/system", Files: files{
			"etc/systemd/system/a.service":     server + enabled,
			"etc/systemd/system.conf.d/a.conf": "[Manager]\nDefaultEnvironment=A=secret\nDefaultCPUAccounting=yes\n"},
			Want: "; left out: DefaultEnvironment=\n!secret\n!Accounting"},
	})
}

func TestUser(t *testing.T) {
	const folder = "home/.config/systemd/user/"
	owner := "nobody" // The files of root say nothing about the user.
	if account, err := user.Current(); err == nil && os.Getuid() != 0 {
		owner = account.Username
	}
	importertest.Check(t, []testCase{
		{Name: "a unit of the system", Files: serviceWith(""), Want: "!user="},
		{Name: "a unit of a user", Args: folder, Files: files{folder + "default.target.wants/a.service": "",
			folder + "a.service": "[Service]\nExecStart=%h/a\nStateDirectory=a\n"},
			Want: "user=" + owner + "\ncommand=DIR/home/a\ndirectory=DIR/home\n; differs: StateDirectory\n!autostart"},
		{Name: "a disabled unit of a user", Args: folder,
			Files: files{folder + "a.service": server + "[Install]\nWantedBy=default.target\n"}, Want: doesNotStart},
		{Name: "perhaps a copy of a user's unit",
			Files: files{"a.service": server + "[Install]\nWantedBy=default.target\n"},
			Want:  "; differs: WantedBy=default.target"},
	})
}
