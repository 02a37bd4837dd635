package config

import (
	"fmt"
	"path/filepath"
	"reflect"
	"strings"
	"testing"
)

// After the [supervisord] header, this section occupies lines 2 to 6.
const defaults = "[program-default]\nstartsecs=7\npriority=5\nenvironment=A=all,B=all\ndirectory=/srv/%(program_name)s\n"

func TestProgramDefault(t *testing.T) {
	c := mustLoad(t, "[DEFAULT]\nstartsecs=1\numask=077\n"+daemon+defaults+program+
		"[program:q]\ncommand=x\nstartsecs=2\nenvironment=B=\"%(program_name)s\"\npriority=6\n"+
		"[eventlistener:l]\ncommand=x\nevents=TICK_5\n")
	var got []string
	for _, g := range c.Groups {
		s := g.Specs[0]
		got = append(got, fmt.Sprint(g.Name, g.Priority, s.Priority, s.StartSecs, s.Directory, revealed(s.Environment),
			s.Umask))
	}
	same(t, "programs", got, []string{"l-1 999 1[] 63", "p5 5 7/srv/p[{A all} {B all}] 63",
		"q6 6 2/srv/q[{A all} {B q}] 63"})
	if len(c.Warnings) > 0 {
		t.Error(c.Warnings)
	}
	changes := Diff(c, mustLoad(t, "[DEFAULT]\nstartsecs=1\numask=077\n"+daemon+defaults+"startsecs=8\n"+program+
		"[program:q]\ncommand=x\nstartsecs=2\nenvironment=B=\"%(program_name)s\"\npriority=6\n"+
		"[eventlistener:l]\ncommand=x\nevents=TICK_5\n"))
	same(t, "changed", changes.Changed, []string{"p"})
}

// TestNone checks that an empty value clears an inherited option that Supervisor does not have.
func TestNone(t *testing.T) {
	const all = daemon + program +

		"schedule=@daily\nsockets=unix:///a\nready_check=notify\nalive_check=x\npre_start=x\nrestart_on_change=/x\nrestart_delay=2\n"
	want := only(t, mustLoad(t, all))
	for _, option := range []string{
		"schedule_timezone=Asia/Tokyo", "overlap=wait", "time_limit=5", "catch_up=true", "socket_owner=0",
		"socket_mode=0666", "socket_backlog=5",
		"rlimit_core=0", "nice=5", "oom_score_adj=5", "cpu_affinity=0", "memory_max=1GB", "cpu_max=50%", "pids_max=5",
		"memory_restart=1GB", "kill_tree=true",
		"ready_timeout=5", "alive_period=5", "alive_failures=5", "alive_action=stop", "watchdog_secs=5",
		"restart_delay_max=5", "restart_limit=5/600", "retry_fatal=5",
		"hook_timeout=5", "restart_on_change_signal=HUP", "end_daemon=fatal", "log_format=json", "log_compress=true",
		"log_rotate_at=daily", "log_mode=0640", "log_owner=0:0",
	} {
		key, _, _ := strings.Cut(option, "=")
		got := only(t, mustLoad(t, all+key+"=\n[program-default]\n"+option+"\n"))
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got  %+v\nwant %+v", option, got, want)
		}
	}
}

// TestProgramDefaultProblems checks that an error in [program-default] is reported once, at its own line.
func TestProgramDefaultProblems(t *testing.T) {
	// These sections occupy lines 2 to 7.
	const two = "[program:a]\ncommand=x\n[program:b]\ncommand=x\nenvironment=OWN=1\n[program-default]\n"
	inDefault := " in section 'program-default' (file: '@DIR@/supervisord.conf')"
	for _, c := range []struct {
		name, text      string
		wrong, warnings []string
	}{
		{"of Supervisor", two + "startsecs=soon\n",
			[]string{"8: [program-default] startsecs: invalid literal for int() with base 10: 'soon'" + inDefault},
			nil},
		{"of ours", two + "ready_check=ftp://x\n",
			[]string{"8: [program-default] ready_check: ftp:// is not one of tcp://, unix://, http://, https://"}, nil},
		{"environment", two + "environment=A\n",
			[]string{"8: [program-default] environment: Unexpected end of key/value pairs in value 'A'" + inDefault},
			nil},
		{"expansion", two + "user=%(\n",
			[]string{"8: [program-default] user: Format string '%(' for 'program-default.user' is badly formatted: incomplete format key" + inDefault}, nil},
		{"need", two + "depends_on=nope\n",
			[]string{"8: [program-default] depends_on: there is no program, process or group nope"}, nil},
		{"deprecated", two + "stdout_logfile=syslog\n", nil, []string{
			"8: [program-default] stdout_logfile: For [program-default], stdout_logfile=syslog but this is deprecated and will be removed.  Use stdout_syslog=true to enable syslog instead."}},
		{"unknown", two + "startsec=1\nevents=TICK_5\nprocess_name=x\n", nil, []string{
			"8: [program-default] startsec: unknown option", "9: [program-default] events: unknown option",
			"10: [program-default] process_name: unknown option"}},
		{"nobody has it",
			"[program-default]\ncommand=x\nstartsecs=1\nready_check=notify\nliveness_check_period=1\nstartsec=1\n", nil,
			[]string{"7: [program-default] startsec: unknown option"}},
	} {
		t.Run(c.name, func(t *testing.T) {
			wrong, warnings := problems(t, daemon+c.text)
			same(t, "problems of "+c.text, wrong, c.wrong)
			same(t, "warnings of "+c.text, warnings, c.warnings)
			cfg, err := LoadPartly(filepath.Join(folder(t, map[string]string{conf: daemon + c.text}), conf), Flags{},
				nil)
			if err != nil {
				t.Fatal(err)
			}
			if bad, _ := cfg.BrokenError().(*Error); (bad != nil) != (c.wrong != nil) ||
				bad != nil && (len(bad.Problems) != 1 || len(cfg.Broken) != 2) {
				t.Errorf("read partly: %v, broken %v", bad, cfg.Broken)
			}
		})
	}
}
