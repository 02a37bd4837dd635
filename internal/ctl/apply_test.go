package ctl

import (
	"os"
	"path/filepath"
	"testing"
)

func TestApplyPlanShowsValues(t *testing.T) {
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "web.conf"), []byte("[program:web]\ncommand=serve\n"),
		0o644); err != nil {
		t.Fatal(err)
	}
	node := func(name, directory string) map[string]any {
		return map[string]any{"node": name, "steps": []any{map[string]any{
			"name": "web", "action": "restart", "options": []any{"directory", "startsecs"},
			"values": []any{"directory: /srv -> " + directory, "startsecs: 1 -> 5"},
		}}}
	}
	plan := map[string]any{
		"ends":  "",
		"nodes": []any{node("n1", "/srv/n1"), node("n2", "/srv/n2"), map[string]any{"node": "n3"}},
	}
	server := newFake(t, map[string]any{"*": plan, "supervisor.getVersion": "3.0"})

	got := runWith(t, "", "-s", server.url, "apply", "--plan", folder)
	want := result{`n1, n2
  ~ web                restart: directory, startsecs
      directory: /srv -> /srv/n1 (on n1)
      startsecs: 1 -> 5
n3: no change
`, "", exitChanges}
	if got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestApplyPrintsEachCountOnce(t *testing.T) {
	folder := t.TempDir()
	err := os.WriteFile(filepath.Join(folder, "web.conf"), []byte("[program:web]\ncommand=serve\n"), 0o644)
	if err != nil {
		t.Fatal(err)
	}
	server := newFake(t, map[string]any{
		"supervisor.getVersion": "3.0",
		"ops.plan_set":          map[string]any{"ends": "", "new": true, "replicas": []any{"web: 0 -> 3"}},
		"ops.apply": map[string]any{
			"serial": 1, "state": "done", "lines": []any{"replicas of web: 0 -> 3", "replicas of db: 2 -> 1"},
		},
	})
	got := runWith(t, "", "-s", server.url, "apply", "--yes", folder)
	if want := (result{out: "replicas of web: 0 -> 3\nreplicas of db: 2 -> 1\n"}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// doctorFindings is a result of ops.doctor, and rulesFinding is the part that apply and reread_rules print.
var doctorFindings = []any{
	map[string]any{"severity": "error", "check": "disk", "problem": "the disk is full"},
	map[string]any{"severity": "warning", "check": "rules", "problem": "r.xml:1:7: unused", "cure": "correct it"},
}

const rulesFinding = "warning (rules) r.xml:1:7: unused\n    correct it\n"

func TestApplyRemarks(t *testing.T) {
	folder := t.TempDir()
	if err := os.WriteFile(filepath.Join(folder, "empty.conf"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	remove := func(name string, isRunning bool) any {
		return map[string]any{"name": name, "action": "remove", "running": isRunning}
	}
	plan := map[string]any{"ends": "", "new": true, "seconds": 90, "nodes": []any{
		map[string]any{"node": "n1", "steps": []any{remove("db", true), remove("job", false), remove("web", true)}},
		map[string]any{"node": "n2", "steps": []any{remove("db", false), remove("[template:t]", false)}},
	}}
	const duration = "the roll-out takes about 1m30s, because each node in turn watches the programs that it starts " +
		"(--soak); --parallel N updates N nodes at a time after the first\n"
	const removals = "stopped and removed db, web on n1\nremoved job on n1\n" +
		"a folder replaces all files of its set: supervisorctl apply --back --set shop restores the previous files, " +
		"and apply --set NAME gives a second folder a set of its own\n"
	for state, want := range map[string]result{
		"done": {errOut: duration + removals + rulesFinding},
		"back": {errOut: duration, exit: exitGeneric},
	} {
		server := newFake(t, map[string]any{
			"supervisor.getVersion": "3.0",
			"ops.plan_set":          plan,
			"ops.apply":             map[string]any{"serial": 1, "state": state, "withdrawn": state == "back"},
			"ops.doctor":            doctorFindings,
		})
		got := runWith(t, "", "-s", server.url, "apply", "--yes", "--set", "shop", folder)
		if got.errOut != want.errOut || got.exit != want.exit {
			t.Errorf("%s: got %+v, want %+v", state, got, want)
		}
	}
}

func TestRereadRulesPrintsFindings(t *testing.T) {
	replies := loadReplies(t, "cluster.json")
	replies["supvisors.reread_rules"], replies["ops.doctor"] = true, doctorFindings
	got := runWith(t, "", "-s", newFake(t, replies).url, "reread_rules")
	if want := (result{out: "Rules applied: True\n", errOut: rulesFinding}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}
