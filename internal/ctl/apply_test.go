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
