package config

import (
	"fmt"
	"os"
	"path/filepath"
	"reflect"
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
)

const diffBase = "[supervisord]\n[program:a]\ncommand=x\n[program:b]\ncommand=y\n[eventlistener:l]\ncommand=z\nevents=TICK_5,TICK_60\n[fcgi-program:f]\ncommand=x\nsocket=unix:///tmp/f\n"

func TestDiff(t *testing.T) {
	for _, c := range []struct{ name, old, new, want string }{
		{"nothing", diffBase, diffBase, "added [] changed [] removed []"},
		{"added and removed", "[supervisord]\n[program:a]\ncommand=x\n[program:b]\ncommand=y\n",
			"[supervisord]\n[program:c]\ncommand=x\n[program:b]\ncommand=y\n[program:d]\ncommand=x\npriority=1\n",
			"added [d c] changed [] removed [a]"},
		{"command", diffBase, diffBase + "[program:a]\ncommand=other\n", "added [] changed [a] removed []"},
		{"priority", diffBase, diffBase + "[program:b]\npriority=3\n", "added [] changed [b] removed []"},
		{"number of processes", diffBase, diffBase + "[program:b]\nnumprocs=2\nprocess_name=b%(process_num)s\n",
			"added [] changed [b] removed []"},
		{"events", diffBase, diffBase + "[eventlistener:l]\nevents=TICK_5\n", "added [] changed [l] removed []"},
		{"order of events", diffBase, diffBase + "[eventlistener:l]\nevents=TICK_60,tick_5\n",
			"added [] changed [] removed []"},
		{"Supervisor's buffer", diffBase + "[eventlistener:l]\nevents=EVENT\n",
			diffBase + "[eventlistener:l]\nevents=EVENT\nbuffer_size=10\n", "added [] changed [] removed []"},
		{"buffer", diffBase, diffBase + "[eventlistener:l]\nbuffer_size=11\n", "added [] changed [l] removed []"},
		{"result handler", diffBase, diffBase + "[eventlistener:l]\nresult_handler=supervisor_stdout:event_handler\n",
			"added [] changed [l] removed []"},
		{"command of a listener", diffBase, diffBase + "[eventlistener:l]\ncommand=other\n",
			"added [] changed [l] removed []"},
		{"socket", diffBase, diffBase + "[fcgi-program:f]\nsocket=unix:///tmp/g\n", "added [] changed [f] removed []"},
		{"mode of a socket", diffBase, diffBase + "[fcgi-program:f]\nsocket_mode=0777\n",
			"added [] changed [] removed []"},
		{"environment of the daemon", diffBase, diffBase + "[supervisord]\nenvironment=X=1\n",
			"added [] changed [l a b f] removed []"},
		{"order of variables", diffBase + "[program:a]\nenvironment=A=1,B=2\n",
			diffBase + "[program:a]\nenvironment=B=2,A=1\n", "added [] changed [] removed []"},
		{"log named after automatic", diffBase, diffBase + "[program:a]\nstdout_logfile=/tmp/x\n",
			"added [] changed [a] removed []"},
		{"automatic after a named log", diffBase + "[program:a]\nstdout_logfile=/tmp/x\n", diffBase,
			"added [] changed [] removed []"},
		{"no log", diffBase, diffBase + "[program:a]\nstderr_logfile=NONE\n", "added [] changed [a] removed []"},
		{"server url", diffBase, diffBase + "[program:a]\nserverurl=http://x:1\n", "added [] changed [a] removed []"},
		{"address of the daemon", diffBase, diffBase + "[unix_http_server]\nfile=/tmp/s\n",
			"added [] changed [] removed []"},
		{"members of a group", diffBase + "[group:g]\nprograms=a,b\n", diffBase + "[group:g]\nprograms=b\n",
			"added [a] changed [g] removed []"},
		{"group of the same name", diffBase, diffBase + "[group:b]\nprograms=b\n", "added [] changed [] removed []"},
		{"kind", "[supervisord]\n[program:l]\ncommand=z\n",
			"[supervisord]\n[eventlistener:l]\ncommand=z\nevents=TICK_5\npriority=999\n",
			"added [] changed [l] removed []"},
		{"comments and order", diffBase, "; c\n[fcgi-program:f]\nsocket = unix:///tmp/f ; c\ncommand: x\n" + diffBase,
			"added [] changed [] removed []"},
	} {
		t.Run(c.name, func(t *testing.T) {
			changes := Diff(mustLoad(t, c.old), mustLoad(t, c.new))
			if got := fmt.Sprint("added ", changes.Added, " changed ", changes.Changed, " removed ",
				changes.Removed); got != c.want {
				t.Errorf("got %s, want %s", got, c.want)
			}
		})
	}
}

