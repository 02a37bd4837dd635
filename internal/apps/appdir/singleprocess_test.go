package appdir

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
)

func TestFirstSharedPathNeedsSingleProcess(t *testing.T) {
	for _, tt := range []struct {
		command, packages string
		shared            []string
		want              bool
	}{
		{command: "npm start", want: true},
		{command: "npm start", shared: []string{"data/"}},
		{command: "python3 app.py", packages: "radicale", want: true},
		{command: "python3 app.py", packages: "Flask==3"},
		{command: ".venv/bin/gunicorn shop.wsgi"},
		{command: "bash supvisors-php/serve.sh public"},
	} {
		dir := newTestData(t, fileTree{"releases/1/requirements.txt": tt.packages, CurrentLink: "->releases/1"}).dir
		dir.Shared = tt.shared
		dir.App = &config.App{DoubledPrograms: []config.DoubledProgram{{Name: "web", Command: tt.command}}}
		if got := dir.adviseSingleProcess(); (got != "") != tt.want {
			t.Errorf("%+v: got %q", tt, got)
		}
	}
}
