package dns

import (
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/process"
)

func TestCheckRunsNoFileOfAppAsOtherUser(t *testing.T) {
	app := process.App{Name: "shop", Folder: "/srv/shop/releases/1", UID: 33}
	reader := &process.Spec{App: app, UID: 0, Directory: app.Folder, Command: "nginx -c run/nginx.conf"}
	for check, want := range map[string]string{
		"nginx -t": "/",
		"/opt/check /srv/shop/shared/run/upstream": "/",
		"nginx -t -c run/nginx.conf":               app.Folder,
		"nginx --file=run/upstream":                app.Folder,
		"./check":                                  "",
		"/srv/shop/current/check":                  "",
		"python3 -m check":                         "",
		"sh -c '/bin/true; ./check'":               "",
	} {
		tmpl := &config.Template{App: app, Target: "/srv/shop/shared/run/upstream", Check: check}
		if dir, ok := safeCheckFolder(tmpl, reader); dir != want || ok != (want != "") {
			t.Errorf("%s: got %q, %v, want %q", check, dir, ok, want)
		}
	}
}
