package crontab_test

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cli/importer/importertest"
)

func TestCrontab(t *testing.T) {
	importertest.Check(t, []importertest.Case{
		{Name: "input", Files: importertest.Files{"jobs": `@daily /bin/cat a\%b%one%two`},
			Want: "command=/bin/sh -c 'printf %%s '\\''one\n    two"},
		{Name: "variables count from their line on",
			Files: importertest.Files{"jobs": "SHELL = /bin/bash\nCRON_TZ=UTC\n@daily a *\nA=1\n"},
			Want:  "command=/bin/bash -c 'exec a *'\nschedule_timezone=UTC\n!A=\"1\""},
		{Name: "names", Files: importertest.Files{"jobs": "@daily cd /a && php artisan run\n@hourly php artisan x\n"},
			Want: "process_name=artisan\nprocess_name=artisan-2"},
		{Name: "a job that is turned off", Files: importertest.Files{"jobs": "0 0 31 2 * a\n"},
			Want: "autostart=false\n; left out: cron job"},
		{Name: "a copy of a system crontab", Files: importertest.Files{"jobs": "@reboot root /bin/a\n"},
			Want: "command=/bin/sh -c 'exec /bin/a'\n!schedule"},
	})
}
