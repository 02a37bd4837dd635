package config

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// TestLifecycleOptions checks the parsed value of every lifecycle option.
func TestLifecycleOptions(t *testing.T) {
	t.Setenv("HOME", "/home/joe")
	t.Setenv("PATH", "/usr/bin:/bin")
	for _, c := range []struct {
		name, options string
		want          process.Lifecycle
	}{
		{"nothing", "", process.Lifecycle{}},
		{"defaults without effect",
			"ready_timeout=60\nalive_period=10\nalive_timeout=3\nalive_failures=3\nalive_action=restart\nhook_timeout=30\nrestart_delay_max=0\nrestart_file_pattern=*.x\n", process.Lifecycle{}},
		{"empty", "ready_check=\nalive_check=\ndepends_on=\npre_start=\nenv_files=\nsecret_env=\nrestart_on_change=\n",
			process.Lifecycle{}},
		{"ready", "ready_check=tcp://127.0.0.1:80\n", process.Lifecycle{
			Ready:        process.Check{Kind: process.CheckTCP, Target: "tcp://127.0.0.1:80"},
			ReadyTimeout: time.Minute,
			AliveTimeout: 3 * time.Second,
		}},
		{"not ready in time", "ready_check=notify\nready_timeout=0.25\nalive_timeout=1\n", process.Lifecycle{
			Ready:        process.Check{Kind: process.CheckNotify, Target: "notify"},
			ReadyTimeout: 250 * time.Millisecond,
			AliveTimeout: time.Second,
		}},
		{"alive", "alive_check=/bin/test -e %(here)s/%(program_name)s\n", process.Lifecycle{Alive: process.Check{
			Kind:   process.CheckCommand,
			Target: "/bin/test -e @DIR@/p",
		},
			AlivePeriod: 10 * time.Second, AliveTimeout: 3 * time.Second, AliveFailures: 3}},
		{"alive by other names",
			"liveness_check_script=script:///x.sh\nliveness_check_period=1\nliveness_check_timeout=2\nliveness_check_failure_threshold=4\nliveness_check_failure_action=Stop\n",
			process.Lifecycle{
				Alive:         process.Check{Kind: process.CheckCommand, Target: "/x.sh"},
				AlivePeriod:   time.Second,
				AliveTimeout:  2 * time.Second,
				AliveFailures: 4,
				AliveAction:   process.AliveStop,
			}},
		{"watchdog", "watchdog_secs=5\nalive_action=none\n", process.Lifecycle{
			Watchdog:    5 * time.Second,
			AliveAction: process.AliveNone,
		}},
		{"restarts", "restart_delay=0.5\nrestart_limit=5/600\nretry_fatal=60\n",
			process.Lifecycle{
				RestartDelay:    time.Second / 2,
				RestartDelayMax: time.Second / 2,
				RestartLimit:    process.RestartLimit{Count: 5, Within: 10 * time.Minute},
				RetryFatal:      time.Minute,
			}},
		{"growing delay", "restart_delay=1\nrestart_delay_max=60\n", process.Lifecycle{
			RestartDelay:    time.Second,
			RestartDelayMax: time.Minute,
		}},
		{"delay that cannot grow", "restart_delay=9\nrestart_delay_max=8\n", process.Lifecycle{
			RestartDelay:    9 * time.Second,
			RestartDelayMax: 9 * time.Second,
		}},
		{"hooks", "pre_start=a 1\npost_start=b\npre_stop=c\npost_stop=d\nstop_command=e\n",
			process.Lifecycle{Hooks: [process.HookKinds]string{"a 1", "b", "c", "d", "e"}, HookTimeout: 30 * time.Second}},
		{"hooks by other names", "pre_start_hook=a\npre_stop_hook=c\nhook_timeout=2\n", process.Lifecycle{
			Hooks:       [process.HookKinds]string{process.PreStart: "a", process.PreStop: "c"},
			HookTimeout: 2 * time.Second,
		}},
		{"variables from files", "env_files=~/a.env, -b.env\nsecret_env=KEY:/run/key, PASS : ~/pass\n",
			process.Lifecycle{EnvFiles: []process.EnvFile{
				{Path: "/home/joe/a.env"},
				{Path: "b.env", Optional: true},
			},
				Secrets: []process.Secret{{Name: "KEY", Path: "/run/key"}, {Name: "PASS", Path: "/home/joe/pass"}}}},
		{"variables by another name", "envFiles=a.env,/b.env\n", process.Lifecycle{EnvFiles: []process.EnvFile{
			{Path: "a.env", Optional: true},
			{Path: "/b.env", Optional: true},
		}}},
		{"files that restart it", "restart_on_change=~/etc/, /x/*.conf\nrestart_on_change_signal=HUP\n", process.Lifecycle{
			OnChange:     []string{"/home/joe/etc/*", "/x/*.conf"},
			ChangeSignal: 1,
		}},
		{"folder", "restart_directory_monitor=/etc/app\n", process.Lifecycle{OnChange: []string{"/etc/app/*"}}},
		{"folder and pattern", "restart_directory_monitor=/etc/app\nrestart_file_pattern=*.conf\n",
			process.Lifecycle{OnChange: []string{"/etc/app/*.conf"}}},
		{"binary", "restart_when_binary_changed=true\n", process.Lifecycle{OnChange: []string{"/bin/true"}}},
		{"binary in PATH", "command=true 1\nrestart_when_binary_changed=true\n",
			process.Lifecycle{OnChange: []string{"/usr/bin/true", "/bin/true"}}},
		{"binary in a PATH of its own", "command=true\nenvironment=PATH=/x\nrestart_when_binary_changed=true\n",
			process.Lifecycle{OnChange: []string{"/x/true"}}},
		{"sockets",
			"numprocs=1\nsockets=tcp://H:80, admin=unix:///run/%(program_name)s%(process_num)d.sock,tcp://[::1]:81,\nsocket_mode=0600\nsocket_backlog=5\n", process.Lifecycle{Sockets: []process.Socket{
				{Name: "p", URL: "tcp://h:80", Network: "tcp4", Address: "h:80", UID: -1, GID: -1, Backlog: 5},
				{
					Name:    "admin",
					URL:     "unix:///run/p0.sock",
					Network: "unix",
					Address: "/run/p0.sock",
					Mode:    0o600,
					UID:     -1,
					GID:     -1,
					Backlog: 5,
				},
				{
					Name:    "p",
					URL:     "tcp://[::1]:81",
					Network: "tcp",
					Address: "[::1]:81",
					UID:     -1,
					GID:     -1,
					Backlog: 5,
				}}}},
		{"addresses", "address=10.0.0.5%(process_num)d/24, FD00:0::50/64@eth0\n  10.0.0.0/31\n",
			process.Lifecycle{Addresses: []process.Address{
				{IP: "10.0.0.50", Bits: 24},
				{IP: "fd00::50", Bits: 64, Interface: "eth0"},
				{IP: "10.0.0.0", Bits: 31},
			}}},
		{"binary that may change", "restart_when_binary_changed=false\n", process.Lifecycle{}},
	} {
		t.Run(c.name, func(t *testing.T) {
			text := daemon + program + c.options
			if strings.HasPrefix(c.options, "command=") {
				text = daemon + "[program:p]\n" + c.options
			}
			cfg, dir, err := loadText(t, text, Flags{})
			if err != nil || len(cfg.Warnings) > 0 {
				t.Fatalf("%v, warnings %v", err, cfg)
			}
			if c.name == "alive" {
				c.want.Alive.Target = "/bin/test -e " + dir + "/p"
			}
			if got := only(t, cfg).Lifecycle; !reflect.DeepEqual(got, c.want) {
				t.Errorf("got  %+v\nwant %+v", got, c.want)
			}
		})
	}
}

