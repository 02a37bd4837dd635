package rpc

import (
	"errors"
	"reflect"
	"testing"
)

// These results have the members of Python Supvisors 0.19.
var (
	wireState = Map{
		{"identifier", "b:1"}, {"nick_identifier", "b"}, {"now_monotonic", 9.5}, {"fsm_statecode", 4},
		{"fsm_statename", "OPERATION"}, {"degraded_mode", true}, {"discovery_mode", true}, {"master_identifier", "a:1"},
		{"starting_jobs", []any{"a:1"}}, {"stopping_jobs", []any{"b:1"}}, {"instance_states", Map{{"a:1", "RUNNING"}}},
	}
	wireInstance = Map{
		{"identifier", "a:1"}, {"nick_identifier", "a"}, {"node_name", "host"}, {"port", 1}, {"statecode", 3},
		{"statename", "RUNNING"}, {"loading", 20}, {"process_failure", true}, {"remote_sequence_counter", 5},
		{"remote_time", 6}, {"remote_mtime", 6.5}, {"local_sequence_counter", 7}, {"local_time", 8}, {"local_mtime", 8.5},
	}
	wireApplication = Map{
		{"application_name", "shop"}, {"managed", true}, {"now_monotonic", 9.5}, {"statecode", 2},
		{"statename", "RUNNING"}, {"major_failure", true}, {"minor_failure", true},
	}
	wireProcess = Map{
		{"application_name", "shop"}, {"process_name", "web"}, {"now_monotonic", 9.5}, {"statecode", 20},
		{"statename", "RUNNING"}, {"expected_exit", true}, {"last_event_mtime", 1.5},
		{"identifiers", []any{"a:1", "b:1"}}, {"extra_args", "-v"},
	}
)

// checkQuery checks that kolo/xmlrpc can decode the result of a typed call, and that the result has exactly the members
// that the server has sent.
func checkQuery[T any](t *testing.T, method string, args Args, sent any, call func(*Client) (T, error)) {
	t.Helper()
	got, err := call(clientOfMethod(t, "supvisors."+method, args, sent))
	if err != nil {
		t.Fatal(err)
	}
	var gotMembers, wantMembers any
	err = errors.Join(decodeWithKolo(&gotMembers, mustReply(t, got)), decodeWithKolo(&wantMembers, mustReply(t, sent)))
	if err != nil || !reflect.DeepEqual(gotMembers, wantMembers) {
		t.Errorf("%s: got %v, %v; want %v", method, gotMembers, err, wantMembers)
	}
	reply := mustReply(t, sent)
	if !koloSupportsTarget(new(T)) || !koloSupportsReply(reply) || decodeWithKolo(new(T), reply) != nil {
		t.Errorf("%s: kolo/xmlrpc does not decode the result", method)
	}
}

func TestClusterQueries(t *testing.T) {
	ctx := t.Context()
	checkQuery(t, "get_supvisors_state", Args{}, wireState,
		func(c *Client) (SupvisorsState, error) { return c.GetSupvisorsState(ctx) })
	checkQuery(t, "get_master_identifier", Args{}, Map{{"identifier", "a:1"}, {"nick_identifier", "a"}},
		func(c *Client) (MasterIdentifier, error) { return c.GetMasterIdentifier(ctx) })
	checkQuery(t, "get_all_instances_info", Args{}, []any{wireInstance},
		func(c *Client) ([]InstanceInfo, error) { return c.GetAllInstancesInfo(ctx) })
	checkQuery(t, "get_instance_info", Args{"a"}, []any{wireInstance},
		func(c *Client) ([]InstanceInfo, error) { return c.GetInstanceInfo(ctx, "a") })
	checkQuery(t, "get_all_applications_info", Args{}, []any{wireApplication},
		func(c *Client) ([]ApplicationInfo, error) { return c.GetAllApplicationsInfo(ctx) })
	checkQuery(t, "get_application_info", Args{"shop"}, wireApplication,
		func(c *Client) (ApplicationInfo, error) { return c.GetApplicationInfo(ctx, "shop") })
	checkQuery(t, "get_all_process_info", Args{}, []any{wireProcess},
		func(c *Client) ([]ClusterProcessInfo, error) { return c.GetAllClusterProcessInfo(ctx) })
	checkQuery(t, "get_process_info", Args{"shop:*"}, []any{wireProcess},
		func(c *Client) ([]ClusterProcessInfo, error) { return c.GetClusterProcessInfo(ctx, "shop:*") })
	checkQuery(t, "get_conflicts", Args{}, []any{wireProcess},
		func(c *Client) ([]ClusterProcessInfo, error) { return c.GetConflicts(ctx) })
}

func TestClusterCommands(t *testing.T) {
	ctx := t.Context()
	check := func(method string, args Args, call func(*Client) error) {
		if err := call(clientOfMethod(t, "supvisors."+method, args, true)); err != nil {
			t.Error(err)
		}
		err := call(clientOfMethod(t, "supvisors."+method, args, NewFault(BadSupvisorsState)))
		if fault, ok := errors.AsType[*Fault](err); !ok || fault.Code != BadSupvisorsState {
			t.Errorf("%s: got %v, want a BAD_SUPVISORS_STATE fault", method, err)
		}
	}
	check("start_application", Args{"CONFIG", "shop", true},
		func(c *Client) error { return c.StartApplication(ctx, StrategyConfig, "shop", true) })
	check("stop_application", Args{"shop", false},
		func(c *Client) error { return c.StopApplication(ctx, "shop", false) })
	check("restart_application", Args{"LOCAL", "shop", true},
		func(c *Client) error { return c.RestartApplication(ctx, StrategyLocal, "shop", true) })
	check("start_process", Args{"LESS_LOADED", "shop:web", "-v", true},
		func(c *Client) error { return c.StartClusterProcess(ctx, StrategyLessLoaded, "shop:web", "-v", true) })
	check("stop_process", Args{"shop:web", true},
		func(c *Client) error { return c.StopClusterProcess(ctx, "shop:web", true) })
	check("restart_process", Args{"MOST_LOADED", "shop:*", "", false},
		func(c *Client) error { return c.RestartClusterProcess(ctx, StrategyMostLoaded, "shop:*", "", false) })
}