// TestDiffSeesEveryOption changes one option of a program after the other.
func TestDiffSeesEveryOption(t *testing.T) {
	const b = "[program:b]\ncommand=x\n"
	old := mustLoad(t, "[supervisord]\n"+b+"[program:a]\ncommand=x\n")
	for _, option := range []string{"command=y", "directory=/tmp", "user=root", "umask=077", "priority=1",
		"autostart=false", "autorestart=true", "startsecs=9", "startretries=9",
		"exitcodes=1", "stopsignal=INT", "stopwaitsecs=9", "killasgroup=true", "redirect_stderr=true",
		"environment=A=1", "process_name=b",
		"stdout_logfile=NONE", "stdout_logfile_maxbytes=1", "stdout_logfile_backups=1", "stdout_capture_maxbytes=1",
		"stdout_events_enabled=true", "stdout_syslog=true",
		"stderr_logfile=NONE", "stderr_logfile_maxbytes=1", "stderr_logfile_backups=1", "stderr_capture_maxbytes=1",
		"stderr_events_enabled=true", "stderr_syslog=true",
		"ready_check=notify", "alive_check=x", "watchdog_secs=1", "depends_on=b", "restart_delay=1",
		"restart_limit=1/9", "retry_fatal=1", "end_daemon=fatal", "pre_start=x",
		"stop_command=x", "env_files=x", "secret_env=A:x", "restart_on_change=x", "rlimit_core=0", "nice=0",
		"memory_max=1GB", "kill_tree=true",
		"ready_timeout=9", "alive_period=9", "alive_timeout=9", "alive_failures=9", "alive_action=stop",
		"restart_delay_max=9", "hook_timeout=9", "restart_on_change_signal=HUP"} {
		new := mustLoad(t, "[supervisord]\n"+b+"[program:a]\ncommand=x\n"+option+"\n")
		if changes := Diff(old, new); len(changes.Changed) != 1 {
			t.Errorf("%s is not seen", option)
		}
		name, _, _ := strings.Cut(option, "=")
		before, _ := old.Group("a")
		after, _ := new.Group("a")
		if got := ChangedOptions(before, after, "a"); name != "process_name" && !slices.Equal(got, []string{name}) {
			t.Errorf("%s changes the options %q", option, got)
		}
	}
}