// TestLifecycleOptionsPerProcess checks lifecycle options that differ between processes, and in sections other than
// [program:x].
func TestLifecycleOptionsPerProcess(t *testing.T) {
	c := mustLoad(t,
		daemon+

			"[eventlistener:l]\ncommand=x\nevents=TICK_5\npre_start=%(program_name)s%(process_num)d\nnumprocs=2\nprocess_name=%(process_num)d\n"+
			"[fcgi-program:f]\ncommand=x\nsocket=tcp://h:9\nenvironment=A=1\npre_start=f%(ENV_A)s\n")
	var got []string
	for _, g := range c.Groups {
		for _, s := range g.Specs {
			got = append(got, s.Hooks[process.PreStart])
		}
	}
	same(t, "hooks", got, []string{"l0", "l1", "f1"})
}

// TestInvalidLifecycleOptions checks the errors for invalid lifecycle options.
func TestInvalidLifecycleOptions(t *testing.T) {
	long := strings.Repeat("x", 110)
	for option, want := range map[string]string{
		"ready_check=ftp://127.0.0.1/":             `ftp:// is not one of tcp://, unix://, http://, https://`,
		"ready_check=%(nope":                       "Format string '%(nope' for 'program:p.ready_check' is badly formatted: incomplete format key",
		"ready_timeout=soon":                       `"soon" is not a duration of at least 0.1 s, such as 90, 0.5, 10m or 1h`,
		"alive_check=log:fine":                     `log:fine works only in ready_check: use watchdog_secs if the program reports its own health`,
		"liveness_check_script=http://h/ -H A:b":   `"http://h/ -H A:b" has text after the address: write only the address, or use a command such as curl`,
		"alive_period=0":                           `"0" is not a duration of at least 0.1 s, such as 90, 0.5, 10m or 1h`,
		"alive_timeout=3ms":                        `"3ms" is not a duration of at least 0.1 s, such as 90, 0.5, 10m or 1h`,
		"alive_failures=few":                       `invalid literal for int() with base 10: 'few'`,
		"alive_failures=0":                         `0 is too small: the minimum is 1`,
		"alive_action=explode":                     `"explode" is not one of restart, stop, none`,
		"watchdog_secs=-2":                         `"-2" is not a duration of at least 0 s, such as 90, 0.5, 10m or 1h`,
		"depends_on=p(finished)":                   `"p(finished)": only (exited) may follow a name`,
		"restart_delay=fast":                       `"fast" is not a duration of at least 0 s, such as 90, 0.5, 10m or 1h`,
		"restart_limit=5/0":                        `"5/0" is not a number of restarts and of seconds, such as 5/600`,
		"retry_fatal=-1":                           `"-1" is not a duration of at least 0 s, such as 90, 0.5, 10m or 1h`,
		"pre_start='x":                             `No closing quotation`,
		"hook_timeout=long":                        `"long" is not a duration of at least 0.1 s, such as 90, 0.5, 10m or 1h`,
		"env_files=-":                              `there is no path after the minus sign`,
		"address=10.0.0.50":                        `"10.0.0.50" is not an IP address with a prefix length: write 10.0.0.50/24 or fd00::50/64@eth0, and commas between addresses`,
		"address=127.0.0.2/8":                      `127.0.0.2 cannot move between hosts: use a unicast address that is neither loopback nor link-local`,
		"address=10.0.0.255/24":                    `10.0.0.255 is the network or broadcast address of 10.0.0.0/24: use the address of a host`,
		"address=10.0.0.50/24@":                    `"" is not an interface name: write one such as eth0 after the @, and commas between addresses`,
		"address=10.0.0.5/24,10.0.0.5/8":           `10.0.0.5 is listed twice: remove one of them`,
		"secret_env=KEY":                           `"KEY" is not NAME:PATH`,
		"restart_on_change=/x/[a":                  `"/x/[a" is not a pattern: a [ is not closed`,
		"restart_directory_monitor=/x/[a":          `"/x/[a/*" is not a pattern: a [ is not closed`,
		"restart_on_change_signal=NOPE":            `value 'NOPE' is not a valid signal name`,
		"restart_when_binary_changed=maybe":        `not a valid boolean value: 'maybe'`,
		"alive_check=script:///x.sh":               `script:// is not one of tcp://, unix://, http://, https://`,
		"ready_check=tcp://127.0.0.1":              `"tcp://127.0.0.1" has no port: write tcp://HOST:PORT`,
		"alive_check=unix://run/sock":              `"unix://run/sock" has no absolute path: write unix:///PATH`,
		"liveness_check_failure_action=/x/send.sh": `"/x/send.sh" is not one of restart, stop, none`,
		"sockets=http://h:80":                      `Bad socket format http://h:80`,
		"sockets=tcp://h":                          `Bad socket format tcp://h`,
		"sockets=tcp://h:99999":                    `99999 is above upper bound (65535)`,
		"sockets=unix://a.sock":                    `Unix socket path a.sock is not an absolute path`,
		"sockets=unix:///" + long:                  `the path /` + long + ` has 111 bytes, but the limit for a Unix socket is 107: use a shorter path`,
		"sockets=a b=tcp://h:80":                   `'a b' is not a valid socket name: use 1 to 255 ASCII characters, without spaces or colons`,
		"sockets=tcp://h:80, x=tcp://h:80":         `tcp://h:80 is listed twice`,
		"socket_mode=700\nsockets=tcp://h:80":      `socket_owner and socket_mode params should only be used with a Unix domain socket`,
	} {
		t.Run(option, func(t *testing.T) {
			lines := strings.Split(option, "\n")
			key, _, _ := strings.Cut(lines[len(lines)-1], "=")
			wrong, _ := problems(t, daemon+program+option+"\n")
			same(t, option, wrong, []string{fmt.Sprintf("%d: [program:p] %s: %s", 3+len(lines), key, want)})
		})
	}
}

