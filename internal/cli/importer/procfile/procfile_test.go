package procfile_test

import (
	"os"
	"os/user"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

type files = importertest.Files

// TestDefaults has a case for each row of the table in internal/cli/importer/defaults.md. TestUser covers the user.
func TestDefaults(t *testing.T) {
	tools := t.TempDir()
	if err := os.WriteFile(filepath.Join(tools, "bundle"), nil, 0o755); err != nil {
		t.Fatal(err)
	}
	t.Setenv("PATH", tools)
	plain := files{"Procfile": "web: a\nworker: b\n"}
	importertest.Check(t, []importertest.Case{
		{Name: "start", Files: plain,
			Want: "process_name=web\nprocess_name=worker\n!autostart\n!; differs\n!; left out"},
		{Name: "stdin", Files: plain, Want: "stdin=null"},
		{Name: "stdin in development", Files: files{"Procfile.dev": "css: a --watch\n"}, Want: "!stdin"},
		{Name: "output", Files: plain, Want: "redirect_stderr=true"},
		{Name: "shell", Files: plain, Want: "command=/bin/sh -c 'exec a'"},
		{Name: "ports", Files: files{"Procfile": "web: a\nworker: b\n", ".env": "HOME=/\nUSER=a\nLOGNAME=a\n"},
			Want: "environment=PORT=\"5000\",PS=\"web.1\"\nenvironment=PORT=\"5100\",PS=\"worker.1\"\n" +
				"env_files=DIR/.env"},
		{Name: "a command outside the system's PATH", Files: files{"Procfile": "web: A=1 bundle exec puma\n",
			".env": "HOME=/\nUSER=a\nLOGNAME=a\n"},
			Want: `environment=PORT="5000",PS="web.1",PATH="` + tools + ":/usr/local/sbin:"},
		{Name: "PATH in .env", Files: files{"Procfile": "web: bundle exec puma\n", ".env": "PATH=/opt\n"},
			Want: "!PATH="},
		{Name: "working folder", Files: plain, Want: "directory=DIR\n"},
		{Name: "restart", Files: plain, Want: "; the daemon restarts a program\nautorestart=true\nstartretries=999999"},
		{Name: "stop", Files: plain, Want: "stopwaitsecs=5\nstopasgroup=true\nkill_tree=true\n!stopsignal"},
	})
}

func TestUser(t *testing.T) {
	path := filepath.Join(t.TempDir(), "Procfile")
	if err := os.WriteFile(path, []byte("web: a\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	owner, err := user.Current()
	if os.Getuid() == 0 {
		owner, err = user.LookupId("1")
		if err == nil {
			err = os.Chown(path, 1, 1)
		}
	}
	if err != nil {
		t.Fatal(err)
	}
	importertest.Check(t, []importertest.Case{
		{Name: "the owner of the file", Args: path,
			Want: "user=" + owner.Username + "\nenvironment=HOME=\"" + owner.HomeDir + "\",LOGNAME=\n!differs"},
		{Name: "the user of .foreman", Files: files{"Procfile": "web: a\n", ".foreman": "user: nobody\n"},
			Want: "user=nobody\n!differs"},
	})
}

func TestLines(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "a simple command replaces the shell", Files: files{"Procfile": "web: A=1 bin/web $PORT 2>&1\n"},
			Want: "command=/bin/sh -c 'A=1 exec bin/web $PORT 2>&1'"},
		{Name: "the shell waits for its children", Files: files{"Procfile": "web: a ; b\n"},
			Want: "command=/bin/sh -c 'trap exit INT TERM; a ''; b'"},
		{Name: "echo stays that of the shell", Files: files{"Procfile": "web: echo a\n"}, Want: "!exec"},
		{Name: "release", Files: files{"Procfile": "release: a\nweb: b\n"},
			Want: "; differs: release\nautorestart=false\ndepends_on="},
		{Name: "a repeated name", Files: files{"Procfile": "web: a\nweb: b\n"},
			Want: "; left out: web=a: line 2\ncommand=/bin/sh -c 'exec b'\n!5000"},
		{Name: "lines that foreman ignores", Files: files{"Procfile": " web: a\nweb.2: b\n"},
			Want: "; differs: web=a: foreman ignores\n; differs: web.2=b: foreman ignores"},
		{Name: "an empty file", Files: files{"Procfile": "# web: a\n"}, Want: "; left out: file=Procfile: "},
	})
}

