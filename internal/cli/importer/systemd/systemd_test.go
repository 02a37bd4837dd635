package systemd_test

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

type (
	files    = importertest.Files
	testCase = importertest.Case
)

// The parts of the units in the tests.
const (
	server       = "[Service]\nExecStart=/bin/a\n"
	oneShot      = "[Service]\nType=oneshot\nExecStart=/bin/a\n"
	enabled      = "[Install]\nWantedBy=multi-user.target\n"
	daily        = "[Timer]\nOnCalendar=daily\n"
	timerEnabled = "[Install]\nWantedBy=timers.target\n"
)

// noNotes is appended to Want for an import that must have no notes, and therefore exit status 0.
const noNotes = "\n!; differs\n!; left out"

func serviceWith(lines string) files { return files{"a.service": server + lines + "\n" + enabled} }

func TestServices(t *testing.T) {
	importertest.Check(t, []testCase{
		{Name: "limits",
			Files: serviceWith("MemoryMax=1.5G\nMemoryHigh=50%\nLimitCPU=1min\nLimitAS=1G:infinity\nCPUAffinity=0 0-0"),
			Want: "memory_max=1536MB\n; left out: MemoryHigh=50%\nrlimit_cpu=60\nrlimit_as=1GB:unlimited\n" +
				"cpu_affinity=0, 0-0"},
		{Name: "a zero can be a limit", Files: serviceWith("LimitRTPRIO=0\nPrivateDevices=no"),
			Want: "; left out: LimitRTPRIO=0\n!PrivateDevices"},
		{Name: "hooks",
			Files: serviceWith("ExecStartPre=-/bin/b\nExecStartPre=/bin/c \\; ; /bin/d\nExecStop=/bin/kill $MAINPID"),
			Want: `pre_start=/bin/sh -c '{ /bin/b || true; } && /bin/c '\'';'\'' && exec /bin/d'
			pre_stop=/bin/sh -c 'set -f; exec /bin/kill $SUPERVISOR_PID'`},
		{Name: "what a oneshot leaves behind stays",
			Files: serviceWith("Type=oneshot\nRemainAfterExit=yes\nExecStop=/bin/b"),
			Want:  "; left out: ExecStop=\n!kill_tree"},
		{Name: "forking", Files: serviceWith("Type=forking"), Want: "autostart=false\n; left out: Type=forking"},
		{Name: "a misplaced setting", Files: files{"a.service": "[Unit]\nUser=root\n" + server},
			Want: "; left out: User=root"},
		{Name: "an instance of a template", Files: files{"a@.service": "[Service]\nExecStart=/bin/b\n",
			"a@.service.d/1.conf":    "[Service]\nExecStart=\nExecStart=/bin/a %i %I\nNice=1\n",
			"a@x-y.service.d/2.conf": "[Service]\nNice=2\n"}, Args: "a@x-y.service",
			Want: "command=/bin/a x-y x/y\nnice=2"},
		{Name: "a timer brings its service",
			Files: files{"t.timer": "[Timer]\nOnCalendar=Fri *-*-13\nUnit=a.service\n" + timerEnabled,
				"a.service": server},
			Args: "t.timer", Want: "autostart=false\n; left out: OnCalendar\n!schedule="},
		{Name: "sockets", Files: files{"a.service": server,
			"a.socket": "[Socket]\nListenStream=80\nListenStream=/run/a\nListenDatagram=53\nDirectoryMode=0700\n"},
			Args: "a.service",
			Want: "sockets=a.socket=tcp://[::]:80, a.socket=unix:///run/a\nsocket_mode=0666\n" +
				"; left out: ListenDatagram\n; left out: DirectoryMode"},
	})
}

func TestUnitsWithoutProgramHaveOneNote(t *testing.T) {
	for name, given := range map[string]files{
		"empty":         {"a.service": ""},
		"only comments": {"a.service": "# nothing\n"},
		"masked":        {"a.service": "", "a.service.d/a.conf": server},
		"no command":    {"a.service": "[Unit]\nAfter=b.service\n[Service]\nExecStart=;\nNice=1\n"},
		"a template":    {"a@.service": "[Unit]\nAfter=b.service\n" + server + enabled},
		"a lone timer":  {"a.timer": daily + timerEnabled},
	} {
		out, _, status := importertest.Run(t, given, ".")
		if status != 1 || strings.Count(out, "; left out: ") != 1 || strings.Contains(out, "[program:") {
			t.Errorf("%s: got status %d, want 1 with one note and no program:\n%s", name, status, out)
		}
	}
}