// TestLifecycleErrorNamesPosition checks that the error message of reread names the file, line, section and option.
func TestLifecycleErrorNamesPosition(t *testing.T) {
	for _, section := range []string{"program:p", ProgramDefault} {
		_, dir, err := loadText(t, daemon+program+"["+section+"]\nready_timeout=soon\n", Flags{})
		var bad *Error
		if !errors.As(err, &bad) {
			t.Fatal(err)
		}
		want := fmt.Sprintf(`"soon" is not a duration of at least 0.1 s, such as 90, 0.5, 10m or 1h (%s/supervisord.conf:5: [%s] ready_timeout)`, dir, section)
		if got := bad.Explained(); got != want {
			t.Errorf("got  %s\nwant %s", got, want)
		}
	}
}

// TestEndDaemonErrorNamesPosition checks the error message for end_daemon, an option that Supervisor does not have.
func TestEndDaemonErrorNamesPosition(t *testing.T) {
	_, dir, err := loadText(t, daemon+program+"end_daemon=true\n", Flags{})
	var bad *Error
	if want := dir + "/supervisord.conf:4: [program:p] end_daemon)"; !errors.As(err, &bad) ||
		!strings.HasSuffix(bad.Explained(), want) {
		t.Errorf("got %v, want %s", err, want)
	}
}

