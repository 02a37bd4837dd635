package supvisors_test

import (
	"reflect"
	"testing"

	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
	"github.com/supvisors/supvisors/rules"
)

// running returns the nodes where a process is shown to run.
func running(d *apitest.Daemon, namespec string) any {
	d.T.Helper()
	return apitest.Member(d.T, d.Ask("supvisors.get_process_info", namespec).([]any)[0], "identifiers")
}

func wantRunning(d *apitest.Daemon, namespec string, nicks ...string) {
	d.T.Helper()
	if got := running(d, namespec); !reflect.DeepEqual(got, identifiers(nicks...)) {
		d.T.Errorf("%s runs on %v, want %v", namespec, got, nicks)
	}
}

func TestStartApplication(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	d.Want(true, "supvisors.start_application", "CONFIG", "app")
	wantRunning(d, "app:one", "n1")
	wantRunning(d, "app:two", "n2")
	wantRunning(d, "app:three")
	d.WantFault(rpc.AlreadyStarted, "ALREADY_STARTED: app", "supvisors.start_application", "CONFIG", "app")
	d.WantFault(rpc.AlreadyStarted, "ALREADY_STARTED: app", "supvisors.test_start_application", "CONFIG", "app")
	d.Want(true, "supvisors.restart_application", 0, "app")
	wantRunning(d, "app:one", "n1")
	d.Want(true, "supvisors.stop_application", "app")
	wantRunning(d, "app:one")
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: failed to stop app", "supvisors.stop_application", "app")
	d.WantFault(rpc.AbnormalTermination, "ABNORMAL_TERMINATION: failed to start empty", "supvisors.start_application",
		"CONFIG", "empty")
	d.WantFault(rpc.NotManaged, "NOT_MANAGED: loose", "supvisors.start_application", "CONFIG", "loose")
	d.WantFault(rpc.NotManaged, "NOT_MANAGED: loose", "supvisors.stop_application", "loose", false)
}

func TestStartClusterProcess(t *testing.T) {
	d, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	d.Want(true, "supvisors.start_process", "LOCAL", "plain", "-x 12")
	wantRunning(d, "plain", "n1")
	if got := apitest.Member(t, d.Ask("supvisors.get_process_info", "plain").([]any)[0], "extra_args"); got != "-x 12" {
		t.Errorf("extra_args are %v", got)
	}
	d.WantFault(rpc.AlreadyStarted, "ALREADY_STARTED: plain", "supvisors.start_process", "LOCAL", "plain")
	d.Want(true, "supvisors.restart_process", 3, "plain", "-again")
	if got := f.Process("n1", "plain").ExtraArgs; got != "-again" {
		t.Errorf("extra arguments are %q", got)
	}
	d.Want(true, "supvisors.stop_process", "plain")
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: plain already stopped", "supvisors.stop_process", "plain")
	d.Want(true, "supvisors.start_process", "CONFIG", "loose:*", "", false)
	d.Want(true, "supvisors.start_process", "CONFIG", "only2")
	wantRunning(d, "only2", "n2")
	d.WantFault(rpc.AbnormalTermination, "ABNORMAL_TERMINATION: failed to start app:two", "supvisors.start_process",
		"LOCAL", "app:two")
	d.WantFault(rpc.BadName, "BAD_NAME: process=zz unknown in application=app", "supvisors.stop_process", "app:zz")
}

func TestStartAny(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	d.Want("loose:lo2", "supvisors.start_any_process", "LOCAL", "lo2")
	d.Want("loose:lo1", "supvisors.start_any_process", "LOCAL", "^loose:lo[0-9]$")
	d.Want("plain", "supvisors.start_any_process", "LOCAL", "^plain", "-q", false)
	d.WantFault(rpc.Failed, `FAILED: no candidate process matching "^loose"`, "supvisors.start_any_process", "LOCAL",
		"^loose")
	d.WantFault(rpc.Failed, `FAILED: no candidate process matching "only2"`, "supvisors.start_any_process", "LOCAL",
		"only2")
	d.WantFault(rpc.IncorrectParameters, "INCORRECT_PARAMETERS: invalid regex=( - missing closing )",
		"supvisors.start_any_process", "LOCAL", "(")
	d.WantFault(rpc.IncorrectParameters, `INCORRECT_PARAMETERS: invalid regex=\p{L} - bad escape \p`,
		"supvisors.start_any_process", "LOCAL", `\p{L}`)
	d.WantFault(rpc.IncorrectParameters,
		"INCORRECT_PARAMETERS: invalid <enum 'StartingStrategies'> value=BAD - string expected in "+
			"['CONFIG', 'LESS_LOADED', 'MOST_LOADED', 'LOCAL', 'LESS_LOADED_NODE', 'MOST_LOADED_NODE']",
		"supvisors.start_any_process", "BAD", "x")
}

// start_any_process accepts Python's regular expression syntax.
func TestStartAnyInPython(t *testing.T) {
	for regex, want := range map[string]string{
		`(?<=app:)o`:     "app:one",
		`lo(?![1o])`:     "loose:lo2",
		`(.):l\1`:        "",
		`(l)o\1?2`:       "loose:lo2",
		`lo1\Z`:          "loose:lo1",
		`(?i)^PLAIN`:     "plain",
		`(?P<n>o)(?P=n)`: "loose:lo1",
		`a"b`:            "",
		`\d{,2}$`:        "app:one",
	} {
		d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
		if want == "" {
			d.WantFault(rpc.Failed, `FAILED: no candidate process matching "`+regex+`"`, "supvisors.start_any_process",
				"LOCAL", regex)
			continue
		}
		d.Want(want, "supvisors.start_any_process", "LOCAL", regex)
	}
}

