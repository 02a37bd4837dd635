package runit_test

import (
	"os"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer"
	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

type files = importertest.Files

// TestDefaults has a case for each row in internal/cli/importer/defaults.md, except those that need links or other owners.
func TestDefaults(t *testing.T) {
	plain := files{"a/run": ""}
	const s6Script = "#!/usr/bin/execlineb\n"
	importertest.Check(t, []importertest.Case{
		{Name: "it starts", Files: plain, Want: "!autostart\n!; differs\n!; left out"},
		{Name: "down", Files: files{"a/run": "", "a/down": ""}, Want: "autostart=false\n!; differs"},
		{Name: "not linked", Files: files{"etc/sv/a/run": "", "etc/service/b/run": ""}, Args: "etc/sv",
			Want: "autostart=false\n; differs: autostart=false: DIR/etc/service has no link"},
		{Name: "no scan folder", Files: files{"etc/sv/a/run": ""}, Args: "etc/sv", Want: "!autostart"},
		{Name: "input", Files: plain, Want: "stdin=null"},
		{Name: "command and working folder", Files: plain, Want: "command=DIR/a/run\ndirectory=DIR/a\n!run a"},
		{Name: "s6 passes the name", Files: files{"a/run": s6Script}, Want: "command=DIR/a/run a"},
		{Name: "restart", Files: plain,
			Want: "autorestart=true\nstartsecs=0\nstartretries=999999\nrestart_delay=1\n!restart_limit"},
		{Name: "stop", Files: plain, Want: "stopwaitsecs=999999\n!stopsignal\n!stopasgroup\n!kill_tree"},
		{Name: "finish of runit", Files: files{"a/run": "", "a/finish": ""}, Want: "hook_timeout=999999"},
		{Name: "finish of s6", Files: files{"a/run": s6Script, "a/finish": "exit 125\n"},
			Want: "hook_timeout=5\n; differs: finish="},
		{Name: "a missing log folder", Files: files{"a/run": "", "a/log/run": "exec svlogd main\n"},
			Want: "; left out: log/run"},
	})
}

// importAgain imports a path in the working directory of an earlier importertest.Run.
func importAgain(path string) string {
	var out strings.Builder
	importer.Main([]string{path}, &out, &out)
	return out.String()
}

func TestLinkedServiceStarts(t *testing.T) {
	importertest.Run(t, files{"etc/sv/a/run": "", "etc/service/b/run": ""}, "etc/sv")
	if err := os.Symlink("../sv/a", "etc/service/other-name"); err != nil {
		t.Fatal(err)
	}
	if got := importAgain("etc/sv"); !strings.Contains(got, "[program:a]") || strings.Contains(got, "autostart") {
		t.Errorf("want a program that starts, got\n%s", got)
	}
}

func TestUser(t *testing.T) {
	if os.Getuid() != 0 {
		t.Skip("needs root")
	}
	const daemonUID = 1
	for _, c := range []struct {
		name, owned string
		given       files
		wantUser    bool
	}{
		{name: "the owner of run", owned: "a/run", given: files{"a/run": ""}, wantUser: true},
		{name: "the supervisor of a user", owned: "a/supervise/lock",
			given: files{"a/run": "", "a/supervise/lock": ""}, wantUser: true},
		{name: "the supervisor of root", owned: "a/run", given: files{"a/run": "", "a/supervise/lock": ""}},
	} {
		t.Run(c.name, func(t *testing.T) {
			importertest.Run(t, c.given, "a")
			if err := os.Chown(c.owned, daemonUID, daemonUID); err != nil {
				t.Fatal(err)
			}
			got := importAgain("a")
			if strings.Contains(got, "\nuser=") != c.wantUser || strings.Contains(got, "HOME=") != c.wantUser {
				t.Errorf("want a user and its variables: %t, got\n%s", c.wantUser, got)
			}
		})
	}
}

func TestHiddenServiceDoesNotStart(t *testing.T) {
	importertest.Check(t, []importertest.Case{{
		Files: importertest.Files{"service/.a/run": "#!/bin/sh\n"},
		Args:  "service/.a",
		Want:  "autostart=false\n; differs: autostart=false: the name of the service begins with a dot",
	}})
}
