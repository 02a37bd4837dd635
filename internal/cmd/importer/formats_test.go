package importer

import "testing"

func TestProcfile(t *testing.T) {
	check(t, []story{
		{"a simple command replaces the shell", files{"Procfile": "web: A=1 bin/web $PORT 2>&1\n"}, "",
			"command=/bin/sh -c 'A=1 exec bin/web $PORT 2>&1'"},
		{"the shell waits for its children", files{"Procfile": "web: a ; b\n"}, "",
			"command=/bin/sh -c 'trap exit INT TERM; a ''; b'"},
		{"echo stays that of the shell", files{"Procfile": "web: echo a\n"}, "", "!exec"},
		{"release", files{"Procfile": "release: a\nweb: b\n"}, "", "; differs: release\nautorestart=false\ndepends_on="},
		{"a value of several lines", files{"Procfile": "web: a\n", ".env": "A=1\nKEY=\"secret\nmore\"\n"}, "",
			"; differs: .env=\nenv_files=DIR/.env\n!secret"},
	})
}

func TestCrontab(t *testing.T) {
	check(t, []story{
		{"input", files{"jobs": `@daily /bin/cat a\%b%one%two`}, "", "command=/bin/sh -c 'printf %%s '\\''one\n    two"},
		{"variables count from their line on", files{"jobs": "SHELL = /bin/bash\nCRON_TZ=UTC\n@daily a *\nA=1\n"}, "",
			"command=/bin/bash -c 'exec a *'\nschedule_timezone=UTC\n!A=\"1\""},
		{"names", files{"jobs": "@daily cd /a && php artisan run\n@hourly php artisan x\n"}, "",
			"process_name=artisan\nprocess_name=artisan-2"},
		{"a job that is turned off", files{"jobs": "0 0 31 2 * a\n"}, "", "autostart=false\n; left out: cron job"},
		{"a copy of a system crontab", files{"jobs": "@reboot root /bin/a\n"}, "", "command=/bin/a\n!schedule"},
	})
}

func TestPM2(t *testing.T) {
	const entry = `{"name": "a", "pm_exec_path": "/my app/a.js", "pm_cwd": "/", "filter_env": [], "pm_id": 1, "windir": "x",
		"env": {"windir": "x", "SSH_TTY": "y", "pm_id": 1}}`
	check(t, []story{
		{"a dump", files{"dump.pm2": "[" + entry + "," + entry + "]"}, "",
			"command=node '/my app/a.js'\nnumprocs=2\nenvironment=windir=\"x\",NODE_APP\n!left out"},
		{"npm", files{"a.json": `{"script": "npm", "args": "run 'a b'", "cron_restart": "0 8 * * *"}`}, "",
			"command=npm run 'a b'\nschedule=0 8 * * *\noverlap=replace\nautostart=true\nautorestart=true"},
		{"cluster", files{"a.yml": "apps:\n- script: a.js\n  instances: 2\n  wait_ready: true\n  env_test: {A: secret}\n"}, "",
			"; differs: instances\n; differs: wait_ready\nstartsecs=3\n; left out: env_test\n!secret"},
		{"JavaScript in a folder", files{"ecosystem.config.js": "", "package.json": `{"scripts": {}}`}, "",
			"; left out: file=ecosystem.config.js"},
	})
}

func TestCompose(t *testing.T) {
	project := func(text string) files { return files{"process-compose.yml": text, ".env": "KEY=secret\n"} }
	check(t, []story{
		{"variables stay in their file", project("processes:\n a:\n  command: a $$B\n  environment: ['B=${KEY}']\n"), "",
			"command=bash -c 'export B=\"${KEY}\"; exec a $B'\nenv_files=DIR/.env\n!secret"},
		{"anchors and vars", project("vars: {N: 1}\nx-a: &a {command: 'a {{.N}}', is_tty: true}\nprocesses:\n a: {<<: *a}\n"),
			"", "command=bash -c 'exec a 1'\n; left out: is_tty"},
		{"probes", project("processes:\n a:\n  command: a\n  ready_log_line: up (1)\n" +
			"  liveness_probe: {exec: {command: /bin/b}, period_seconds: 2, http_header: x}\n"), "",
			"ready_check=log:up \\(1\\)\nalive_check=/bin/b\nalive_period=2\nalive_timeout=1\n; left out: liveness_probe.http_"},
	})
}

func TestServiceFolders(t *testing.T) {
	check(t, []story{
		{"runit", files{"a/run": "", "a/finish": "", "a/log/run": "exec svlogd -tt main\n", "a/log/main/x": "", "b/run": ""},
			"", "[program:b]\npost_stop=\nstdout_logfile=DIR/a/log/main/a.log\nlog_format=time\n!256"},
		{"beside another format", files{"a/run": "", "a/jobs": "@daily b\n"}, "a", "[program:a]\n[group:jobs]"},
		{"s6", files{"a/run": "", "a/notification-fd": "3\n", "a/down-signal": "SIGHUP\n", "a/timeout-kill": "5000"}, "a",
			"stopsignal=SIGHUP\nstopwaitsecs=5\n; left out: notification-fd=3"},
	})
}

func TestPlugins(t *testing.T) {
	with := func(command string) files {
		return files{"a.conf": "[program:a]\ncommand=/bin/a ; stays\n[group:g]\nprograms=a\n" +
			"[eventlistener:l]\nevents=TICK_60\ncommand=" + command + "\n"}
	}
	const stays = "; left out: \n[eventlistener:l]\n!memory_restart=\n!alive_check="
	check(t, []story{
		{"the lower limit counts", with("memmon -c -p g:a=1MB -a 2MB"), "",
			"command=/bin/a ; stays\nmemory_restart=1MB\n!2MB\n!eventlistener"},
		{"a limit without a flag", with("memmon -p a=1MB b=2MB"), "", stays},
		{"a program of another file", with("memmon -p a=1MB -p b=2MB"), "", stays},
		{"a check of the body", with("httpok -p a -b ok http://localhost/"), "", stays},
		{"tcp", with("/bin/supervisor_tcp_check -n x -g g -p 80 -r 1"), "",
			"alive_check=tcp://127.0.0.1:80\nalive_period=60\nalive_failures=2"},
		{"crashmail", with("crashmail -p a -m ops@example.com"), "", "[notify:l]\nwhen=exited\nnames=a"},
		{"fatalmailbatch", with("fatalmailbatch --toEmail=a@b -p secret"), "", "when=fatal\ngather=60\n!secret"},
		{"indented sections", files{"a.conf": "  [program:a]\n  command=a\n  dependent_startup=true\n  [program:b]\n"}, "",
			"  autostart=true\n!dependent"},
		{"an included file needs the listener", files{"d/b.ini": "[program:b]\ndependent_startup=true\n",
			"a.conf": "[include]\nfiles=d/*\n[eventlistener:l]\ncommand=python3 -m supervisord_dependent_startup\n"}, "", stays},
	})
}