// TestDiffSeesEveryField changes each field of a Spec by reflection, so it also covers future fields.
func TestDiffSeesEveryField(t *testing.T) {
	excepted := []string{"Program", "Group", "Index", "User"}         // Supervisor does not compare these fields.
	excepted = append(excepted, "OptOuts", "KeepsTree", "StaysFatal") // These apply without a restart.
	excepted = append(excepted, "Withheld")                           // It must restart nothing.
	old := only(t,
		mustLoad(t,
			"[supervisord]\n[program:a]\ncommand=x\nserverurl=http://x:1\nstdout_logfile=NONE\nstderr_logfile=NONE\n"))
	var change func(v reflect.Value)
	change = func(v reflect.Value) {
		switch v.Kind() {
		case reflect.String:
			v.SetString(v.String() + "x")
		case reflect.Bool:
			v.SetBool(!v.Bool())
		case reflect.Int, reflect.Int64:
			v.SetInt(v.Int() + 1)
		case reflect.Uint64:
			v.SetUint(v.Uint() + 1)
		case reflect.Float64:
			v.SetFloat(v.Float() + 1)
		case reflect.Slice:
			v.Set(reflect.Append(v, reflect.Zero(v.Type().Elem())))
		case reflect.Map:
			v.Set(reflect.MakeMap(v.Type()))
			v.SetMapIndex(reflect.Zero(v.Type().Key()), reflect.Zero(v.Type().Elem()))
		case reflect.Pointer:
			v.Set(reflect.New(v.Type().Elem()))
		case reflect.Struct:
			change(v.Field(0))
		case reflect.Array:
			change(v.Index(0))
		default:
			t.Fatalf("no way to change a %s", v.Type())
		}
	}
	for _, field := range reflect.VisibleFields(reflect.TypeFor[process.Spec]()) {
		changed := *old
		change(reflect.ValueOf(&changed).Elem().FieldByIndex(field.Index))
		if sameSpec(old, &changed) != slices.Contains(excepted, field.Name) {
			t.Errorf("%s does not count as it should", field.Name)
		}
	}
}

// TestOptionsOfAGroup checks that changes to group-wide options are detected.
func TestOptionsOfAGroup(t *testing.T) {
	const text = "[supervisord]\n[eventlistener:l]\ncommand=x\nevents=%s\nbuffer_size=%d\n[fcgi-program:f]\ncommand=x\nsocket=unix:///tmp/%s\n"
	old, new := mustLoad(t, fmt.Sprintf(text, "TICK_5", 1, "a")), mustLoad(t, fmt.Sprintf(text, "TICK_60", 2, "b"))
	for name, want := range map[string][]string{"l": {"buffer_size", "events"}, "f": {"socket"}} {
		before, _ := old.Group(name)
		after, _ := new.Group(name)
		if got := ChangedOptions(before, after, name); !slices.Equal(got, want) {
			t.Errorf("%s: %q, want %q", name, got, want)
		}
		if got := ChangedOptions(before, before, name); len(got) > 0 {
			t.Errorf("%s: nothing differs, got %q", name, got)
		}
	}
}

// TestChangedFiles checks that only changed options count as a change, not comments or a numprocs set at run
// time.
func TestChangedFiles(t *testing.T) {
	dir := t.TempDir()
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	t.Chdir(filepath.Dir(dir))
	read := func(dir string) *Config {
		cfg, err := Load(filepath.Join(dir, "s.conf"), Flags{}, nil)
		if err != nil {
			t.Fatal(err)
		}
		return cfg
	}
	main := write("s.conf", "[supervisord]\n[include]\nfiles=*.ini\n")
	a := write("a.ini", "[program:a]\ncommand=cat\nprocess_name=%(process_num)s\n")
	old, err := read(filepath.Base(dir)).WithNumprocs("a", 3)
	if err != nil {
		t.Fatal(err)
	}
	restored, err := Restore(old.Save(), main, Flags{})
	if err != nil {
		t.Fatal(err)
	}
	for _, c := range []struct {
		name, text string
		want       []string
	}{
		{"a.ini", "; new\n\n[program:a]\ncommand=cat\nprocess_name=%(process_num)s\n", nil},
		{"a.ini", "[program:a]\ncommand=cat -u\nprocess_name=%(process_num)s\n", []string{a}},
		{"b.ini", "[program:b]\ncommand=cat\n", []string{a, filepath.Join(dir, "b.ini")}},
		{"s.conf", "[supervisord]\n", []string{a, main}},
	} {
		write(c.name, c.text)
		if got := ChangedFiles(old, read(dir)); !slices.Equal(got, c.want) {
			t.Errorf("%s: %q, want %q", c.name, got, c.want)
		}
		if got := ChangedFiles(restored, read(dir)); !slices.Equal(got, c.want) {
			t.Errorf("%s after an upgrade in place: %q, want %q", c.name, got, c.want)
		}
	}
}
