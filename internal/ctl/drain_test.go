package ctl

import (
	"slices"
	"testing"
)

// TestDrainCommands checks that each program of a drained node gets a line with its new node, or with the
// reason why it stays.
func TestDrainCommands(t *testing.T) {
	web := map[string]any{"name": "shop:web", "node": "n1", "reason": ""}
	change := func(node, state, problem, note string, processes ...any) []any {
		return []any{map[string]any{
			"node":      node,
			"state":     state,
			"processes": append([]any{}, processes...),
			"error":     problem,
			"note":      note,
		}}
	}
	server := newFake(t, map[string]any{
		`ops.drain ["n2", false, false]`: change("n2", "DRAINING", "", "", web),
		`ops.drain ["n2", true, false]`:  change("n2", "DRAINED", "", "", web),
		`ops.drain ["n3", false, false]`: change("n3", "DRAINING", "", ""),
		`ops.drain ["n3", true, false]`: change("n3", "DRAINING", "", "", map[string]any{
			"name":   "db",
			"node":   "n3",
			"reason": "no other node can take it",
		}),
		`ops.drain ["n9", false, false]`: map[string]any{"fault": []any{10,
			"BAD_NAME: no node has the name n9; did you mean n1?"}},
		`ops.drain ["n5", false, false, true]`: change("n5", "DRAINING", "", ""),
		`ops.drain ["n5", true, false, true]`:  change("n5", "DRAINED", "", ""),
		`ops.remove_node ["n5", true]`:         change("n5", "REMOVED", "", ""),
		// The daemon of the previous release lacks the argument repeat_steps.
		`ops.remove_node ["n2", true]`: map[string]any{"fault": []any{2, "INCORRECT_PARAMETERS"}},

		`ops.undrain ["n9"]`:     map[string]any{"fault": []any{10, "BAD_NAME: no node has the name n9"}},
		`ops.undrain ["n1,n2"]`:  change("n1", "SERVING", "", ""),
		`ops.remove_node ["n2"]`: change("n2", "REMOVED", "", "it is in supvisors_list"),
		`ops.remove_node ["n4"]`: change("n4", "", "it is in supvisors_list", ""),
	})
	for _, c := range []struct {
		words []string
		want  result
	}{
		{[]string{"drain", "n2"}, result{"n2 shop:web: moves to n1\nn2 shop:web: moved to n1\nn2: drained\n", "", 0}},
		{[]string{"drain", "--no-wait", "--nodes", "n2"}, result{"n2 shop:web: moves to n1\nn2: draining\n", "", 0}},
		{
			[]string{"drain", "n3"},
			result{"n3 db: ERROR (stays: no other node can take it)\nn3: drained, but 1 of its programs stay\n", "", 1},
		},
		{[]string{"drain", "n9"}, result{"drain: ERROR (no node has the name n9; did you mean n1?)\n", "", 1}},
		{[]string{"drain"}, result{"", "drain: requires the names of one or more nodes\n", 2}},
		{[]string{"undrain", "n1", "n2"}, result{"n1: serving\n", "", 0}},
		{[]string{"undrain", "n9"}, result{"undrain: ERROR (no node has the name n9)\n",
			"to add a removed node to the cluster again, run this command on that node\n", 1}},
		{[]string{"remove-node", "n2"}, result{"n2: removed; it is in supvisors_list\n", "", 0}},
		{[]string{"drain", "n5", "--repeat-steps"}, result{"n5: drained\n", "", 0}},
		{[]string{"remove-node", "n5", "--repeat-steps"}, result{"n5: removed\n", "", 0}},
		{[]string{"remove-node", "n2", "--repeat-steps"}, result{"n2: removed; it is in supvisors_list\n", "", 0}},
		{[]string{"remove-node", "n4"}, result{"n4: ERROR (it is in supvisors_list)\n", "", 1}},
	} {
		if got := runWith(t, "", append([]string{"-s", server.url}, c.words...)...); got != c.want {
			t.Errorf("%q: got %+v, want %+v, asked %q", c.words, got, c.want, slices.Clone(server.takeCalls()))
		}
	}
}

func TestDrainPrintsEachWarningOnce(t *testing.T) {
	change := func(state string, warnings ...any) []any {
		return []any{map[string]any{"node": "n2", "state": state, "processes": []any{}, "warnings": warnings}}
	}
	server := newFake(t, map[string]any{
		`ops.drain ["n2", false, false]`: change("DRAINING", "first", "both"),
		`ops.drain ["n2", true, false]`:  change("DRAINED", "both", "second"),
	})
	want := result{"n2: drained\n", "warning: first\nwarning: both\nwarning: second\n", 0}
	if got := runWith(t, "", "-s", server.url, "drain", "n2"); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
