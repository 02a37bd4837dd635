package ctl

import (
	"strings"
	"testing"
)

func TestChangesNameTheMembersThatTheyMiss(t *testing.T) {
	server := newFake(t, map[string]any{
		"ops.nodes": []any{
			map[string]any{"name": "n1", "state": "RUNNING"},
			map[string]any{"name": "n2", "state": "RUNNING", "store_error": "disk full"},
			map[string]any{"name": "n3", "state": "STOPPED"},
			map[string]any{"name": "n4", "state": "UNKNOWN"},
			map[string]any{"name": "n5", "state": "STOPPED", "reached_by_master": true},
		},
		"supervisor.getVersion": "3.0",
		"ops.scale":             []any{},
		"ops.rebalance":         []any{},
		"ops.secret_list":       []any{},
		"ops.secret_remove":     map[string]any{},
		"ops.stop":              map[string]any{"ok": true, "stores_settings": true},
		"ops.start":             map[string]any{"ok": true},
	})
	const full = "warning: n2 applies the change, but cannot store it yet: disk full\n"
	missed := func(command string) string {
		return "warning: " + command + " did not reach n3, n4; supervisorctl nodes says why\n"
	}
	for line, want := range map[string]string{
		"scale shop:web=2":   full + missed("scale"),
		"secret rm shop KEY": full + missed("secret rm"),
		"stop shop":          full + missed("stop"),
		"rebalance":          missed("rebalance"),
		"start plain":        "",
		"secret list shop":   "",
	} {
		got := runWith(t, "", append([]string{"-s", server.url}, strings.Fields(line)...)...)
		if got.errOut != want || got.exit != 0 || strings.Contains(got.out, "warning") {
			t.Errorf("%s: got %+v, want status 0 and %q on standard error", line, got, want)
		}
	}
}

func TestRebalanceNamesNodeThatIsBehind(t *testing.T) {
	type object = map[string]any
	problems := []any{object{"check": "behind", "node": "n4", "problem": "version 6 is missing"}, object{"check": "log"}}
	server := newFake(t, object{
		"supervisor.getVersion": "3.0",
		"ops.rebalance":         []any{},
		"ops.apps":              []any{object{"problems": problems}, object{"problems": problems, "data": "data on n1"}},
	})
	const want = "warning: on n4, version 6 is missing; rebalance again when that node has the version\n"
	if got := runWith(t, "", "-s", server.url, "rebalance"); got.errOut != want || got.exit != 0 {
		t.Errorf("got %+v, want status 0 and %q on standard error", got, want)
	}
}