// TestUnusedDefaultIsValidated checks that an invalid default is reported even if every program overrides it.
func TestUnusedDefaultIsValidated(t *testing.T) {
	wrong, warnings := problems(t, daemon+program+"ready_timeout=5\n["+ProgramDefault+

		"]\nready_timeout=soon\nrestart_delay=%(ENV_OF_A_PROGRAM)s\n[program:q]\ncommand=x\nready_timeout=5\nrestart_delay=1\n[program:p]\nrestart_delay=1\n")
	same(t, "errors", wrong, nil)
	same(t, "warnings", warnings,
		[]string{`6: [program-default] ready_timeout: "soon" is not a duration of at least 0.1 s, such as 90, 0.5, 10m or 1h`})
}

// TestTwoNames sets an option under both its own name and an alias.
func TestTwoNames(t *testing.T) {
	_, warnings := problems(t, daemon+program+"alive_period=5\nliveness_check_period=6\nalive_check=a\n")
	same(t, "warnings", warnings,
		[]string{"5: [program:p] liveness_check_period: it is ignored, as alive_period is given too"})
}

// TestNeeds checks valid dependencies, unknown names and dependency cycles.
func TestNeeds(t *testing.T) {
	// These sections occupy lines 2 to 11.
	const two = "[program:web]\ncommand=x\n[program:db]\ncommand=x\nnumprocs=2\nprocess_name=db%(process_num)d\n[group:shop]\nprograms=db,cache\n[program:cache]\ncommand=x\n"
	for _, c := range []struct {
		name, text      string
		wrong, warnings []string
	}{
		{"all kinds of names", two + "[program:web]\ndepends_on=db, shop:db1, shop:*, cache\n", nil, nil},
		{"program", two + "[program:web]\ndepends_on=nope\n",
			[]string{"13: [program:web] depends_on: there is no program, process or group nope"}, nil},
		{"group by its name alone", two + "[program:web]\ndepends_on=shop\n",
			[]string{"13: [program:web] depends_on: there is no program, process or group shop: write shop:* for the processes of the group"}, nil},
		{"process by its name alone", two + "[program:web]\ndepends_on=db1\n",
			[]string{"13: [program:web] depends_on: there is no program, process or group db1: write shop:db1 for the process"}, nil},
		{"group", two + "[program:web]\nrestart_with=nope:*\n",
			[]string{"13: [program:web] restart_with: there is no program, process or group nope:*"}, nil},
		{"process", two + "[program:web]\ndepends_on=shop:db2\n",
			[]string{"13: [program:web] depends_on: there is no program, process or group shop:db2"}, nil},
		{"once for all processes", two + "[program:db]\ndepends_on=nope\n",
			[]string{"13: [program:db] depends_on: there is no program, process or group nope"}, nil},
		{"a program without processes", two + "[program:db]\nnumprocs=0\n[program:web]\ndepends_on=db\n", nil,
			[]string{"13: [program:db] numprocs: it replaces the value in line 6: remove one of the two"}},
		{"a program with a mistake", two + "[program:cache]\nstartsecs=x\n[program:web]\ndepends_on=db,shop:db1\n",
			[]string{
				"13: [program:cache] startsecs: invalid literal for int() with base 10: 'x' in section 'program:cache' (file: '@DIR@/supervisord.conf')"}, nil},
		{"in a cluster",
			two + "[program:web]\ndepends_on=nope\n[inet_http_server]\nport=9001\n[rpcinterface:supvisors]\n", nil,
			[]string{
				"13: [program:web] depends_on: nope is not defined on this node, so another node must define it"}},
		{"itself", two + "[program:db]\ndepends_on=db\n",
			[]string{"13: [program:db] depends_on: processes wait for each other: shop:db0 -> shop:db0"}, nil},
		{"each other",
			two +

				"[program:web]\ndepends_on=cache\n[program:cache]\nrestart_with=web\n[program:a]\ncommand=x\ndepends_on=a\n", []string{
				"18: [program:a] depends_on: processes wait for each other: a -> a",
				"15: [program:cache] restart_with: processes wait for each other: shop:cache -> web -> shop:cache"},
			nil},
		{"a job", two + "[program:web]\ndepends_on=cache(exited)\n", nil, []string{
			"13: [program:web] depends_on: cache counts as failed if it exits within startsecs=1: set startsecs=0 for that program"}},
		{"a quick job", two + "[program:web]\ndepends_on=cache(exited)\n[program:cache]\nstartsecs=0\n", nil, nil},
	} {
		t.Run(c.name, func(t *testing.T) {
			wrong, warnings := problems(t, daemon+c.text)
			same(t, "problems of "+c.text, wrong, c.wrong)
			if c.name != "in a cluster" || len(warnings) == 0 {
				same(t, "warnings of "+c.text, warnings, c.warnings)
			} else {
				same(t, "warnings of "+c.text, warnings[:1], c.warnings)
			}
		})
	}
}