func TestSubstitution(t *testing.T) {
	with := func(line string) files {
		return files{"Procfile": "web: " + line + "\n", ".env": "DB_URL=x\nDB=secret\nURL=a&secret\n"}
	}
	importertest.Check(t, []importertest.Case{
		{Name: "in single quotes", Files: with(`a '$DB $OTHER'`),
			Want: `command=/bin/sh -c 'exec a '\'''\''"$DB"'\'' $OTHER'\'''` + "\n!secret\n!differs"},
		{Name: "an apostrophe in double quotes", Files: with(`a "it's $DB" $DB_URL "$URL"`),
			Want: "!\"$DB\"\n!differs"},
		{Name: "the beginning of a longer name", Files: with("a $DB_HOST"),
			Want: "; differs: web=a $DB_HOST: foreman replaces $DB within $DB_HOST"},
		{Name: "after a backslash", Files: with(`a \$PORT`),
			Want: `; differs: web=a \$PORT: foreman replaces $PORT even`},
		{Name: "shell syntax in a value", Files: with("a $URL"), Want: "; differs: web=a $URL: under foreman\n!secret"},
	})
}

func TestEnvFile(t *testing.T) {
	with := func(text string) files { return files{"Procfile": "web: a\n", ".env": text} }
	const differs = "; differs: .env=DIR/.env: unlike the daemon, foreman\nenv_files=DIR/.env\n!secret"
	importertest.Check(t, []importertest.Case{
		{Name: "the same values", Files: with("# a\nA='b c'\n\nB=\"d\\ne\\\"\"\nC=\nD=f#g\n"), Want: "!differs"},
		{Name: "a value of several lines", Files: with("A=1\nKEY=\"secret\nmore\"\n"), Want: differs},
		{Name: "export", Files: with("A=1\nexport KEY=secret\n"), Want: differs},
		{Name: "a comment after a value", Files: with("A=1\nKEY=secret # note\n"), Want: differs},
	})
}

func TestOptions(t *testing.T) {
	with := func(text string) files {
		return files{"Procfile": "web: a\nworker: b\n", ".foreman": text, ".env": "PORT=4000\n",
			"a.env": "", "b.env": ""}
	}
	importertest.Check(t, []importertest.Case{
		{Name: "port", Files: with("port: 3000\ncolor: true\n"), Want: "!\"4000\"\n!\"5000\"\n!; differs\n!; left out"},
		{Name: "several processes", Files: with("formation: all=1, web=2\n"),
			Want: "process_name=web\nprocess_name=web-2\n!autostart"},
		{Name: "a line that the formation lacks", Files: with("formation: web=1\n"), Want: "autostart=false"},
		{Name: "a wrong formation", Files: with("formation: web=1000000\n"), Want: "; left out: formation=\n!web-2"},
		{Name: "no release", Files: files{"Procfile": "release: a\nweb: b\n", ".foreman": "formation: web=1\n"},
			Want: "!depends_on\n!differs"},
		{Name: "env", Files: with("env: a.env,b.env\n"), Want: "env_files=DIR/a.env, DIR/b.env\n!DIR/.env\n!4000"},
		{Name: "a missing env file", Files: with("env: c.env\n"),
			Want: "; differs: .env=DIR/c.env: c.env: cannot read"},
		{Name: "timeout", Files: with("timeout: 30\n"), Want: "stopwaitsecs=30\n!stopwaitsecs=5"},
		{Name: "root", Files: with("root: /\nprocfile: Procfile\n"), Want: "directory=/\n!directory=DIR\n!differs"},
		{Name: "another Procfile", Files: with("procfile: Procfile.dev\n"), Want: "; differs: procfile=Procfile.dev"},
		{Name: "an unknown option", Files: with("concurrency: web=2\n"), Want: "; left out: concurrency=web=2"},
	})
	out, _, _ := importertest.Run(t, with("port: 3000\nformation: all=2\n"), "Procfile")
	for _, want := range []string{`PORT="3000",PS="web.1"`, `PORT="3001",PS="web.2"`, `PORT="3101",PS="worker.2"`} {
		if !strings.Contains(out, want) {
			t.Errorf("want %s in\n%s", want, out)
		}
	}
	for text, want := range map[string]string{"port: 1\nport: 2\n": ".foreman:2: ", "-p 3000\n": ".foreman:1: "} {
		_, stderr, status := importertest.Run(t, with(text), "Procfile")
		if status != 2 || !strings.HasPrefix(stderr, want) {
			t.Errorf("%q: got status %d and %q, want 2 and %q", text, status, stderr, want)
		}
	}
}

func TestMisspeltFormation(t *testing.T) {
	importertest.Check(t, []importertest.Case{{
		Files: importertest.Files{"Procfile": "web: a\nworker: b\n", ".foreman": "formation: web=1,wroker=1\n"},
		Args:  "Procfile",
		Want:  "; left out: formation=web=1,wroker=1: the Procfile has no line for wroker.",
	}})
}
