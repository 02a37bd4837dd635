package pm2_test

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cmd/importer/importertest"
)

func TestPM2(t *testing.T) {
	const entry = `{"name": "a", "pm_exec_path": "/my app/a.js", "pm_cwd": "/", "filter_env": [], "pm_id": 1, "windir": "x",
		"env": {"windir": "x", "SSH_TTY": "y", "pm_id": 1}}`
	importertest.Check(t, []importertest.Case{
		{Name: "a dump", Files: importertest.Files{"dump.pm2": "[" + entry + "," + entry + "]"},
			Want: "command=node '/my app/a.js'\nnumprocs=2\nenvironment=windir=\"x\",NODE_APP\n!left out"},
		{Name: "npm", Files: importertest.Files{"a.json": `{"script": "npm", "args": "run 'a b'", "cron_restart": "0 8 * * *"}`},
			Want: "command=npm run 'a b'\nschedule=0 8 * * *\noverlap=replace\nautostart=true\nautorestart=true"},
		{Name: "cluster", Files: importertest.Files{"a.yml": "apps:\n- script: a.js\n  instances: 2\n  wait_ready: true\n  env_test: {A: secret}\n"},
			Want: "; differs: instances\n; differs: wait_ready\nstartsecs=3\n; left out: env_test\n!secret"},
		{Name: "JavaScript in a folder",
			Files: importertest.Files{"ecosystem.config.js": "", "package.json": `{"scripts": {}}`},
			Want:  "; left out: file=ecosystem.config.js"},
	})
}
