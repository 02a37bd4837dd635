package runit_test

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

func TestServiceFolders(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "runit", Files: importertest.Files{"a/run": "", "a/finish": "", "a/log/run": "exec svlogd -tt main\n",
			"a/log/main/x": "", "b/run": ""},
			Want: "[program:b]\npost_stop=\nstdout_logfile=DIR/a/log/main/a.log\nlog_format=time\n!256"},
		{Name: "beside another format", Files: importertest.Files{"a/run": "", "a/jobs": "@daily b\n"}, Args: "a",
			Want: "[program:a]\n[group:jobs]"},
		{Name: "s6", Files: importertest.Files{"a/run": "", "a/notification-fd": "3\n", "a/down-signal": "SIGHUP\n",
			"a/timeout-kill": "5000"}, Args: "a",
			Want: "stopsignal=SIGHUP\nstopwaitsecs=5\n; left out: notification-fd=3"},
	})
}
