package lint

import (
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/ini"
)

func TestCheckApp(t *testing.T) {
	folder, outside := t.TempDir(), t.TempDir()
	for name, text := range map[string]string{
		"web": "#!/usr/bin/env sh\n", "dos": "#!/bin/sh\r\n", "plain": "date\n", "mac": "\xcf\xfa\xed\xfe\x0c\x00",
	} {
		if err := os.WriteFile(filepath.Join(folder, name), []byte(text), 0o755); err != nil {
			t.Fatal(err)
		}
	}
	const web = "\n[program:web]\ncommand="
	for _, c := range []struct{ text, want string }{
		{text: "prepare=./web && ./web", want: "shell=true in [app:shop]"},
		{text: "prepare=./web ci&&./web", want: "shell=true"},
		{text: "prepare_once=TOKEN=tiger ./web", want: "shell=true"},
		{text: "after=./web | cat", want: "shell=true"},
		{text: "[template:t]\ncheck=./web >x", want: "shell=true"},
		{text: "[notify:n]\ncommand=cd x", want: "shell=true"},
		{text: web + "./web :$PORT\nport=8000", want: "%(port)d, or set shell=true"},
		{text: web + "./web :$PORT\ndomain=a.test", want: "%(port)d, or set shell=true"},
		{text: web + "./web\ndomain=a.test\nready_timeout=5\nalive_period=2\nrequest_timeout=9"},
		{text: web + "./web\nrequest_timeout=9", want: "no effect without domain"},
		{text: web + "./web\ntakeover_check=./web || true", want: "shell=true"},
		{text: "shell=true" + web + "./web $HOME\nshell=false", want: "shell=true"},
		{text: "shell=true\nprepare=./plain && ./built" + web + "A=1 ./web \\\n  -p $PORT"},
		{text: "shell=true" + web + "./web\n  -p 1", want: "backslash"},
		{text: "shell=true" + web + "./web &", want: "background"},
		{text: "shell=true" + web + "cd x && gunicorn -D", want: "background"},
		{text: "shell=true\nprepare=./web &&", want: "cannot read"},
		{text: "prepare=./web ; ./web", want: "begins a comment"},
		{text: "shell=true" + web + "cd x && ./web | tee -a a.log", want: "a pipeline cannot stop gracefully"},
		{text: "shell=true\nprepare=./web | cat" + web + "./web | cat\nschedule=@daily"},
		{text: "shell=true" + web + "echo a | cat && ./web $(echo b | cat) '|'"},
		{text: "shell=true" + web + "echo a ; npm start", want: "begins a comment"},
		{text: "shell=true\nafter=echo a ; TOKEN=tiger make", want: "begins a comment"},
		{text: "shell=true\n[template:t]\ncheck=echo a ; make", want: "begins a comment"},
		{text: "shell=true" + web + "./web\npre_start=echo 'a ; b'", want: "begins a comment"},
		{text: "shell=true" + web + "echo source; ./web # the server\n  ; a whole line"},
		{text: web + "./web ; the server"},
		{text: "shell=true" + web + "source env && ./web", want: "source needs bash"},
		{text: "shell=true\nprepare=./web && [[ -f a ]]", want: "[[ needs bash"},
		{text: "shell=true\nprepare=set -eo pipefail; ./web", want: "pipefail needs bash"},
		{text: "gitignore=true" + web + "sh dist/s.sh", want: "gitignore=true has left it out, bring it back with exclude=!dist/;"},
		{text: "gitignore=true" + web + "./built", want: "exclude=!built;"},
		{text: web + `.\bin\start`, want: "write ./bin/start"},
		{text: "shell=true" + web + `./web && sh bin\start.sh`, want: "write bin/start.sh"},
		{text: web + `./web a\.b`},
		{text: "prepare=./gone", want: "no file gone"},
		{text: web + "sh gone.sh", want: "no file gone.sh"},
		{text: web + "%(here)s/dos", want: "Windows line ends"},
		{text: "shell=true" + web + "./mac", want: "mac is a program for macOS"},
		{text: "shell=true" + web + "./mac --port=$PORT", want: "mac is a program for macOS"},
		{text: "shell=true" + web + "./web && A=1 exec ./mac", want: "mac is a program for macOS"},
		{text: "shell=true" + web + "cd linux && ./mac"},
		{text: web + "./plain", want: "#!/bin/sh"},
		{text: web + outside + "/tool", want: "not on this machine"},
		{text: web + "no-such-tool", want: "there is no program"},
		{text: "environment=PASSWORD=tiger", want: "secret set shop PASSWORD"},
		{text: "environment=PATH=\"bin:$PATH\"", want: "not expanded"},
		{text: "prepare=./web" + web + "venv/bin/tool\ndirectory=build\nenv_files=.env"},
		{text: "prepare=./web" + web + outside + "/tool"},
		{text: "prepare=./web\nenvironment=PATH=\"venv/bin:/bin\"" + web + "tool"},
		{text: "prepare=./web" + web + "./nginx -c run/nginx.conf"},
		{text: "shared=bin/" + web + "bin/tool"},
	} {
		text := "[app:shop]\n" + c.text + "\n"
		doc, err := ini.Parse(config.AppFile, text)
		if err != nil {
			t.Fatal(err)
		}
		machine := ThisMachine()
		machine.Environ = []string{"PATH=/usr/bin:/bin"}
		app := App{Name: "shop", Document: doc, Text: []byte(text), Folder: folder, Code: machine.CodeIn(folder)}
		app.IsPacked = true
		app.Local = &config.App{Release: config.Release{Path: folder, UID: -1}}
		got := ""
		for _, f := range CheckApp(t.Context(), app, machine) {
			if f.Level == slog.LevelWarn {
				got += f.String() + "\n"
			}
		}
		if !strings.Contains(got, c.want) || c.want == "" && got != "" || strings.Contains(got, "tiger") {
			t.Errorf("%q: got the warnings %q, want %q and no password", c.text, got, c.want)
		}
	}
}
