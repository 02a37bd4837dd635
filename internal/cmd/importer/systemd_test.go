package importer

import (
	"slices"
	"testing"
	"time"
)

func serviceWith(lines string) files {
	return files{"a.service": "[Service]\nExecStart=/bin/a\n" + lines + "\n"}
}

func TestServices(t *testing.T) {
	check(t, []story{
		{"defaults", serviceWith("Restart=always"), "",
			"directory=/\nstopwaitsecs=90\nrestart_delay=0.1\nrestart_limit=5/10\nkill_tree=true\n!; differs\n!; left"},
		{"limits", serviceWith("MemoryMax=1.5G\nMemoryHigh=50%\nLimitCPU=1min\nLimitAS=1G:infinity\nCPUAffinity=0 0-0"), "",
			"memory_max=1536MB\n; left out: MemoryHigh=50%\nrlimit_cpu=60\nrlimit_as=1GB:unlimited\ncpu_affinity=0, 0-0"},
		{"a zero can be a limit", serviceWith("LimitRTPRIO=0\nPrivateDevices=no"), "",
			"; left out: LimitRTPRIO=0\n!PrivateDevices"},
		{"hooks", serviceWith("ExecStartPre=-/bin/b\nExecStartPre=/bin/c \\; ; /bin/d\nExecStop=/bin/kill $MAINPID"), "",
			`pre_start=/bin/sh -c '{ /bin/b || true; } && /bin/c '\'';'\'' && exec /bin/d'
			pre_stop=/bin/sh -c 'set -f; exec /bin/kill $SUPERVISOR_PID'`},
		{"a file overrides Environment", files{"env": "KEY=secret\n",
			"a.service": "[Service]\nEnvironment=KEY=x B=y\nEnvironmentFile=DIR/env\nExecStart=/bin/a ${KEY} $B\n"}, "",
			`command=/bin/sh -c 'set -f; exec /bin/a "${KEY}" y'
			environment=B="y"
			!secret`},
		{"what a oneshot leaves behind stays", serviceWith("Type=oneshot\nRemainAfterExit=yes\nExecStop=/bin/b"), "",
			"; left out: ExecStop=\n!kill_tree"},
		{"forking", serviceWith("Type=forking"), "", "autostart=false\n; left out: Type=forking"},
		{"a misplaced setting", files{"a.service": "[Unit]\nUser=root\n[Service]\nExecStart=/bin/a\n"}, "",
			"; left out: User=root"},
		{"an instance of a template", files{"a@.service": "[Service]\nExecStart=/bin/b\n",
			"a@.service.d/1.conf":    "[Service]\nExecStart=\nExecStart=/bin/a %i %I\nNice=1\n",
			"a@x-y.service.d/2.conf": "[Service]\nNice=2\n"}, "a@x-y.service", "command=/bin/a x-y x/y\nnice=2"},
		{"a template alone", files{"a@.service": "[Service]\nExecStart=/bin/a\n"}, "", "; left out: ExecStart\n![program"},
		{"dependencies", files{"b.service": "[Service]\nType=oneshot\nExecStart=/bin/b\n", "c.service": "[Service]\nExecStart=/bin/c\n",
			"a.service": "[Unit]\nRequires=b.service\nBindsTo=c.service\nAfter=c.service d.service\n[Service]\nExecStart=/bin/a\n"},
			"", "depends_on=b(exited)\nrestart_with=c\n; left out: After=c.service d.service: d.service is not"},
		{"a timer brings its service", files{"t.timer": "[Timer]\nOnCalendar=Fri *-*-13\nUnit=a.service\n",
			"a.service": "[Service]\nExecStart=/bin/a\n"}, "t.timer", "autostart=false\n; left out: OnCalendar\n!schedule="},
		{"sockets", files{"a.socket": "[Socket]\nListenStream=80\nListenStream=/run/a\nListenDatagram=53\n",
			"a.service": "[Service]\nExecStart=/bin/a\n"}, "a.service",
			"sockets=tcp://[::]:80, unix:///run/a\nsocket_mode=0666\n; left out: ListenDatagram"},
	})
}

