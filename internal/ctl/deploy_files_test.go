package ctl

import (
	"fmt"
	"io"
	"net/http"
	"os"
	"strings"
	"testing"
)

func TestDeployGitignore(t *testing.T) {
	for _, option := range []string{"", "gitignore=false", "gitignore=true"} {
		files := map[string]string{
			"supvisors.conf": "[app:shop]\nexclude=!dist/a\n" + option,
			".gitignore":     "*.conf\ndist/\n", "dist/a": "a", "dist/b": "b",
		}
		enterFolder(t, files)
		_, _, body := captureUpload(t, "")
		if option == "gitignore=true" {
			delete(files, "dist/b")
		}
		checkPacked(t, body, files)
	}
}

func TestDeployWarnsOfFiles(t *testing.T) {
	url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		io.WriteString(w, `{"version": 1}`)
	})
	files := map[string]string{".gitignore": "*.o\nvenv/\n*.key\n", "venv/a": "", "venv/b": "", "z.key": "", ".env": ""}
	for i := range 40 {
		files[fmt.Sprint(i, ".o")] = ""
	}
	enterFolder(t, files)
	for _, test := range []struct {
		options, want string // An empty want means that there must be no warning.
		isArchive     bool
	}{
		{options: "exclude=*.O,*.KEY", want: "case-sensitive: z.key, 0.o"},
		{options: "exclude=*.O,*.KEY", want: "and 11 more"},
		{want: ".env is uploaded"},
		{options: "gitignore=false"},
		{options: "gitignore=true\nexclude=!venv/a"},
		{options: "exclude=*.o,venv,\n  *.key, my\\ notes\n  .env"},
		{options: "gitignore=true\nexclude=!dist/", want: "!dist/ brings back no file"},
		{options: "exclude=venv/,!venv/a", want: "!venv/a has no effect"},
		{options: "exclude=\n  .env\n  a,b", want: "the patterns a and b"},
		{options: "exclude=*,cover", want: "the patterns * and cover"},
		{options: "exclude=*.{a,b}", want: "supvisors.conf:2"},
		{options: "exclude=.env *.o", want: "is one pattern"},
		{options: `exclude=".env"`, want: "remove the quotes"},
		{options: "exclude=*.KEY,Venv/", want: "uploaded because exclude is case-sensitive: venv, z.key;"},
		{options: "gitignore=false\nexclude=*.KEY,!z.key"},
		{options: "gitignore=true\nexclude=*.KEY"},
		{options: "exclude=./.env", want: "matches nothing"},
		{options: `exclude=venv\a`, want: "backslash"},
		{options: "exclude=.env", isArchive: true, want: "exclude has no effect on an archive"},
		{options: "gitignore=true", isArchive: true, want: "gitignore=true has no effect on an archive"},
		{options: "gitignore=false", isArchive: true},
	} {
		write(t, "supvisors.conf", "[app:shop]\n"+test.options)
		source, stdin := ".", ""
		if test.isArchive {
			source, stdin = "-", zipFolder(t)
		}
		got := runWith(t, stdin, "-s", url, "deploy", source, "--plan")
		if got.exit != 0 || !strings.Contains(got.errOut, test.want) || test.want == "" && got.errOut != "" {
			t.Errorf("%q: got %+v, want status 0 and the warning %q", test.options, got, test.want)
		}
	}
}

func TestDeployRefusesServedIgnoredFiles(t *testing.T) {
	url := deployServer(t, func(w http.ResponseWriter, r *http.Request) {
		io.Copy(io.Discard, r.Body)
		io.WriteString(w, `{"version": 1}`)
	})
	enterFolder(t, map[string]string{
		".gitignore": "*.sql\n.cache\ndist/\n/out/*\nlocal.*\n",
		"index.html": "", "dump.sql": "", "dist/index.html": "", "out/index.html": "",
		"public/index.html": "", "public/.cache": "", "public/local.php": "", "public/local.conf": "[app:test]",
		"docs/index.html": "", "docs/local.env": "", "linked/index.html": "",
	})
	for link, target := range map[string]string{"linked/data": "../dump.sql", "built": "dist"} {
		if err := os.Symlink(target, link); err != nil {
			t.Fatal(err)
		}
	}
	for _, test := range []struct {
		options, static, want string // An empty want means that the deploy must pass.
	}{
		{static: ".", want: "dump.sql"},
		{static: "%(here)s/docs/", want: "docs/local.env"},
		{static: "linked", want: "dump.sql"},
		{static: "docs\nenv_files=docs/local.env"},
		{static: "public/"},
		{static: "dist/"},
		{static: "out"},
		{static: "built"},
		{static: ".", options: "gitignore=true"},
		{static: ".", options: "gitignore=false"},
		{static: "docs", options: "exclude=local.env"},
	} {
		write(t, "supvisors.conf", "[app:shop]\n"+test.options+"\n[program:web]\nstatic="+test.static)
		got := runWith(t, "", "-s", url, "deploy", ".", "--plan")
		if (got.exit != 0) != (test.want != "") || !strings.Contains(got.out+got.errOut, test.want) {
			t.Errorf("%+v: got %+v", test, got)
		}
	}
}
