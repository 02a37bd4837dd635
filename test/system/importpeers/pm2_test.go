package importpeers

import (
	"fmt"
	"os"
	"testing"
	"time"
)

// pm2Variables are the settings and the state that PM2 also exports to each process. The import passes on only name.
var pm2Variables = []string{
	"PM2_*", "pm_*", "NODE_CHANNEL_*", "NODE_UNIQUE_ID", "unique_id", "created_at", "status", "restart_time",
	"unstable_restarts", "vizion*", "km_link", "namespace", "username", "cwd", "exec_*", "instance*", "increment_var",
	"merge_logs", "auto*", "treekill", "windowsHide", "kill_retry_time", "pmx", "port", "cron_restart", "version",
	"SILENT", "_", "_pm2_version", "axm_*", "args", "node_args", "env", "watch",
	// PM2 sets a variable with the name of each app to its module configuration.
	"www", "cluster", "line", "probe", "index", "bot",
}

// pm2Scripts run the probe with the arguments and the input that they get.
var pm2Scripts = map[string]string{
	"bin/www": `const [probe, ...role] = "@SERVER@".split(" ");
		require("child_process").spawn(probe, [...role, ...process.argv.slice(2)], {stdio: [0, 1, 2]});`,
	"bot/bot.py":    "import os, sys\nwords = '@SERVER@'.split()\nos.execv(words[0], words + sys.argv[1:])\n",
	"shop/index.sh": `exec @SERVER@ "$@"`,
	"blog/index.sh": `exec @SERVER@ "$@"`,
}

// A pm2Site is a site whose folder "apps" has pm2Scripts and the home of its own PM2.
type pm2Site struct {
	*site
	pm2 string
}

func newPM2Site(t *testing.T) pm2Site {
	t.Helper()
	pm2 := findPeer(t, "pm2", "npm install --global pm2")
	t.Parallel()
	s := pm2Site{site: newSite(t), pm2: pm2}
	s.writeFiles("apps", pm2Scripts)
	// Without this file, PM2 reports its first use to a server.
	s.writeFiles("apps", map[string]string{".pm2/touch": ""})
	return s
}

// callPM2 runs PM2 in a folder of the site, with all its calls to the network turned off.
func (s pm2Site) callPM2(folder string, args ...string) {
	s.T.Helper()
	cmd := s.userCommand(folder, s.pm2, args...)
	cmd.Env = append(cmd.Env, "PM2_HOME="+s.Path("apps/.pm2"), "PM2_DISCRETE_MODE=true",
		"PM2_DISABLE_VERSION_CHECK=true", "PM2_NO_INTERACTION=true")
	if out, err := cmd.CombinedOutput(); err != nil {
		s.T.Fatalf("pm2 %q: %v\n%s", args, err, out)
	}
}

// distantSchedule returns a cron expression that is not due for months.
func distantSchedule() string { return fmt.Sprintf("0 0 1 %d *", time.Now().AddDate(0, 6, 0).Month()) }

func TestPM2Ecosystem(t *testing.T) {
	s := newPM2Site(t)
	s.writeFiles("apps", map[string]string{"ecosystem.config.json": `{apps: [
		// PM2 reads this file as JavaScript.
		{script: 'bin/www', args: "www 'two words' --name=\"a b\" $HOME 100%", port: 3000, env: {PORT: 1, MODE: "a b"}},
		{script: "bin/www", name: "cluster", args: ["cluster"], instances: 1},
		{script: "@SERVER@ line $MODE *", name: "line", args: "ignored", env: {MODE: "c d"}},
		{script: "@DIR@/probe", args: "play server binary", instances: 2},
		{script: "shop/index.sh", args: "off", autostart: false},
		// This app is the last, because PM2 leaks its cwd into the PWD of later ones.
		{script: "bot.py", cwd: "@DIR@/apps/bot", args: ["bot"], cron_restart: "` + distantSchedule() + `"},
	]}`})
	s.callPM2("apps", "start", "ecosystem.config.json")
	const probes = 6
	peer := s.collect(probes)
	s.startImported("apps/ecosystem.config.json")
	compare(t, peer, s.collect(probes), pm2Variables...)
}

func TestPM2Dump(t *testing.T) {
	s := newPM2Site(t)
	s.callPM2("apps/shop", "start", "index.sh", "--instances", "2", "--", "shop")
	s.callPM2("apps/blog", "start", "index.sh", "--", "blog")
	s.callPM2("apps/bot", "start", "bot.py", "--", "bot")
	s.callPM2("apps", "start", "bin/www", "--cron-restart", distantSchedule(), "--", "stopped")
	s.callPM2("apps", "stop", "www")
	s.callPM2("apps", "save")
	const probes = 4
	s.collect(probes)
	s.check(os.Remove(s.Path("apps/.pm2/pm2.pid")))
	s.callPM2("apps", "resurrect")
	peer := s.collect(probes)
	s.startImported("apps/.pm2/dump.pm2")
	compare(t, peer, s.collect(probes), pm2Variables...)
}