func TestDependencies(t *testing.T) {
	const needsDump = "[Unit]\nRequires=dump.service\nAfter=dump.service\n"
	const dump = "[Service]\nType=oneshot\nExecStart=/bin/dump\n"
	const reported = "depends_on=dump(exited)\n; differs: Requires=dump.service: systemd runs dump again\n!pre_start="
	importertest.Check(t, []testCase{
		{Name: "kinds", Files: files{"b.service": oneShot + "RemainAfterExit=yes\n", "c.service": server,
			"a.service": "[Unit]\nRequires=b.service\nBindsTo=c.service\nAfter=c.service d.service\n" + server},
			Want: "depends_on=b(exited)\nrestart_with=c\n" +
				"; left out: After=c.service d.service: d.service is not\n!again"},
		{Name: "a target cannot be imported",
			Files: files{"a.service": "[Unit]\nAfter=network-online.target\n" + server},
			Want:  "; left out: After=network-online.target\n!Import it"},
		{Name: "a oneshot runs before each run", Files: files{"dump.service": dump, "a.timer": daily + timerEnabled,
			"a.service": needsDump + oneShot + "ExecStartPre=/bin/check\n"},
			Want: "pre_start=/bin/sh -c '/bin/dump && exec /bin/check'\nhook_timeout=999999\n!depends_on" + noNotes},
		{Name: "a oneshot of another user", Files: files{"dump.service": dump + "User=nobody\n",
			"a.service": needsDump + oneShot}, Want: reported},
		{Name: "a oneshot of two dependents", Files: files{"dump.service": dump, "a.service": needsDump + oneShot,
			"b.service": needsDump + oneShot}, Want: reported},
		{Name: "a oneshot before a server",
			Files: files{"dump.service": dump, "a.service": needsDump + server + enabled},
			Want:  reported},
	})
}

func TestProtection(t *testing.T) {
	const user = "User=nobody\n"
	importertest.Check(t, []testCase{
		{Name: "strict",
			Files: serviceWith(user + "NoNewPrivileges=yes\nProtectSystem=strict\nReadWritePaths=/tmp/ -/b\n" +
				"StateDirectory=a\nPrivateTmp=yes"),
			Want: "writable=/tmp/, -/b, -/var/lib/a, /tmp, /var/tmp, -/dev, -/proc, -/sys\nstate_directory=a\n" +
				"private_tmp=true" + noNotes},
		{Name: "devices stay writable", Files: serviceWith("ProtectSystem=strict\nProtectControlGroups=yes"),
			Want: "writable=-/dev, -/proc\n!-/sys"},
		{Name: "nothing is writable",
			Files: serviceWith("ProtectSystem=strict\nPrivateDevices=yes\nProtectKernelTunables=yes"),
			Want:  "writable=/dev/null\n!-/"},
		{Name: "no counterpart", Files: serviceWith("ProtectHome=yes\nProtectSystem=full\nSystemCallFilter=@basic-io"),
			Want: "; left out: ProtectHome\n; left out: ProtectSystem\n; left out: SystemCallFilter"},
		{Name: "the bounding set grants nothing", Files: serviceWith(user + "CapabilityBoundingSet=CAP_KILL"),
			Want: "capabilities=none"},
		{Name: "ambient alone", Files: serviceWith(user + "AmbientCapabilities=CAP_KILL"), Want: "capabilities=kill"},
		{Name: "ambient within bounding",
			Files: serviceWith(user + "AmbientCapabilities=CAP_KILL CAP_CHOWN\nCapabilityBoundingSet=~CAP_KILL"),
			Want:  "capabilities=chown"},
		{Name: "root", Files: serviceWith("CapabilityBoundingSet=CAP_KILL\nCapabilityBoundingSet=CAP_CHOWN"),
			Want: "capabilities=kill, chown"},
		{Name: "root without any", Files: serviceWith("CapabilityBoundingSet="), Want: "capabilities=none"},
		{Name: "exceptions", Files: serviceWith("CapabilityBoundingSet=~CAP_KILL"),
			Want: "; left out: Capab\n!capabilities="},
		{Name: "a dynamic user is not root", Files: serviceWith("DynamicUser=yes"),
			Want: "user=nobody\n; differs: DynamicUser"},
	})
}