// TestSocketsOfTwo checks that both programs get an error if their socket addresses conflict.
func TestSocketsOfTwo(t *testing.T) {
	for _, c := range []struct{ one, two, wrong string }{
		{"tcp://127.0.0.1:80", "tcp://127.0.0.1:81", ""},
		{"tcp://127.0.0.1:80", "tcp://127.0.0.2:80", ""},
		{"unix:///a", "unix:///b", ""},
		{"tcp://*:80", "tcp://[::1]:80", ""},
		{"tcp://h:80,unix:///a", "x=tcp://H:080",
			"4: [program:p] sockets: q also uses the socket tcp://h:80: give each program its own socket\n7: [program:q] sockets: p also uses the socket tcp://h:80: give each program its own socket"},
		{"tcp://*:80", "tcp://h:80",
			"4: [program:p] sockets: q also uses the socket tcp://h:80: give each program its own socket\n7: [program:q] sockets: p also uses the socket tcp://*:80: give each program its own socket"},
		{"tcp://localhost:80", "tcp://127.0.0.1:80",
			"4: [program:p] sockets: q also uses the socket tcp://127.0.0.1:80: give each program its own socket\n7: [program:q] sockets: p also uses the socket tcp://localhost:80: give each program its own socket"},
	} {
		wrong, _ := problems(t, daemon+program+"sockets="+c.one+"\n[program:q]\ncommand=x\nsockets="+c.two+
			"\nnumprocs=2\nprocess_name=%(process_num)d\n")
		same(t, c.one+" and "+c.two, wrong, []string{c.wrong})
	}
	wrong, _ := problems(t,
		daemon+

			"[fcgi-program:f]\ncommand=x\nsocket=unix:///a\n[fcgi-program:g]\ncommand=x\nsocket=unix:///a\n[program:p]\ncommand=x\nsockets=unix:///a\n")
	same(t, "FastCGI", wrong, []string{"10: [program:p] sockets: f also uses the socket unix:///a: give each program its own socket"})
}
