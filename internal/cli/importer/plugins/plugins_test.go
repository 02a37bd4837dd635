package plugins_test

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

func TestPlugins(t *testing.T) {
	with := func(command string) importertest.Files {
		return importertest.Files{"a.conf": "[program:a]\ncommand=/bin/a ; stays\n[group:g]\nprograms=a\n" +
			"[eventlistener:l]\nevents=TICK_60\ncommand=" + command + "\n"}
	}
	const stays = "; left out: \n[eventlistener:l]\n!memory_restart=\n!alive_check="
	importertest.Check(t, []importertest.Case{
		{Name: "the lower limit counts", Files: with("memmon -c -p g:a=1MB -a 2MB"),
			Want: "command=/bin/a ; stays\nmemory_restart=1MB\n!2MB\n!eventlistener"},
		{Name: "a limit without a flag", Files: with("memmon -p a=1MB b=2MB"), Want: stays},
		{Name: "a program of another file", Files: with("memmon -p a=1MB -p b=2MB"), Want: stays},
		{Name: "a check of the body", Files: with("httpok -p a -b ok http://localhost/"), Want: stays},
		{Name: "tcp", Files: with("/bin/supervisor_tcp_check -n x -g g -p 80 -r 1"),
			Want: "alive_check=tcp://127.0.0.1:80\nalive_period=60\nalive_failures=2"},
		{Name: "crashmail", Files: with("crashmail -p a -m ops@example.com"), Want: "[notify:l]\nwhen=exited\nnames=a"},
		{Name: "fatalmailbatch", Files: with("fatalmailbatch --toEmail=a@b -p secret"),
			Want: "when=fatal\ngather=60\n!secret"},
		{Name: "indented sections",
			Files: importertest.Files{"a.conf": "  [program:a]\n  command=a\n  dependent_startup=true\n  [program:b]\n"},
			Want:  "  autostart=true\n!dependent"},
		{Name: "an included file needs the listener",
			Files: importertest.Files{"d/b.ini": "[program:b]\ndependent_startup=true\n",
				"a.conf": "[include]\nfiles=d/*\n[eventlistener:l]\ncommand=python3 -m supervisord_dependent_startup\n"},
			Want: stays},
	})
}
