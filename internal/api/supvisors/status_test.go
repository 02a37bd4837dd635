package supvisors_test

import (
	"fmt"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/supvisors/supvisors/internal/api/apitest"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/rpc"
)

// m builds an XML-RPC struct from alternating names and values.
func m(pairs ...any) rpc.Map {
	s := rpc.Map{}
	for i := 0; i < len(pairs); i += 2 {
		s = append(s, rpc.Member{Name: pairs[i].(string), Value: pairs[i+1]})
	}
	return s
}

// without removes the named members from an XML-RPC struct. Each must be a timestamp of type float.
func without(t *testing.T, v any, names ...string) rpc.Map {
	t.Helper()
	for _, name := range names {
		if _, ok := apitest.Member(t, v, name).(float64); !ok {
			t.Errorf("%s is no float: %#v", name, apitest.Member(t, v, name))
		}
	}
	return slices.DeleteFunc(slices.Clone(v.(rpc.Map)), func(member rpc.Member) bool {
		return slices.Contains(names, member.Name)
	})
}

func TestSupvisorsState(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	states := rpc.Map{}
	for _, id := range identifiers("n1", "n2", "n3") {
		states = append(states, rpc.Member{Name: id.(string), Value: "RUNNING"})
	}
	head := []any{"identifier", "n1.test:60001", "nick_identifier", "n1", "fsm_statecode", 4, "fsm_statename",
		"OPERATION",
		"degraded_mode", false, "discovery_mode", false, "master_identifier", "n1.test:60001"}
	got := d.Ask("supvisors.get_supvisors_state")
	if want := m(append(head, "starting_jobs", []any{}, "stopping_jobs", []any{}, "instance_states",
		states)...); !reflect.DeepEqual(without(t, got, "now_monotonic"), want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	modes := d.Ask("supvisors.get_instance_state_modes", "n1").([]any)
	want := m(append(head, "starting_jobs", false, "stopping_jobs", false, "instance_states", states)...)
	if len(modes) != 1 || !reflect.DeepEqual(without(t, modes[0], "now_monotonic"), want) {
		t.Errorf("got  %v\nwant %v", modes, want)
	}
	names := strings.Join(apitest.MemberNames(t, got), " ")
	if !strings.HasPrefix(names, "identifier nick_identifier now_monotonic fsm_statecode") {
		t.Errorf("members: %s", names)
	}
	first, second := apitest.Member(t, got, "now_monotonic").(float64), apitest.Member(t, d.Ask("supvisors.get_supvisors_state"),
		"now_monotonic").(float64)
	if first <= 0 || second <= first {
		t.Errorf("the clock goes from %v to %v", first, second)
	}
	d.Want(m("identifier", "n1.test:60001", "nick_identifier", "n1"), "supvisors.get_master_identifier")
	for _, c := range []struct {
		name  string
		nicks []string
	}{
		{"n2", []string{"n2"}},
		{"n2.test:60002", []string{"n2"}},
		{"back", []string{"n2", "n3"}},
		{"front", []string{"n1"}},
	} {
		for _, method := range []string{"get_instance_state_modes", "get_instance_info"} {
			if got := d.List("identifier", "supvisors."+method, c.name); !reflect.DeepEqual(got,
				identifiers(c.nicks...)) {
				t.Errorf("%s of %s: %v", method, c.name, got)
			}
		}
	}
	for _, method := range []string{"get_all_instances_state_modes", "get_all_instances_info"} {
		if got := d.List("nick_identifier", "supvisors."+method); !reflect.DeepEqual(got, []any{"n1", "n2", "n3"}) {
			t.Errorf("%s: %v", method, got)
		}
	}
}

func TestConfiguredOptions(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	d.Want("0.19", "supvisors.get_api_version")
	d.Want(m("auto-fencing", false, "starting", "CONFIG", "conciliation", "USER", "supvisors_failure", "CONTINUE"),
		"supvisors.get_strategies")
	d.Want(identifiers("n1", "n2", "n3"), "supvisors.get_core_identifiers")
	d.Want(m("host_stats", true, "process_stats", false, "collecting_period", 5.0), "supvisors.get_statistics_status")
	d.Want([]any{}, "supvisors.get_conflicts")
	// The identification comes from the [supervisord] section and is not the node's nickname.
	d.Want("tester", "supervisor.getIdentification")
}

func TestInstanceInfo(t *testing.T) {
	d, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	f.Set("n3", "single:mono1", process.Starting, process.Running)
	f.Set("n3", "plain", process.Starting, process.Fatal)
	info := d.Ask("supvisors.get_instance_info", "n3").([]any)[0]
	want := m("identifier", "n3.test:60003", "nick_identifier", "n3", "node_name", "n3.test", "port", 60003,
		"statecode", 3,
		"statename", "RUNNING", "loading", 5, "process_failure", true, "remote_sequence_counter", f.Ticks("n3"),
		"remote_time", int(f.Now().Unix()), "local_sequence_counter", f.Ticks("n1"))
	// The heartbeats of n3 and n1 arrive at the same time, so their order is undefined.
	got := without(t, info, "remote_mtime", "local_mtime")
	if delta := apitest.Member(t, got, "local_time").(int) - int(f.Now().Unix()); delta != 0 {
		t.Errorf("local_time is off by %d s", delta)
	}
	got = slices.DeleteFunc(got, func(member rpc.Member) bool { return member.Name == "local_time" })
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	for _, name := range []string{"zz", ""} {
		text := "BAD_NAME: identifier=" + name + " is unknown to Supvisors"
		for _, method := range []string{"get_instance_info", "get_instance_state_modes", "get_network_info",
			"get_all_inner_process_info"} {
			d.WantFault(rpc.BadName, text, "supvisors."+method, name)
		}
	}
}

// The information about a node that is down includes the reason.
func TestInstanceReason(t *testing.T) {
	d, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	f.Step("n1", cluster.PeerLeft{Identifier: "n3.test:60003", Ended: true})
	if got := apitest.Member(t, d.Ask("supvisors.get_instance_info", "n3").([]any)[0], "reason"); got != "it was shut down" {
		t.Errorf("get_instance_info: %v", got)
	}
	d.Want([]any{m("identifier", "n3.test:60003", "nick_identifier", "n3", "reason", "it was shut down")},
		"supvisors.get_instance_reasons")
}

func TestNetworkInfo(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	d.Want(m("identifier", "n2.test:60002", "nick_identifier", "n2", "host_id", "n2.test", "http_port", 60002,
		"stereotypes", []any{"back"},
		"network", m("machine_id", "01:02:03:04:05:02", "fqdn", "n2.test", "addresses", m("eth0",
			m("host_name", "n2", "aliases", []any{}, "ipv4_addresses", []any{"10.0.0.2"},
				"nic_info", m("nic_name", "eth0", "ipv4_address", "10.0.0.2", "netmask", "255.255.255.0"))))),
		"supvisors.get_network_info", "n2")
}

func TestApplications(t *testing.T) {
	d, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	stopped := func(name string, managed bool) rpc.Map {
		// The status formula of the application "single" requires running processes.
		broken := name == "single"
		return m("application_name", name, "managed", managed, "statecode", 0, "statename", "STOPPED", "major_failure",
			broken, "minor_failure", false)
	}
	var want []any
	for _, name := range []string{"app", "empty", "loose", "nums", "only2", "plain", "single"} {
		managed := !slices.Contains([]string{"loose", "only2", "plain"}, name)
		want = append(want, stopped(name, managed))
		if got := without(t, d.Ask("supvisors.get_application_info", name), "now_monotonic"); !reflect.DeepEqual(got,
			stopped(name, managed)) {
			t.Errorf("got  %v\nwant %v", got, stopped(name, managed))
		}
	}
	var got []any
	for _, app := range d.Ask("supvisors.get_all_applications_info").([]any) {
		got = append(got, without(t, app, "now_monotonic"))
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	f.Set("n1", "app:one", process.Starting, process.Fatal)
	f.Set("n2", "app:two", process.Starting, process.Running)
	info := without(t, d.Ask("supvisors.get_application_info", "app"), "now_monotonic")
	if want := m("application_name", "app", "managed", true, "statecode", 2, "statename", "RUNNING", "major_failure",
		true, "minor_failure", false); !reflect.DeepEqual(info, want) {
		t.Errorf("got  %v\nwant %v", info, want)
	}
	text := "BAD_NAME: application=zz unknown to Supvisors"
	d.WantFault(rpc.BadName, text, "supvisors.get_application_info", "zz")
	d.WantFault(rpc.BadName, text, "supvisors.get_application_rules", "zz")
}

func TestRules(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	application := func(name, distribution string, ids []any, stop int, strategy, starting, running, formula string) rpc.Map {
		return m("application_name", name, "managed", true, "distribution", distribution, "identifiers", ids,
			"start_sequence", 0,
			"stop_sequence", stop, "starting_strategy", strategy, "starting_failure_strategy", starting,
			"running_failure_strategy", running, "status_formula", formula)
	}
	d.Want(application("app", "ALL_INSTANCES", []any{"*"}, 3, "CONFIG", "ABORT", "CONTINUE", ""),
		"supvisors.get_application_rules", "app")
	d.Want(application("single", "SINGLE_INSTANCE", []any{"n3", "n2"}, 0, "LESS_LOADED", "CONTINUE", "STOP_APPLICATION",
		"all('mono.*')"),
		"supvisors.get_application_rules", "single")
	d.Want(m("application_name", "loose", "managed", false), "supvisors.get_application_rules", "loose")

	program := func(group, name string, ids []any, start, stop int, required bool, load int) rpc.Map {
		return m("application_name", group, "process_name", name, "identifiers", ids, "start_sequence", start,
			"stop_sequence", stop,
			"required", required, "wait_exit", false, "expected_loading", load, "loading", load,
			"starting_failure_strategy", "ABORT",
			"running_failure_strategy", "CONTINUE")
	}
	d.Want([]any{program("app", "one", []any{"*"}, 1, 1, true, 10),
		program("app", "three", []any{"n2", "n3"}, 0, 0, false, 5),
		program("app", "two", []any{"n2"}, 2, 1, false, 0)}, "supvisors.get_process_rules", "app:*")
	d.Want([]any{program("app", "one", []any{"*"}, 1, 1, true, 10)}, "supvisors.get_process_rules", "app:one")
	d.Want([]any{program("plain", "plain", []any{"*"}, 0, 0, false, 0)}, "supvisors.get_process_rules", "plain")
	d.Want([]any{program("nums", "num_01", []any{}, 1, 1, false, 0)}, "supvisors.get_process_rules", "nums:num_01")
	// Starting the application assigns each of its processes to a node.
	d.Want(true, "supvisors.start_application", "CONFIG", "nums")
	d.Want([]any{program("nums", "num_01", identifiers("n2"), 1, 1, false, 0)}, "supvisors.get_process_rules",
		"nums:num_01")
}

func TestClusterProcesses(t *testing.T) {
	d, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	info := func(group, name string, code int, state string, ids []any, args string) rpc.Map {
		return m("application_name", group, "process_name", name, "statecode", code, "statename", state,
			"expected_exit", true,
			"identifiers", ids, "extra_args", args)
	}
	strip := func(v any) (all []any) {
		for _, item := range v.([]any) {
			all = append(all, without(t, item, "now_monotonic", "last_event_mtime"))
		}
		return all
	}
	if got, want := strip(d.Ask("supvisors.get_process_info", "app:one")), []any{info("app", "one", 0, "STOPPED",
		[]any{}, "")}; !reflect.DeepEqual(got, want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	f.Process("n2", "plain").ExtraArgs = "-x 'y z'"
	f.Set("n3", "plain", process.Starting, process.Running)
	f.Set("n2", "plain", process.Starting, process.Running)
	for _, item := range d.Ask("supvisors.get_all_process_info").([]any) {
		if heard := apitest.Member(t, item, "last_event_mtime").(float64); heard == 0 {
			t.Errorf("never heard of %v", item)
		}
	}
	for _, name := range []string{"plain", "plain:plain", "plain:*", "plain:"} {
		got, want := strip(d.Ask("supvisors.get_process_info", name)), []any{info("plain", "plain", 20, "RUNNING",
			identifiers("n2", "n3"), "-x 'y z'")}
		if !reflect.DeepEqual(got, want) {
			t.Errorf("%s: got  %v\nwant %v", name, got, want)
		}
	}
	if got := d.List("process_name", "supvisors.get_process_info", "nums:*"); !reflect.DeepEqual(got,
		[]any{"num_00", "num_01", "num_02"}) {
		t.Errorf("nums: %v", got)
	}
	if got := d.List("process_name", "supvisors.get_all_process_info"); len(got) != 13 ||
		!slices.Contains(got, any("only2")) {
		t.Errorf("all: %v", got)
	}
	for namespec, text := range map[string]string{
		"app:zz": "process=zz unknown in application=app", "zz:one": "application=zz unknown to Supvisors",
		"one": "application=one unknown to Supvisors", "app": "process=app unknown in application=app",
		"zz:*": "application=zz unknown to Supvisors", "": "application= unknown to Supvisors",
	} {
		for _, method := range []string{"get_process_info", "get_process_rules", "start_args"} {
			args := []any{namespec, "-x"}[:1+strings.Count(method, "args")]
			d.WantFault(rpc.BadName, "BAD_NAME: "+text, "supvisors."+method, args...)
		}
	}
}

func TestConflicts(t *testing.T) {
	d, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	for _, nick := range []string{"n1", "n2"} {
		f.Set(nick, "app:one", process.Starting, process.Running)
		f.Set(nick, "plain", process.Starting, process.Running) // An unmanaged process causes no conflict.
	}
	conflicts := d.Ask("supvisors.get_conflicts").([]any)
	if len(conflicts) != 1 || !reflect.DeepEqual(pick(conflicts[0], "process_name", "identifiers"),
		m("process_name", "one", "identifiers", identifiers("n1", "n2"))) {
		t.Errorf("got %v", conflicts)
	}
	d.WantFault(rpc.BadSupvisorsState,
		"BAD_SUPVISORS_STATE: invalid Supvisors state=CONCILIATION - state expected in ['OPERATION']",
		"supvisors.start_application", "CONFIG", "single")
	d.Want(false, "supvisors.conciliate", "USER")
	d.Want(true, "supvisors.conciliate", "SENICIDE")
	if got := d.Ask("supvisors.get_conflicts").([]any); len(got) != 0 {
		t.Errorf("they stay: %v", got)
	}
}

func TestLocalAndInnerProcesses(t *testing.T) {
	d, f := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	local := []any{"name", "num_02", "group", "nums", "state", 0, "statename", "STOPPED", "start", 0, "stop", 0, "now",
		0, "pid", 0,
		"description", "Not started", "spawnerr", "", "expected", true, "extra_args", "", "startsecs", 0,
		"stopwaitsecs", 10,
		"process_index", 2, "program_name", "num", "disabled", false, "has_stdout", true, "has_stderr", true}
	times := []string{"start_monotonic", "stop_monotonic", "now_monotonic"}
	got := d.Ask("supvisors.get_local_process_info", "nums:num_02")
	nowAt := slices.Index(local, any("now")) + 1
	local[nowAt] = apitest.Member(t, got, "now").(int) // As in Supervisor, the time is in whole seconds.
	if age := time.Now().Unix() - int64(local[nowAt].(int)); age < 0 || age > 60 {
		t.Errorf("now is %d s ago", age)
	}
	if want := m(local...); !reflect.DeepEqual(without(t, got, times...), want) {
		t.Errorf("got  %v\nwant %v", got, want)
	}
	inner := d.Ask("supvisors.get_inner_process_info", "n2", "nums:num_02").([]any)
	local[nowAt] = apitest.Member(t, inner[0], "now")
	want := m(append(local, "uptime", 0.0, "has_crashed", false)...)
	if len(inner) != 1 || !reflect.DeepEqual(without(t, inner[0], append(times, "local_mtime", "event_time")...),
		want) {
		t.Errorf("got  %v\nwant %v", inner, want)
	}

	f.Set("n2", "app:two", process.Starting, process.Running)
	f.Tick()
	f.Tick()
	running := d.Ask("supvisors.get_inner_process_info", "n2", "app:two").([]any)[0]
	if uptime := apitest.Member(t, running, "uptime").(float64); uptime < 9.9 || uptime > 10.1 {
		t.Errorf("uptime after two ticks is %v", uptime)
	}
	if text := apitest.Member(t, running, "description"); text != "pid 1000, uptime 0:00:10" {
		t.Errorf("description is %v", text)
	}
	if start := apitest.Member(t, running, "start").(int); start != int(f.Now().Add(-10*time.Second).Unix()) {
		t.Errorf("start is %d, now %d", start, f.Now().Unix())
	}

	for _, c := range []struct {
		count  int
		method string
		args   []any
	}{
		{12, "get_all_local_process_info", nil},
		{12, "get_all_inner_process_info", []any{"n1"}},
		{13, "get_all_inner_process_info", []any{"n2"}},
		{25, "get_all_inner_process_info", []any{"back"}},
		{3, "get_inner_process_info", []any{"n1", "app:*"}},
		{6, "get_inner_process_info", []any{"back", "app:*"}},
		{1, "get_inner_process_info", []any{"back", "only2:*"}},
	} {
		if got := d.Ask("supvisors."+c.method, c.args...).([]any); len(got) != c.count {
			t.Errorf("%s%v: %d of them, want %d", c.method, c.args, len(got), c.count)
		}
	}
	for _, name := range []string{"zz", "only2", "app:*", "app:zz"} {
		d.WantFault(rpc.BadName, "BAD_NAME: "+name, "supvisors.get_local_process_info", name)
	}
	d.WantFault(rpc.BadName, "BAD_NAME: identifier=zz is unknown to Supvisors", "supvisors.get_inner_process_info",
		"zz", "app:one")
	d.WantFault(rpc.BadName, "BAD_NAME: application=zz unknown to Supvisors", "supvisors.get_inner_process_info", "n1",
		"zz")
	d.WantFault(rpc.Failed, "FAILED: only2 unknown on n1", "supvisors.get_inner_process_info", "n1", "only2")
}

// Before the cluster has synchronized, most methods are rejected, but the methods about nodes work.
func TestBeforeSynchronization(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) {
		f.Meet("n1", "n2")
		f.Tick()
	})
	refused := "BAD_SUPVISORS_STATE: invalid Supvisors state=SYNCHRONIZATION - state expected in "
	for _, call := range []string{"get_all_applications_info", "get_application_info app", "get_application_rules app",
		"get_all_process_info",
		"get_process_info app:one", "get_process_rules app:one", "get_conflicts", "restart", "shutdown"} {
		wantRefused(d, refused+"['DISTRIBUTION', 'OPERATION', 'CONCILIATION', 'RESTARTING', 'SHUTTING_DOWN']", call)
	}
	for _, call := range []string{"start_application CONFIG app", "restart_application CONFIG app",
		"test_start_application CONFIG app",
		"start_process CONFIG app:one", "restart_process CONFIG app:one", "test_start_process CONFIG app:one",
		"start_any_process CONFIG p",
		"update_numprocs p 2", "enable p", "disable p", "restart_sequence", "start_application BAD app",
		"start_any_process CONFIG ("} {
		wantRefused(d, refused+"['OPERATION']", call)
	}
	for _, call := range []string{"stop_application app", "stop_process app:one"} {
		wantRefused(d, refused+"['OPERATION', 'CONCILIATION']", call)
	}
	wantRefused(d, refused+"['CONCILIATION']", "conciliate BAD")
	d.WantFault(rpc.NotApplicable, "NOT_APPLICABLE: USER expected in synchro_options", "supvisors.end_sync")
	d.Want(rpc.Map{}, "supvisors.get_master_identifier")
	if got := d.List("statename", "supvisors.get_all_instances_info"); !reflect.DeepEqual(got,
		[]any{"RUNNING", "RUNNING", "STOPPED"}) &&
		!reflect.DeepEqual(got, []any{"CHECKED", "CHECKED", "STOPPED"}) {
		t.Errorf("instances: %v", got)
	}
	if got := d.Ask("supvisors.get_all_local_process_info").([]any); len(got) != 12 {
		t.Errorf("%d local processes", len(got))
	}
	state := d.Ask("supvisors.get_supvisors_state")
	if got := fmt.Sprint(pick(state, "fsm_statecode",
		"master_identifier")); got != "[{fsm_statecode 1} {master_identifier }]" {
		t.Errorf("state: %s", got)
	}
}

// wantRefused calls a method given as a line of words, and compares its BAD_SUPVISORS_STATE fault.
func wantRefused(d *apitest.Daemon, text, line string) {
	d.T.Helper()
	words := strings.Fields(line)
	var args []any
	for _, word := range words[1:] {
		args = append(args, word)
	}
	d.WantFault(rpc.BadSupvisorsState, text, "supvisors."+words[0], args...)
}

func TestMethodsWithoutArgumentsDescribeLocalNode(t *testing.T) {
	d, _ := apitest.NewClusterDaemon(t, func(f *apitest.Cluster) { f.Operate() })
	modes := d.Ask("supvisors.get_instance_state_modes").([]any)
	if len(modes) != 1 || apitest.Member(t, modes[0], "nick_identifier") != "n1" {
		t.Errorf("got the modes %v, want those of n1", modes)
	}
	want := len(d.Ask("supvisors.get_all_inner_process_info", "n1").([]any))
	limited := caller.With(t.Context(), caller.Caller{User: "sam", Programs: "app:one"})
	for _, method := range []string{"supvisors.get_all_inner_process_info", "supvisors.get_inner_process_info"} {
		if got := len(d.Ask(method).([]any)); got != want {
			t.Errorf("%s: got %d processes, want the %d of n1", method, got, want)
		}
		if got, err := d.Table.Call(limited, method, nil); err != nil || reflect.ValueOf(got).Len() != 1 {
			t.Errorf("%s: a user of one program gets %v and the error %v", method, got, err)
		}
	}
}

// identifiers returns the full names of nodes given by nick.
func identifiers(nicks ...string) []any {
	all := []any{}
	for _, nick := range nicks {
		all = append(all, nick+".test:6000"+nick[1:])
	}
	return all
}

// pick returns some members of a struct.
func pick(v any, names ...string) rpc.Map {
	m, ok := v.(rpc.Map)
	if !ok {
		return nil
	}
	var some rpc.Map
	for _, member := range m {
		if slices.Contains(names, member.Name) {
			some = append(some, member)
		}
	}
	return some
}
