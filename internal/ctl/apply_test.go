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
