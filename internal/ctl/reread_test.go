package ctl

import (
	"slices"
	"strings"
	"testing"
)

// TestReasons checks that the reason why a process is stopped is printed in addition to the output of
// Supervisor and Supvisors.
func TestReasons(t *testing.T) {
	no := "No resource available; n1: its expected load 60+60 would exceed 100"
	server := newFake(t, map[string]any{
		"supervisor.getVersion": "3.0", "supvisors.get_api_version": "0.19",
		"supervisor.getAllProcessInfo": []any{map[string]any{
			"group":       "shop",
			"name":        "db",
			"state":       0,
			"statename":   "STOPPED",
			"description": "Not started",
		}},
		"supvisors.get_process_info": []any{map[string]any{
			"application_name": "shop",
			"process_name":     "db",
			"statecode":        200,
			"statename":        "FATAL",
			"identifiers":      []any{},
		}},
		"supvisors.get_supvisors_state": map[string]any{"nick_identifier": "n1"},
		"supvisors.get_instance_reasons": []any{map[string]any{
			"nick_identifier": "n3",
			"reason":          "n2 does not hear it",
		}},
		"supvisors.get_process_reasons": []any{map[string]any{
			"application_name": "shop",
			"process_name":     "db",
			"reason":           no,
		}},
		"supvisors.get_all_applications_info": []any{map[string]any{"application_name": "shop", "managed": true}},
		"*": map[string]any{"fault": []any{40,
			"ABNORMAL_TERMINATION: failed to start"}},
	})
	const failed = ": ERROR (ABNORMAL_TERMINATION: failed to start"
	hint := "shop:db: " + no + "\n"
	for command, want := range map[string]result{
		"status":                          {out: "STOPPED   Not started\n", errOut: hint},
		"sstate":                          {out: "\nn3: n2 does not hear it\n"},
		"sstatus shop:db":                 {out: "[]; " + no + "\n"},
		"sstatus -o wide shop:db":         {out: "[]; " + no + "\n"},
		"start_process CONFIG shop:db":    {out: "shop:db" + failed + "; " + no + ")\n"},
		"start_process CONFIG shop:*":     {out: "shop:*" + failed + "; shop:db: " + no + ")\n"},
		"start_process CONFIG shop:web":   {out: "shop:web" + failed + ")\n"},
		"restart_application CONFIG shop": {out: "shop" + failed + "; shop:db: " + no + ")\n"},
	} {
		got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(command)...)...)
		if !strings.HasSuffix(got.out, want.out) || got.errOut != want.errOut {
			t.Errorf("%s: got %+v, want an output that ends with %q, and the hint %q", command, got, want.out,
				want.errOut)
		}
	}
}

// TestUpdateByOurServer checks that update lets the daemon choose the processes to restart, and prints problems
// with the rules files.
func TestUpdateByOurServer(t *testing.T) {
	one := func(name string, status int, text string) any {
		return map[string]any{"group": "shop", "name": name, "status": status, "description": text}
	}
	server := newFake(t, map[string]any{
		"*":                               true,
		"supervisor.getVersion":           "3.0",
		"supervisor.reloadConfig":         []any{[]any{[]any{"new"}, []any{"loose", "shop"}, []any{}}},
		"supvisors.get_rules_problems":    []any{"rules.xml:3: no such element"},
		`ops.updateGroup ["loose", true]`: []any{},
		`ops.updateGroup ["shop", true]`: []any{one("db", 80, "OK"),
			one("web", 50, "SPAWN_ERROR: shop:web; it is late")},
	})
	for _, c := range []struct {
		args, out string
		errOut    string
		exit      int
		calls     []string
	}{
		{"update",
			"loose: stopped\nloose: updated process group\nshop: stopped\nshop: updated process group\nnew: added process group\n", "", 1,
			[]string{`ops.updateGroup ["loose"]`, `ops.updateGroup ["shop"]`, `supervisor.addProcessGroup ["new"]`}},
		{"update --rolling", "loose: stopped\nloose: updated process group\nshop:web: ERROR (spawn error)\n",
			"shop:web: it is late\n", 7,
			[]string{`ops.updateGroup ["loose", true]`, `ops.updateGroup ["shop", true]`}},
	} {
		r := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(c.args)...)...)
		if want := (result{"ERROR: the rules files are not applied: rules.xml:3: no such element\n" + c.out, c.errOut,
			c.exit}); r != want {
			t.Errorf("%s: got %+v, want %+v", c.args, r, want)
		}
		calls := slices.DeleteFunc(server.takeCalls(), func(call string) bool {
			return !strings.Contains(call, "Group [")
		})
		if !slices.Equal(calls, c.calls) {
			t.Errorf("%s: %q", c.args, calls)
		}
	}
}

