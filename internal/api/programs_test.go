package api_test

import (
	"fmt"
	"os"
	"reflect"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/rpc"
)

// mixed configures programs that end up in different states.
const mixed = `
[program:cat]
command=PLAY cat
startsecs=0
[program:gone]
command=/no/such/thing
autostart=false
[program:manual]
command=PLAY idle
autostart=false
startsecs=0
stdout_logfile=NONE
stderr_logfile=NONE
[program:quits]
command=PLAY exit 3
autostart=false
startsecs=600
startretries=0
[program:pair]
command=PLAY idle
process_name=%(program_name)s_%(process_num)02d
numprocs=2
startsecs=0
[program:plain]
command=DIR/plain.txt
autostart=false
`

func mixedDaemon(t *testing.T) *apitest.Daemon {
	t.Helper()
	d := apitest.NewDaemon(t, mixed, nil)
	d.Sup.Write("plain.txt", "not executable")
	for _, name := range []string{"cat", "pair:pair_00", "pair:pair_01"} {
		d.Sup.Wait(name, process.Running)
	}
	return d
}

func TestDaemonRows(t *testing.T) {
	d := apitest.NewDaemon(t, "", nil)
	state := rpc.Map{{Name: "statecode", Value: 1}, {Name: "statename", Value: "RUNNING"}}
	for method, want := range map[string]any{
		"getAPIVersion": "3.0", "getVersion": "3.0", "getSupervisorVersion": "4.3.0", "getIdentification": "tester",
		"getPID": 4711, "getState": state, "getAllProcessInfo": []any{}, "getAllConfigInfo": []any{},
		"startAllProcesses": []any{}, "stopAllProcesses": []any{}, "clearAllProcessLogs": []any{},
	} {
		d.Want(want, "supervisor."+method)
	}
}

func TestSendRemoteCommEvent(t *testing.T) {
	d := apitest.NewDaemon(t, "", nil)
	sub := d.Sup.Bus.Subscribe(1, event.TypeRemoteCommunication)
	defer sub.Close()
	d.Want(true, "supervisor.sendRemoteCommEvent", "kind", "dätä")
	n := <-sub.C
	if ev := n.Event.(event.RemoteCommunication); ev.Kind != "kind" || ev.Data != "dätä" {
		t.Errorf("got %+v", ev)
	}
}

// After a shutdown or restart request, all further calls are rejected. An internal shutdown still overrides a
// restart.
func TestShutdownState(t *testing.T) {
	for method, state := range map[string]supervisor.State{
		"shutdown": supervisor.Shutdown,
		"restart":  supervisor.Restarting,
	} {
		d := apitest.NewDaemon(t, mixed, nil)
		d.Want(true, "supervisor."+method)
		select {
		case <-d.Sup.Ending():
		default:
			t.Errorf("%s: nobody is told", method)
		}
		if d.Sup.State() != state {
			t.Errorf("%s: state is %s", method, d.Sup.State())
		}
		for _, name := range d.Table.Names() {
			m, _ := d.Table.Lookup(name)
			if strings.HasPrefix(name, "supervisor.") || name == "ops.updateGroup" {
				d.WantFault(rpc.ShutdownState, "SHUTDOWN_STATE", name, arguments(m)...)
			}
		}
		if _, err := d.Call("system.listMethods"); err != nil {
			t.Errorf("system.listMethods: %v", err)
		}
	}
}

