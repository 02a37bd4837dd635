package config

import (
	"cmp"
	"errors"
	"strings"
	"testing"
)

func TestCheckOperatorChange(t *testing.T) {
	const (
		web      = "[program:web]\ncommand=web\n"
		other    = "[program:other]\ncommand=web\n"
		defaults = "[program-default]\n"
		proxy    = "[program:proxy]\nuser=root\ncommand=proxy\n"
		log      = "stdout_logfile=/logs/%(ENV_A)s\n"
		socket   = "sockets=tcp://127.0.0.1:%(port)d\n"
		state    = "state_directory=%(program_name)s\n"
	)
	for _, tc := range []struct{ admin, proposed, refused string }{
		{admin: web, proposed: "prepare=make\n" + web + "replicas=9\nenvironment=A=1\ndepends_on=other\n" + other},
		{admin: web, proposed: web + "ready_check=http://127.0.0.1:%(port)d/\nport=8000\nprotect=true\nuser=www"},
		{admin: web, proposed: "path=/other\n" + web, refused: "path"},
		{admin: "nodes=a\n", proposed: "", refused: "nodes"},
		{admin: web, proposed: "maxbytes=11GB\n", refused: "maxbytes"},
		{admin: web, proposed: web + "user=root", refused: "user"},
		{admin: web, proposed: web + defaults + "user=root", refused: "user"},
		{admin: web, proposed: web + proxy, refused: "user"},
		{admin: web, proposed: web + "future_option=1", refused: "future_option"},
		{admin: web, proposed: web + "[notify:n]\ncommand=x", refused: "notify:n"},
		{admin: web, proposed: web + "[eventlistener:e]\ncommand=x", refused: "eventlistener:e"},
		{admin: web, proposed: web + "depends_on=blog:*", refused: "depends_on"},
		{admin: web, proposed: web + "alive_check=UNIX:///a.sock", refused: "alive_check"},
		{admin: web, proposed: web + "alive_check=%(ENV_A)s", refused: "alive_check"},
		{admin: web, proposed: web + "rlimit_nofile=9", refused: "rlimit_nofile"},
		{admin: web + "rlimit_cpu=1m", proposed: web + "rlimit_cpu=1000000", refused: "rlimit_cpu"},
		{admin: web + "rlimit_cpu=2h", proposed: web + "rlimit_cpu=1h"},
		{admin: web, proposed: web + "nice=-1", refused: "nice"},
		{admin: web, proposed: web + "capabilities=sys_admin", refused: "capabilities"},
		{admin: web + "cpu_max=50%\nmemory_max=1GB", proposed: web + "cpu_max=20%%\n" + defaults + "memory_max=9MB"},
		{admin: web + "memory_max=1GB", proposed: web + "memory_max=2GB", refused: "memory_max"},
		{admin: web + "memory_max=1GB", proposed: other, refused: "memory_max"},
		{admin: web + defaults + "protect=true", proposed: web + "protect=\n" + defaults + "protect=true", refused: "protect"},
		{admin: web + "protect=true", proposed: web + "protect=true\nwritable=/a", refused: "writable"},
		{admin: web + "protect=true", proposed: web + "protect=true\ndirectory=/a", refused: "directory"},
		{admin: web + "writable=/a,/b", proposed: web + "writable=/b"},
		{admin: web + proxy, proposed: other + proxy + "replicas=2"},
		{admin: proxy, proposed: proxy + "pre_start=x", refused: "pre_start"},
		{admin: proxy, proposed: "environment=A=1\n" + proxy, refused: "environment"},
		{admin: proxy + "environment=B=1", proposed: proxy + "environment=B=1\n" + defaults + "environment=A=1", refused: "environment"},
		{admin: proxy, proposed: "env_files=a\n" + proxy, refused: "env_files"},
		{admin: web + log + "environment=A=1", proposed: web + log + "environment=A=1,B=2"},
		{admin: web + log, proposed: "environment=A=2\n" + web + log, refused: "stdout_logfile"},
		{admin: web + socket + "port=8000", proposed: web + socket + "port=80", refused: "sockets"},
		{admin: web + state, proposed: other + state, refused: "state_directory"},
		{admin: "[template:t]\nsource=t.tmpl", proposed: "[template:t]\nsource=t.tmpl", refused: "source"},
	} {
		const head = "[app:shop]\nuser=www\n"
		err := CheckOperatorChange(AppManifest{AppFile: []byte(head + tc.admin), "t.tmpl": []byte("old")},
			AppManifest{AppFile: []byte(head + tc.proposed), "t.tmpl": []byte("new")})
		refused := ""
		if invalid, ok := errors.AsType[*Error](err); ok {
			refused = cmp.Or(invalid.Problems[0].Key, invalid.Problems[0].Section)
		}
		if refused != tc.refused || refused == "" && err != nil {
			t.Errorf("%q to %q: got %v, want a refusal of %q", tc.admin, tc.proposed, err, tc.refused)
		}
	}
}

func TestRefusalSaysWhatOperatorMayDo(t *testing.T) {
	const admin = "[app:shop]\n[program:web]\ncommand=web\n"
	for option, want := range map[string]string{
		"sockets=tcp://127.0.0.1:80": "an operator may only remove this option: undo",
		"autorestrat=true":           "unknown option, so check its spelling",
		"stdout_logfile=/a":          "an operator may only choose AUTO or NONE: undo",
	} {
		err := CheckOperatorChange(AppManifest{AppFile: []byte(admin)}, AppManifest{AppFile: []byte(admin + option)})
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", option, err, want)
		}
	}
}