func TestProtection(t *testing.T) {
	const user = "User=nobody\n"
	check(t, []story{
		{"strict", serviceWith(user + "NoNewPrivileges=yes\nProtectSystem=strict\nReadWritePaths=/tmp/ -/b\n" +
			"StateDirectory=a\nPrivateTmp=yes"), "",
			"writable=/tmp/, -/b, -/var/lib/a, /tmp, /var/tmp\nstate_directory=a\nprivate_tmp=true\n!; differs\n!; left"},
		{"nothing is writable", serviceWith("ProtectSystem=strict"), "", "writable=/dev/null"},
		{"no counterpart", serviceWith("ProtectHome=yes\nProtectSystem=full\nSystemCallFilter=@basic-io"), "",
			"; left out: ProtectHome\n; left out: ProtectSystem\n; left out: SystemCallFilter"},
		{"the bounding set grants nothing", serviceWith(user + "CapabilityBoundingSet=CAP_KILL"), "", "capabilities=none"},
		{"ambient alone", serviceWith(user + "AmbientCapabilities=CAP_KILL"), "", "capabilities=kill"},
		{"ambient within bounding", serviceWith(user + "AmbientCapabilities=CAP_KILL CAP_CHOWN\nCapabilityBoundingSet=~CAP_KILL"),
			"", "capabilities=chown"},
		{"root", serviceWith("CapabilityBoundingSet=CAP_KILL\nCapabilityBoundingSet=CAP_CHOWN"), "", "capabilities=kill, chown"},
		{"root without any", serviceWith("CapabilityBoundingSet="), "", "capabilities=none"},
		{"exceptions", serviceWith("CapabilityBoundingSet=~CAP_KILL"), "", "; left out: Capab\n!capabilities="},
		{"a dynamic user is not root", serviceWith("DynamicUser=yes"), "", "user=nobody\n; differs: DynamicUser"},
	})
}

func TestSplitUnitWords(t *testing.T) {
	for text, want := range map[string][]string{
		`a  "b c" 'd "e"' ""`: {"a", "b c", `d "e"`, ""},
		`A="b c" it's`:        {"A=b c", "it's"},
		`a\sb \x41\t \d \\`:   {"a b", "A\t", `\d`, `\`},
	} {
		if got := splitUnitWords(text); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", text, got, want)
		}
	}
}

func TestParseSpan(t *testing.T) {
	for text, want := range map[string]time.Duration{
		"5": 5 * time.Second, "1min 5s": 65 * time.Second, "1h30m": 90 * time.Minute, "0.5 s": time.Second / 2,
		"infinity": forever, "": 0, "5 parsecs": 0, "-1": 0, "999999y": 0,
	} {
		if got, err := parseSpan(text); got != want || (err != nil) != (want == 0) {
			t.Errorf("%q: %v, %v; want %v", text, got, err, want)
		}
	}
}

func TestParseCalendar(t *testing.T) {
	for text, want := range map[string]string{
		"weekly": "0 0 * * 1", "quarterly": "0 0 1 1,4,7,10 *", "*:0/15": "0/15 * * * *", "daily UTC": "0 0 * * *UTC",
		"Fri..Sun 08..10:05:30": "30 5 8-10 * * 5-6,0", "Monday, 12:00 Europe/Paris": "0 12 * * 1Europe/Paris",
		"*-*-01 6,18:00:00": "0 6,18 1 * *", "2030-01-01": "", "*-02~01": "", "Mon *-*-01": "", "soon": "",
	} {
		if plan, zone, err := parseCalendar(text); plan+zone != want || (err != nil) != (want == "") {
			t.Errorf("%q: %q %q, %v; want %q", text, plan, zone, err, want)
		}
	}
}
