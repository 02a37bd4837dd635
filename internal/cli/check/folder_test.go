package check

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestCheckFolder(t *testing.T) {
	const file, app, web = "supvisors.conf", "[app:shop]\nuser=1234\n", "[program:web]\ncommand=./web\n"
	for _, tc := range []struct {
		file, text, want string
		status           int
	}{
		{file: file, text: app + web + "port=8000\nservice=web"},
		{file: file, text: "[app:shop]\nuser=no-such-user\n" + web, want: "on this machine", status: 1},
		{file: file, text: app + web + "directory=%(ENV_NO_SUCH_NAME)s", want: "on this machine", status: 1},
		{file: file, text: app + web + "nodes=db\nstartsecs=x", want: "supvisors.conf:6", status: 2},
		{file: file, text: app + "[template:t]\nsource=t.tmpl\ntarget=t", want: "t.tmpl", status: 2},
		{file: "a.conf", text: web + "nodes=a\n[group:g]\nprograms=web"},
		{file: "a.conf", text: web + "nodes=a\nstartsecs=x\n" + web + "nodes=b\nstartsecs=1", want: "a.conf:4", status: 2},
		{file: "a.conf", text: app, want: "supervisorctl deploy", status: 2},
		{file: "a.xml", text: "<root>", want: "a.xml", status: 2},
		{file: "README", want: "neither an app", status: 2},
	} {
		dir := t.TempDir()
		if err := os.WriteFile(filepath.Join(dir, tc.file), []byte(tc.text), 0o600); err != nil {
			t.Fatal(err)
		}
		var out strings.Builder
		status := Main([]string{dir}, &out, &out)
		if status != tc.status || !strings.Contains(out.String(), tc.want) {
			t.Errorf("%q: status %d and %q, want %d and %q", tc.text, status, &out, tc.status, tc.want)
		}
	}
}
