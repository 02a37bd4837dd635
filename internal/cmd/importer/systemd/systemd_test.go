package systemd_test

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cmd/importer/importertest"
)

func serviceWith(lines string) importertest.Files {
	return importertest.Files{"a.service": "[Service]\nExecStart=/bin/a\n" + lines + "\n"}
}

func TestServices(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "defaults", Files: serviceWith("Restart=always"),
			Want: "directory=/\nstopwaitsecs=90\nrestart_delay=0.1\nrestart_limit=5/10\nkill_tree=true\n!; differs\n!; left"},
		{Name: "limits", Files: serviceWith("MemoryMax=1.5G\nMemoryHigh=50%\nLimitCPU=1min\nLimitAS=1G:infinity\nCPUAffinity=0 0-0"),
			Want: "memory_max=1536MB\n; left out: MemoryHigh=50%\nrlimit_cpu=60\nrlimit_as=1GB:unlimited\ncpu_affinity=0, 0-0"},
		{Name: "a zero can be a limit", Files: serviceWith("LimitRTPRIO=0\nPrivateDevices=no"),
			Want: "; left out: LimitRTPRIO=0\n!PrivateDevices"},
		{Name: "hooks", Files: serviceWith("ExecStartPre=-/bin/b\nExecStartPre=/bin/c \\; ; /bin/d\nExecStop=/bin/kill $MAINPID"),
			Want: `pre_start=/bin/sh -c '{ /bin/b || true; } && /bin/c '\'';'\'' && exec /bin/d'
			pre_stop=/bin/sh -c 'set -f; exec /bin/kill $SUPERVISOR_PID'`},
		{Name: "a file overrides Environment", Files: importertest.Files{"env": "KEY=secret\n",
			"a.service": "[Service]\nEnvironment=KEY=x B=y\nEnvironmentFile=DIR/env\nExecStart=/bin/a ${KEY} $B\n"},
			Want: `command=/bin/sh -c 'set -f; exec /bin/a "${KEY}" y'
			environment=B="y"
			!secret`},
		{Name: "what a oneshot leaves behind stays",
			Files: serviceWith("Type=oneshot\nRemainAfterExit=yes\nExecStop=/bin/b"),
			Want:  "; left out: ExecStop=\n!kill_tree"},
		{Name: "forking", Files: serviceWith("Type=forking"), Want: "autostart=false\n; left out: Type=forking"},
		{Name: "a misplaced setting",
			Files: importertest.Files{"a.service": "[Unit]\nUser=root\n[Service]\nExecStart=/bin/a\n"},
			Want:  "; left out: User=root"},
		{Name: "an instance of a template", Files: importertest.Files{"a@.service": "[Service]\nExecStart=/bin/b\n",
			"a@.service.d/1.conf":    "[Service]\nExecStart=\nExecStart=/bin/a %i %I\nNice=1\n",
			"a@x-y.service.d/2.conf": "[Service]\nNice=2\n"}, Args: "a@x-y.service",
			Want: "command=/bin/a x-y x/y\nnice=2"},
		{Name: "a template alone", Files: importertest.Files{"a@.service": "[Service]\nExecStart=/bin/a\n"},
			Want: "; left out: ExecStart\n![program"},
		{Name: "dependencies",
			Files: importertest.Files{"b.service": "[Service]\nType=oneshot\nExecStart=/bin/b\n",
				"c.service": "[Service]\nExecStart=/bin/c\n",
				"a.service": "[Unit]\nRequires=b.service\nBindsTo=c.service\nAfter=c.service d.service\n[Service]\nExecStart=/bin/a\n"},
			Want: "depends_on=b(exited)\nrestart_with=c\n; left out: After=c.service d.service: d.service is not"},
		{Name: "a timer brings its service",
			Files: importertest.Files{"t.timer": "[Timer]\nOnCalendar=Fri *-*-13\nUnit=a.service\n",
				"a.service": "[Service]\nExecStart=/bin/a\n"}, Args: "t.timer",
			Want: "autostart=false\n; left out: OnCalendar\n!schedule="},
		{Name: "sockets", Files: importertest.Files{"a.socket": "[Socket]\nListenStream=80\nListenStream=/run/a\nListenDatagram=53\n",
			"a.service": "[Service]\nExecStart=/bin/a\n"}, Args: "a.service",
			Want: "sockets=tcp://[::]:80, unix:///run/a\nsocket_mode=0666\n; left out: ListenDatagram"},
	})
}

func TestProtection(t *testing.T) {
	const user = "User=nobody\n"
	importertest.Check(t, []importertest.Case{
		{Name: "strict", Files: serviceWith(user + "NoNewPrivileges=yes\nProtectSystem=strict\nReadWritePaths=/tmp/ -/b\n" +
			"StateDirectory=a\nPrivateTmp=yes"),
			Want: "writable=/tmp/, -/b, -/var/lib/a, /tmp, /var/tmp\nstate_directory=a\nprivate_tmp=true\n!; differs\n!; left"},
		{Name: "nothing is writable", Files: serviceWith("ProtectSystem=strict"), Want: "writable=/dev/null"},
		{Name: "no counterpart", Files: serviceWith("ProtectHome=yes\nProtectSystem=full\nSystemCallFilter=@basic-io"),
			Want: "; left out: ProtectHome\n; left out: ProtectSystem\n; left out: SystemCallFilter"},
		{Name: "the bounding set grants nothing", Files: serviceWith(user + "CapabilityBoundingSet=CAP_KILL"),
			Want: "capabilities=none"},
		{Name: "ambient alone", Files: serviceWith(user + "AmbientCapabilities=CAP_KILL"), Want: "capabilities=kill"},
		{Name: "ambient within bounding",
			Files: serviceWith(user + "AmbientCapabilities=CAP_KILL CAP_CHOWN\nCapabilityBoundingSet=~CAP_KILL"),
			Args:  "", Want: "capabilities=chown"},
		{Name: "root", Files: serviceWith("CapabilityBoundingSet=CAP_KILL\nCapabilityBoundingSet=CAP_CHOWN"),
			Want: "capabilities=kill, chown"},
		{Name: "root without any", Files: serviceWith("CapabilityBoundingSet="), Want: "capabilities=none"},
		{Name: "exceptions", Files: serviceWith("CapabilityBoundingSet=~CAP_KILL"),
			Want: "; left out: Capab\n!capabilities="},
		{Name: "a dynamic user is not root", Files: serviceWith("DynamicUser=yes"),
			Want: "user=nobody\n; differs: DynamicUser"},
	})
}
