package ctl

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/rpc"
)

// TestData checks that, with -o json, commands print nothing but JSON on standard output.
func TestData(t *testing.T) {
	fault := func(code int, text string) map[string]any { return map[string]any{"fault": []any{code, text}} }
	process := func(group, name string, pid int) map[string]any {
		return map[string]any{
			"group":            group,
			"name":             name,
			"pid":              pid,
			"state":            20,
			"application_name": group,
			"process_name":     name,
		}
	}
	cat, web := process("cat", "cat", 7), process("web", "web_00", 8)
	nodes := func(values ...any) (responses []any) {
		for i, value := range values {
			responses = append(responses, map[string]any{
				"node":  []string{"n1", "n2"}[i],
				"value": value,
				"code":  0,
				"error": "",
			})
		}
		return responses
	}
	server := newFake(t, map[string]any{
		"ops.locate":                               []any{},
		"supervisor.getVersion":                    "3.0",
		"supervisor.getSupervisorVersion":          "4.3.0",
		"supvisors.get_api_version":                "0.19",
		"supervisor.getPID":                        5,
		"supervisor.getAllProcessInfo":             []any{cat, web},
		`supervisor.getProcessInfo ["cat"]`:        cat,
		`supervisor.getProcessInfo ["web:web_00"]`: web,
		"supervisor.readProcessStdoutLog":          "hello\n",
		"supervisor.readLog":                       "log\n",
		"supervisor.reloadConfig":                  []any{[]any{[]any{"new"}, []any{}, []any{}}},
		"supvisors.get_rules_problems":             []any{},
		"supvisors.get_all_process_info":           []any{cat, web},
		`supvisors.get_process_info ["cat"]`:       []any{cat},
		"supvisors.get_master_identifier":          map[string]any{"identifier": "h1", "nick_identifier": "n1"},
		"supvisors.get_all_instances_info": []any{
			map[string]any{"identifier": "h1", "nick_identifier": "n1"},
			map[string]any{"identifier": "h2", "nick_identifier": "n2"},
		},
		"supervisor.stopProcess":                     fault(rpc.BadName, "BAD_NAME"),
		"ops.why":                                    fault(rpc.BadName, "BAD_NAME: nope"),
		"ops.status":                                 fault(rpc.BadName, "BAD_NAME: no node has the name n9"),
		`ops.on ["all", "supervisor.getState"]`:      nodes(1, 1),
		`ops.on ["n9", "supervisor.getState"]`:       fault(rpc.BadName, "BAD_NAME: no node has the name n9"),
		`ops.on ["n1", "supervisor.getVersion", []]`: nodes("3.0"),
		`ops.on ["n2", "supervisor.getVersion", []]`: nodes("3.0"),
		`ops.on ["n1", "supervisor.getPID", []]`:     nodes(5),
		`ops.on ["n2", "supervisor.getPID", []]`:     nodes(6),
	})
	for line, want := range map[string]result{
		"pid -o json":                {"5\n", "", 0},
		"pid -o json web*":           {"8\n", "", 0},
		"pid web* cat":               {"7\n8\n", "", 0},
		"pid -o json --nodes all":    {`[{"node": "n1", "value": 5}, {"node": "n2", "value": 6}]` + "\n", "", 0},
		"pid --nodes all":            {"n1 5\nn2 6\n", "", 0},
		"version -o json":            {`"4.3.0"` + "\n", "", 0},
		"tail c* -o json":            {`"hello\n"` + "\n", "", 0},
		"maintail -o json":           {`"log\n"` + "\n", "", 0},
		"reread -o json":             {`[[["new"], [], []]]` + "\n", "", 0},
		"sversion -o json":           {`"0.19"` + "\n", "", 0},
		"master -o json":             {`{"identifier": "h1", "nick_identifier": "n1"}` + "\n", "", 0},
		"instance_status n2 -o json": {`[{"identifier": "h2", "nick_identifier": "n2"}]` + "\n", "", 0},
		"why nope -o json":           {"", "nope: ERROR (no such process)\n", 1},
		"why nope":                   {"nope: ERROR (no such process)\n", "", 1},
		"history -o wide":            {"", "history: -o: there is no wide\n", 2},
		"status --nodes n9":          {"", "n9: ERROR (no such node)\n", 4},
		"status cat -o":              {"", "status: option -o requires argument\n", 2},
		"stop --nodes n9 cat":        {"", "n9: ERROR (no such node)\n", 1},
		"tail *":                     {"*: ERROR (more than one process: cat, web:web_00)\n", "", 1},
		"stop web:* !web:web_01":     {"!web:web_01: ERROR (no such process)\n", "", 1},
		"status web* !web*":          {"", "", 0},
	} {
		if got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...); got != want {
			t.Errorf("%s: got %+v, want %+v", line, got, want)
		}
	}
	for _, line := range []string{"sstatus cat -o json", "sstatus c* -o json"} {
		if got := runWith(t, "", append([]string{"-s", server.url},
			strings.Fields(line)...)...); !strings.HasPrefix(got.out, "[{") || strings.Contains(got.out, "web_00") ||
			got.exit != 0 {
			t.Errorf("%s: %+v", line, got)
		}
	}
}