func TestPredictions(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	line := func(group, name, state, reason string, ids ...string) rpc.Map {
		return m("application_name", group, "process_name", name, "state", state, "forced_reason", reason,
			"running_identifiers", identifiers(ids...))
	}
	d.Want([]any{line("app", "one", "RUNNING", "", "n1"), line("app", "two", "RUNNING", "", "n2")},
		"supvisors.test_start_application", "CONFIG", "app")
	d.Want([]any{}, "supvisors.test_start_application", "CONFIG", "empty")
	d.Want([]any{line("single", "mono1", "RUNNING", "", "n3"), line("single", "mono2", "RUNNING", "", "n3")},
		"supvisors.test_start_application", "CONFIG", "single")
	d.Want([]any{line("loose", "lo1", "RUNNING", "", "n1"), line("loose", "lo2", "RUNNING", "", "n1")},
		"supvisors.test_start_process", "LOCAL", "loose:*")
	d.Want([]any{line("only2", "only2", "FATAL", "No resource available")}, "supvisors.test_start_process", "LOCAL",
		"only2")
	wantRunning(d, "app:one")
	d.WantFault(rpc.NotManaged, "NOT_MANAGED: loose", "supvisors.test_start_application", "CONFIG", "loose")
}

// The cluster state is validated first, then the strategy, then the name.
func TestStrategyFaults(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	names := "['CONFIG', 'LESS_LOADED', 'MOST_LOADED', 'LOCAL', 'LESS_LOADED_NODE', 'MOST_LOADED_NODE']"
	for _, method := range []string{"start_application", "restart_application", "test_start_application",
		"start_process", "restart_process",
		"test_start_process"} {
		for _, c := range []struct {
			value any
			text  string
		}{
			{"BAD", "value=BAD - string expected in " + names},
			{"config", "value=config - string expected in " + names},
			{"", "value= - string expected in " + names},
			{6, "value=6 - integer expected in [0, 1, 2, 3, 4, 5]"},
			{-1, "value=-1 - integer expected in [0, 1, 2, 3, 4, 5]"},
			{1.5, "value=1.5 type=<class 'float'> - type string or integer expected"},
			{2.0, "value=2.0 type=<class 'float'> - type string or integer expected"},
			{true, "value=True type=<class 'bool'> - type string or integer expected"},
			{[]any{"CONFIG"}, "value=[...] type=<class 'list'> - type string or integer expected"},
			{m("CONFIG", 1), "value={...} type=<class 'dict'> - type string or integer expected"},
		} {
			d.WantFault(rpc.IncorrectParameters, "INCORRECT_PARAMETERS: invalid <enum 'StartingStrategies'> "+c.text,
				"supvisors."+method, c.value, "zz")
		}
		d.WantFault(rpc.BadName, "BAD_NAME: application=zz unknown to Supvisors", "supvisors."+method, 5, "zz")
	}
	conflict, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	f.Set("n1", "app:one", process.Starting, process.Running)
	f.Set("n2", "app:one", process.Starting, process.Running)
	text := "INCORRECT_PARAMETERS: invalid <enum 'ConciliationStrategies'> "
	conflict.WantFault(rpc.IncorrectParameters,
		text+"value=BAD - string expected in ['SENICIDE', 'INFANTICIDE', 'USER', 'STOP', 'RESTART', 'RUNNING_FAILURE']",
		"supvisors.conciliate", "BAD")
	conflict.WantFault(rpc.IncorrectParameters, text+"value=6 - integer expected in [0, 1, 2, 3, 4, 5]",
		"supvisors.conciliate", 6)
}

func TestEndOfTheCluster(t *testing.T) {
	for method, restart := range map[string]bool{"restart": true, "shutdown": false} {
		d, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
		d.Want(true, "supvisors."+method)
		for range 20 {
			f.Tick()
		}
		if !reflect.DeepEqual(f.Ended, []bool{restart}) {
			t.Errorf("%s: ends %v", method, f.Ended)
		}
	}
}

func TestEndSync(t *testing.T) {
	options := apitest.Options(t)
	options.Sync = cluster.SyncOptions{}
	options.Sync[rules.SyncUser] = true
	f := apitest.NewCluster(t, options, apitest.SamplePrograms)
	f.Meet("n1", "n2")
	f.Tick()
	d := apitest.NewDaemon(t, "", func(d *apitest.Daemon) { apitest.AddCluster(&d.Deps, f, options) })
	d.WantFault(rpc.BadName, "BAD_NAME: unknown Supvisors identifier=zz", "supvisors.end_sync", "zz")
	d.WantFault(rpc.NotRunning, "NOT_RUNNING: Supvisors instance=n3.test:60003 is not RUNNING (STOPPED)",
		"supvisors.end_sync", "n3")
	d.WantFault(rpc.IncorrectParameters,
		"INCORRECT_PARAMETERS: multiple identifiers=['n2.test:60002', 'n3.test:60003'] found for Supvisors master=back",
		"supvisors.end_sync", "back")
	d.Want(true, "supvisors.end_sync", "n2")
	d.Want(m("identifier", "n2.test:60002", "nick_identifier", "n2"), "supvisors.get_master_identifier")
}