func TestProcessInfo(t *testing.T) {
	d := mixedDaemon(t)
	info, err := d.Call("supervisor.getProcessInfo", "cat")
	if err != nil {
		t.Fatal(err)
	}
	want := "name group start stop now state statename spawnerr exitstatus logfile stdout_logfile stderr_logfile pid description"
	if got := strings.Join(apitest.MemberNames(t, info), " "); got != want {
		t.Errorf("members:\n got %s\nwant %s", got, want)
	}
	running := d.Sup.Wait("cat", process.Running)
	now := apitest.Member(t, info, "now").(int)
	if age := time.Since(time.Unix(int64(now), 0)); age < 0 || age > 5*time.Second {
		t.Errorf("now is %v ago", age)
	}
	log := apitest.Member(t, info, "logfile").(string)
	if !regexp.MustCompile(`^` + d.Sup.Path("logs/cat-stdout---tester-") + `[0-9a-f]+\.log$`).MatchString(log) {
		t.Errorf("logfile is %s", log)
	}
	description := apitest.Member(t, info, "description").(string)
	if !regexp.MustCompile(fmt.Sprintf(`^pid %d, uptime 0:00:\d\d$`, running.PID)).MatchString(description) {
		t.Errorf("description is %q", description)
	}
	if start := apitest.Member(t, info, "start"); start != int(running.Start.Unix()) {
		t.Errorf("start is %v, not %v", start, running.Start)
	}
	for name, want := range map[string]any{
		"name":           "cat",
		"group":          "cat",
		"stop":           0,
		"state":          20,
		"statename":      "RUNNING",
		"spawnerr":       "",
		"exitstatus":     0,
		"stdout_logfile": log,
		"pid":            running.PID,
	} {
		if got := apitest.Member(t, info, name); got != want {
			t.Errorf("%s is %#v, want %#v", name, got, want)
		}
	}
	stopped, _ := d.Call("supervisor.getProcessInfo", "manual:manual")
	for name, want := range map[string]any{
		"start":          0,
		"stop":           0,
		"state":          0,
		"statename":      "STOPPED",
		"logfile":        "",
		"stdout_logfile": "",
		"stderr_logfile": "",
		"pid":            0,
		"description":    "Not started",
	} {
		if got := apitest.Member(t, stopped, name); got != want {
			t.Errorf("manual: %s is %#v, want %#v", name, got, want)
		}
	}
}

func TestProcessInfoAfterAnExit(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:p]\ncommand=PLAY exit 3\nstartsecs=0\nautorestart=false\n", nil)
	exited := d.Sup.Wait("p", process.Exited)
	info, _ := d.Call("supervisor.getProcessInfo", "p")
	for name, want := range map[string]any{
		"statename":   "EXITED",
		"exitstatus":  3,
		"pid":         0,
		"stop":        int(exited.Stop.Unix()),
		"description": exited.Stop.Local().Format("Jan 02 03:04 PM"),
	} {
		if got := apitest.Member(t, info, name); got != want {
			t.Errorf("%s is %#v, want %#v", name, got, want)
		}
	}
}

func TestAllProcessInfoIsSorted(t *testing.T) {
	d := apitest.NewDaemon(t, "[group:z]\nprograms=b,a\n[program:a]\ncommand=PLAY idle\nautostart=false\npriority=9\n"+

		"[program:b]\ncommand=PLAY idle\nautostart=false\npriority=1\n[program:c]\ncommand=PLAY idle\nautostart=false\n", nil)
	all, _ := d.Call("supervisor.getAllProcessInfo")
	var names []string
	for _, info := range all.([]any) {
		names = append(names, fmt.Sprint(apitest.Member(t, info, "group"), ":", apitest.Member(t, info, "name")))
	}
	if got := strings.Join(names, " "); got != "c:c z:a z:b" {
		t.Errorf("got %s", got)
	}
}

// Calls within the same second share a cached result, but each process change is visible immediately.
func TestAllProcessInfoFollowsChanges(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:a]\ncommand=PLAY idle\nautostart=false\nstartsecs=0\n", nil)
	for _, step := range []struct{ method, want string }{
		{"startProcess", "[RUNNING]"},
		{"stopProcess", "[STOPPED]"},
		{"removeProcessGroup", "[]"},
		{"addProcessGroup", "[STOPPED]"},
	} {
		d.Call("supervisor.getAllProcessInfo")
		d.Want(true, "supervisor."+step.method, "a")
		all, _ := d.Call("supervisor.getAllProcessInfo")
		var states []any
		for _, info := range all.([]any) {
			states = append(states, apitest.Member(t, info, "statename"))
		}
		if got := fmt.Sprint(states); got != step.want {
			t.Errorf("after %s: %s, want %s", step.method, got, step.want)
		}
	}
}