// TestUpdateRemovesInOneCall checks that no process can start between the stop of a group and its removal.
func TestUpdateRemovesInOneCall(t *testing.T) {
	server := newFake(t, map[string]any{
		"supervisor.getVersion":     "3.0",
		"supervisor.reloadConfig":   []any{[]any{[]any{}, []any{}, []any{"stuck", "old"}}},
		`ops.updateGroup ["old"]`:   []any{},
		`ops.updateGroup ["stuck"]`: map[string]any{"fault": []any{30, "FAILED: operation not permitted"}},
	})
	r := runWith(t, "", "-s", server.url, "update")
	want := "stuck: has problems; not removing\nold: stopped\nold: removed process group\n"
	if r.out != want || r.exit != 1 || !strings.Contains(r.errOut, "operation not permitted") {
		t.Errorf("got %+v, want the output %q, the reason and status 1", r, want)
	}
	calls := slices.DeleteFunc(server.takeCalls(), func(call string) bool { return !strings.Contains(call, "Group [") })
	if want := []string{`ops.updateGroup ["stuck"]`, `ops.updateGroup ["old"]`}; !slices.Equal(calls, want) {
		t.Errorf("got the calls %q, want %q", calls, want)
	}
}

// TestRollingRestart checks that the running processes are restarted one at a time, until a restart fails.
func TestRollingRestart(t *testing.T) {
	process := func(group, name string, state, priority int) map[string]any {
		return map[string]any{"group": group, "name": name, "state": state, "group_prio": 1, "process_prio": priority}
	}
	a, b, c, d, e := process("g", "a", 20, 3), process("g", "b", 20, 2), process("g", "c", 0, 1), process("d", "d", 20,
		1), process("g", "e", 30, 1)
	server := newFake(t, map[string]any{
		"ops.replicas":                       []any{},
		"ops.locate":                         []any{},
		"ops.getJobs":                        []any{},
		"*":                                  true,
		"supervisor.getVersion":              "3.0",
		"supervisor.getAllProcessInfo":       []any{d, a, b, c, e},
		"supervisor.getAllConfigInfo":        []any{a, b, c, d, e},
		`supervisor.getProcessInfo ["g:a"]`:  a,
		`supervisor.getProcessInfo ["g:b"]`:  b,
		`supervisor.getProcessInfo ["g:c"]`:  c,
		`supervisor.getProcessInfo ["d"]`:    d,
		`supervisor.getProcessInfo ["g:e"]`:  e,
		`supervisor.getProcessInfo ["nope"]`: map[string]any{"fault": []any{10, "BAD_NAME: nope"}},
		`supervisor.stopProcess ["nope"]`:    map[string]any{"fault": []any{10, "BAD_NAME: nope"}},
		`supervisor.startProcess ["g:a"]`:    map[string]any{"fault": []any{50, "SPAWN_ERROR: g:a"}},
	})
	for _, c := range []struct {
		names, out string
		exit       int
	}{
		{"d g:b", "d: stopped\nd: started\ng:b: stopped\ng:b: started\n", 0},
		{"g:*", "g:b: stopped\ng:b: started\ng:a: stopped\ng:a: ERROR (spawn error)\n", 7},
		{"all", "d: stopped\nd: started\ng:b: stopped\ng:b: started\ng:a: stopped\ng:a: ERROR (spawn error)\n", 7},
		{"g:c g:e d", "g:c: ERROR (not running)\ng:e: ERROR (not running)\nd: stopped\nd: started\n", 0},
		{"nope d", "nope: ERROR (no such process)\n", 1},
		{"x:* d", "x: ERROR (no such group)\n", 1},
		{"", "Error: restart requires a process name\n" + helpOf("restart") + "\n", 1},
	} {
		if r := runWith(t, "", append([]string{"-s", server.url, "restart", "--rolling"},
			strings.Fields(c.names)...)...); r != (result{c.out, "", c.exit}) {
			t.Errorf("%s: got %+v, want %q", c.names, r, c.out)
		}
	}
}
