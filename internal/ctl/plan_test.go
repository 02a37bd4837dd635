package ctl

import "testing"

func TestPlan(t *testing.T) {
	step := func(node, name, action string, running bool, options ...any) map[string]any {
		return map[string]any{
			"node":    node,
			"name":    name,
			"action":  action,
			"running": running,
			"options": append([]any{}, options...),
		}
	}
	configErr := "CANT_REREAD: s.conf:3: [program:a] autostart: maybe\ns.conf:9: [program:b]: no command"
	for _, c := range []struct {
		args   []string
		answer any
		want   result
	}{
		{nil, []any{}, result{"nothing would change\n", "", 0}},
		{nil, []any{step("n1", "new", "add", false), step("n1", "idle", "change", false, "command", "umask")},
			result{"add new\nchange idle: command, umask\n", "", 0}},
		{nil, []any{step("n1", "old", "remove", true), step("n1", "web", "restart", true, "command")},
			result{"remove old, which runs\nrestart web, which runs: command\n", "", 2}},
		{[]string{"s.conf"}, map[string]any{"fault": []any{92, configErr}},
			result{"", "ERROR: s.conf:3: [program:a] autostart: maybe\nERROR: s.conf:9: [program:b]: no command\n", 1}},
		{
			[]string{"--nodes", "all"},
			[]any{map[string]any{
				"node":  "n1",
				"value": []any{step("n1", "old", "remove", true)},
				"code":  0,
				"error": "",
			},
				map[string]any{"node": "n2", "code": 92, "error": "CANT_REREAD: wrong"}},
			result{"n1 remove old, which runs\n", "n2 ERROR: wrong\n", 1},
		},
		{[]string{"a", "b"}, nil, result{"", "plan: takes one file\n", 2}},
	} {
		server := newFake(t, map[string]any{
			"*":                     true,
			"supervisor.getVersion": "3.0",
			"ops.plan":              c.answer,
			"ops.on":                c.answer,
		})
		if got := runWith(t, "", append([]string{"-s", server.url, "plan"}, c.args...)...); got != c.want {
			t.Errorf("%q: got %+v, want %+v", c.args, got, c.want)
		}
	}
}