func TestConfigInfo(t *testing.T) {
	d := apitest.NewDaemon(t, `
[program:plain]
command=/bin/cat x y
autostart=false
stdout_logfile=NONE
stderr_logfile=NONE
[program:own]
command=/bin/cat
autostart=false
autorestart=true
user=root
directory=/tmp
exitcodes=0,2
priority=5
startretries=4
startsecs=6
stopsignal=QUIT
stopwaitsecs=7
stopasgroup=true
redirect_stderr=true
stdout_logfile=DIR/own.log
stdout_logfile_maxbytes=1KB
stdout_logfile_backups=2
stdout_capture_maxbytes=3KB
stdout_events_enabled=true
stdout_syslog=true
serverurl=http://host:1
[group:g]
programs=own
priority=8
`, nil)
	defaults := api.ConfigInfo{
		Autorestart:          "unexpected",
		Directory:            "none",
		UID:                  "none",
		Command:              "/bin/cat x y",
		ExitCodes:            []int{0},
		Group:                "plain",
		GroupPriority:        999,
		InUse:                true,
		Name:                 "plain",
		Priority:             999,
		StartRetries:         3,
		StartSecs:            1,
		StdoutLogFile:        "none",
		StdoutLogFileBackups: 10,
		StdoutLogFileBytes:   50 << 20,
		StopSignal:           15,
		StopWaitSecs:         10,
		StderrLogFile:        "none",
		StderrLogFileBackups: 10,
		StderrLogFileBytes:   50 << 20,
		ServerURL:            "none",
	}
	own := api.ConfigInfo{
		Autorestart:          true,
		Directory:            "/tmp",
		UID:                  0,
		Command:              "/bin/cat",
		ExitCodes:            []int{0, 2},
		Group:                "g",
		GroupPriority:        8,
		InUse:                true,
		KillAsGroup:          true,
		Name:                 "own",
		Priority:             5,
		RedirectStderr:       true,
		StartRetries:         4,
		StartSecs:            6,
		StdoutCaptureBytes:   3 << 10,
		StdoutEventsEnabled:  true,
		StdoutLogFile:        d.Sup.Path("own.log"),
		StdoutLogFileBackups: 2,
		StdoutLogFileBytes:   1 << 10,
		StdoutSyslog:         true,
		StopSignal:           3,
		StopWaitSecs:         7,
		StderrLogFile:        "none",
		StderrLogFileBackups: 10,
		StderrLogFileBytes:   50 << 20,
		ServerURL:            "http://host:1",
	}
	var got []api.ConfigInfo
	if err := d.Client.Call(t.Context(), "supervisor.getAllConfigInfo", &got); err != nil {
		t.Fatal(err)
	}
	if want := []api.ConfigInfo{own, defaults}; !reflect.DeepEqual(got, want) {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
	all, _ := d.Call("supervisor.getAllConfigInfo")
	want := "autostart autorestart directory uid command exitcodes group group_prio inuse killasgroup name process_prio redirect_stderr " +
		"startretries startsecs stdout_capture_maxbytes stdout_events_enabled stdout_logfile stdout_logfile_backups " +

		"stdout_logfile_maxbytes stdout_syslog stopsignal stopwaitsecs stderr_capture_maxbytes stderr_events_enabled stderr_logfile " +
		"stderr_logfile_backups stderr_logfile_maxbytes stderr_syslog serverurl"
	if names := strings.Join(apitest.MemberNames(t, all.([]any)[0]), " "); names != want {
		t.Errorf("members:\n got %s\nwant %s", names, want)
	}
}

// getAllConfigInfo includes groups that have not been added yet, and shows AUTO logs both before and after
// their file exists.
func TestConfigInfoOfNewGroups(t *testing.T) {
	d := apitest.NewDaemon(t, "[program:b]\ncommand=/bin/cat\nautostart=false\nautorestart=false\n", nil)
	d.Sup.Configure("[program:b]\ncommand=/bin/cat\nautostart=false\nautorestart=false\n[program:a]\ncommand=/bin/cat\nserverurl=AUTO\n")
	d.Want([]any{[]any{[]any{"a"}, []any{}, []any{}}}, "supervisor.reloadConfig")
	all, _ := d.Call("supervisor.getAllConfigInfo")
	a, b := all.([]any)[0], all.([]any)[1]
	info, _ := d.Call("supervisor.getProcessInfo", "b")
	for _, c := range []struct {
		of   any
		name string
		want any
	}{
		{a, "name", "a"},
		{a, "inuse", false},
		{a, "stdout_logfile", "auto"},
		{a, "autorestart", "unexpected"},
		{a, "serverurl", "none"},
		{b, "name", "b"},
		{b, "inuse", true},
		{b, "stdout_logfile", apitest.Member(t, info, "logfile")},
		{b, "autorestart", false},
	} {
		if got := apitest.Member(t, c.of, c.name); got != c.want {
			t.Errorf("%s is %#v, want %#v", c.name, got, c.want)
		}
	}
}

func TestGroups(t *testing.T) {
	d := apitest.NewDaemon(t,
		"[program:old]\ncommand=PLAY idle\nstartsecs=0\n[program:same]\ncommand=PLAY idle\nautostart=false\n", nil)
	d.Want([]any{[]any{[]any{}, []any{}, []any{}}}, "supervisor.reloadConfig")
	d.Sup.Configure("[program:new]\ncommand=PLAY idle\nstartsecs=0\n[program:same]\ncommand=PLAY idle\nautostart=false\npriority=3\n")
	d.Want([]any{[]any{[]any{"new"}, []any{"same"}, []any{"old"}}}, "supervisor.reloadConfig")

	d.WantFault(rpc.BadName, "BAD_NAME: nothing", "supervisor.addProcessGroup", "nothing")
	d.WantFault(rpc.AlreadyAdded, "ALREADY_ADDED: same", "supervisor.addProcessGroup", "same")
	d.Want(true, "supervisor.addProcessGroup", "new")
	d.Sup.Wait("new", process.Running)

	d.Sup.Wait("old", process.Running)
	d.WantFault(rpc.StillRunning, "STILL_RUNNING: old", "supervisor.removeProcessGroup", "old")
	d.WantFault(rpc.BadName, "BAD_NAME: nothing", "supervisor.removeProcessGroup", "nothing")
	d.Want(true, "supervisor.stopProcess", "old")
	d.Want(true, "supervisor.removeProcessGroup", "old")
	d.WantFault(rpc.BadName, "BAD_NAME: old", "supervisor.getProcessInfo", "old")

	d.Sup.Write("supervisord.conf", "[supervisord]\n[program:p]\n[program:same]\ncommand=PLAY idle\n")
	d.Want([]any{[]any{[]any{}, []any{"same"}, []any{}}}, "supervisor.reloadGroup", "same")
	d.WantFault(rpc.CantReread,
		"CANT_REREAD: program section program:p does not specify a command in section 'program:p' (file: '"+
			d.Sup.Path("supervisord.conf")+"') (line 2: add command=)", "supervisor.reloadGroup", "p")
	d.WantFault(rpc.CantReread,
		"CANT_REREAD: program section program:p does not specify a command in section 'program:p' (file: '"+
			d.Sup.Path("supervisord.conf")+"') (line 2: add command=)", "supervisor.reloadConfig")
	if err := os.Remove(d.Sup.Path("supervisord.conf")); err != nil {
		t.Fatal(err)
	}
	d.WantFault(rpc.CantReread, "CANT_REREAD: could not find config file "+d.Sup.Path("supervisord.conf"),
		"supervisor.reloadConfig")
}

func TestNames(t *testing.T) {
	d := mixedDaemon(t)
	for _, method := range []string{"getProcessInfo", "clearProcessLogs", "clearProcessLog"} {
		for _, name := range []string{"nothing", "pair", "pair:", "pair:*", "pair_00", "pair:nothing", "nothing:*", "",
			":", "*", "ä<&>"} {
			d.WantFault(rpc.BadName, "BAD_NAME: "+name, "supervisor."+method, name)
		}
	}
	for _, method := range []string{"startProcess", "stopProcess"} {
		for _, name := range []string{"nothing", "pair", "pair_00", "pair:nothing", "nothing:*", "nothing:", "", ":",
			"*"} {
			d.WantFault(rpc.BadName, "BAD_NAME: "+name, "supervisor."+method, name)
			d.WantFault(rpc.BadName, "BAD_NAME: "+name, "supervisor.signalProcess", name, "FOO")
			d.WantFault(rpc.BadName, "BAD_NAME: "+name, "supervisor.sendProcessStdin", name, "x")
		}
	}
	for _, method := range []string{"startProcessGroup", "stopProcessGroup"} {
		d.WantFault(rpc.BadName, "BAD_NAME: nothing", "supervisor."+method, "nothing")
	}
	d.WantFault(rpc.BadName, "BAD_NAME: nothing", "supervisor.signalProcessGroup", "nothing", "FOO")
}
