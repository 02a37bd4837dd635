package procfile_test

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cmd/importer/importertest"
)

func TestProcfile(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "a simple command replaces the shell",
			Files: importertest.Files{"Procfile": "web: A=1 bin/web $PORT 2>&1\n"},
			Want:  "command=/bin/sh -c 'A=1 exec bin/web $PORT 2>&1'"},
		{Name: "the shell waits for its children", Files: importertest.Files{"Procfile": "web: a ; b\n"},
			Want: "command=/bin/sh -c 'trap exit INT TERM; a ''; b'"},
		{Name: "echo stays that of the shell", Files: importertest.Files{"Procfile": "web: echo a\n"}, Want: "!exec"},
		{Name: "release", Files: importertest.Files{"Procfile": "release: a\nweb: b\n"},
			Want: "; differs: release\nautorestart=false\ndepends_on="},
		{Name: "a value of several lines",
			Files: importertest.Files{"Procfile": "web: a\n", ".env": "A=1\nKEY=\"secret\nmore\"\n"},
			Want:  "; differs: .env=\nenv_files=DIR/.env\n!secret"},
	})
}
