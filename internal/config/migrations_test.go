package config

import (
	"slices"
	"strings"
	"testing"
)

func TestChangedMigrations(t *testing.T) {
	const web = "[program:web]\ncommand=x\nprepare_once=migrate\n"
	for _, tt := range []struct {
		name, old, new string
		isChanged      bool
	}{
		{"a new program", "", web, true},
		{"a new option", web, web + "environment=RELEASE=2\n", true},
		{"another command", web, strings.Replace(web, "=migrate", "=other", 1), true},
		{"a first command", "[program:web]\ncommand=x\n", web, true},
		{"a new default", web, web + "[program-default]\nuser=shop\n", true},
		{"a removed default", web + "[program-default]\nuser=shop\n", web, true},
		{"a new group", web, web + "[group:shop]\nprograms=web\n", true},
		{"a changed variant", web + "nodes=a\n" + web + "nodes=b\n", web + "nodes=a\n" + web + "nodes=b\nnice=1\n", true},
		{"the same files", web, web, false},
		{"a comment", web, "; a comment\n" + web, false},
		{"counts", web + "replicas=1\n", web + "replicas=all\nmax_per_node=1\nmax_unavailable=2\n", false},
		{"a default count", web, web + "[program-default]\nreplicas=2\n", false},
		{"other nodes", web + "nodes=a\n", web + "nodes=b\n", false},
		{
			"swapped variants",
			web + "nodes=a\nnice=1\n" + web + "nodes=b\n", web + "nodes=a\n" + web + "nodes=b\nnice=1\n", false,
		},
		{"another program", web, web + "[program:db]\ncommand=y\n", false},
		{"a removed command", web, "[program:web]\ncommand=y\n", false},
	} {
		got := ChangedMigrations(map[string][]byte{"a.conf": []byte(tt.old)}, map[string][]byte{"b.ini": []byte(tt.new)})
		var want []ChangedMigration
		if tt.isChanged {
			want = []ChangedMigration{{Program: "web", HasVariants: strings.Count(tt.new, web) > 1}}
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", tt.name, got, want)
		}
	}
}

func TestChangesProgram(t *testing.T) {
	group := func(options string) Group {
		text := "[program:web]\ncommand=x\n" + options
		c, _ := loadAt(t, "n1", map[string]string{conf: takesSets, "sets/main/a.conf": text})
		return c.Groups[0]
	}
	for _, tt := range []struct {
		old, new  string
		isChanged bool
	}{
		{"environment=A=1,B=2", "environment=B=2,A=1\nstartsecs=1", false},
		{"environment=A=1", "environment=A=2", true},
		{"replicas=0\nprepare_once=a", "replicas=0\nprepare_once=b", true},
		{"replicas=2\nenvironment=A=0", "replicas=2\nenvironment=A=%(process_num)d", true},
	} {
		if got := ChangesProgram(group(tt.old), group(tt.new), "web"); got != tt.isChanged {
			t.Errorf("from %q to %q: got %t", tt.old, tt.new, got)
		}
	}
}

func TestMisplacedMigrationOnNode(t *testing.T) {
	const web, migration = "[program:web]\ncommand=x\n", "prepare_once=migrate\n"
	for _, tt := range []struct {
		own, set, want string
		runs           bool
	}{
		{set: web + migration, runs: true},
		{own: web + migration, want: "supervisord.conf:5: [program:web] prepare_once: it has no effect, because only"},
		{
			own:  "[program-default]\n" + migration,
			set:  web,
			want: "supervisord.conf:4: [program-default] prepare_once: it has no effect, because it would run once",
		},
		{ // A stored set must load.
			set:  "[program-default]\n" + migration + web,
			want: "sets/main/a.conf:2: [program-default] prepare_once: it would run once for each program",
		},
	} {
		c, got := loadAt(t, "n1", map[string]string{conf: takesSets + tt.own, "sets/main/a.conf": tt.set})
		hasRemark := len(got) == min(1, len(tt.want)) && strings.HasPrefix(strings.Join(got, ""), tt.want)
		if c == nil || !hasRemark {
			t.Errorf("%+v: got %q", tt, got)
		} else if command := c.Groups[0].Specs[0].PrepareOnce; (command != "") != tt.runs {
			t.Errorf("%+v: the migration is %q", tt, command)
		}
	}
}

func TestIgnoredMigrationChangesNoProgram(t *testing.T) {
	const web, migration = "[program:web]\ncommand=x\n", "prepare_once=migrate\n"
	for where, load := range map[string]func(text string) *Config{
		"the node's file": func(text string) *Config { return mustLoad(t, "[supervisord]\n"+text) },
		"a stored app":    func(text string) *Config { return loadMarkedShop(t, "[app:shop]\n"+text) },
	} {
		if ChangesProgram(load(web).Groups[0], load(web + migration).Groups[0], "web") {
			t.Errorf("the option changes a program in %s", where)
		}
	}
	const replicated = "[supervisord]\n" + web + "replicas=3\n"
	if !sameSpec(thirdReplica(t, mustLoad(t, replicated)), thirdReplica(t, mustLoad(t, replicated+migration))) {
		t.Error("the option changes a later replica")
	}
}

func TestMisplacedMigrationInFolder(t *testing.T) {
	const web, migration = "[program:web]\ncommand=x\n", "prepare_once=migrate\n"
	for _, tt := range []struct{ file, text, want string }{
		{"a.conf", web + migration, ""},
		{"a.conf", "[program-default]\n" + migration + web, "a.conf:2: [program-default] prepare_once: it would run"},
		{AppFile, "[app:shop]\n" + migration + web, ""},
		{AppFile, "[app:shop]\n" + web + migration, "supvisors.conf:4: [program:web] prepare_once: an app has one"},
		{AppFile, "[app:shop]\n[program-default]\n" + migration + web, "move the option to [app:shop]"},
	} {
		variants, err := LoadFolder(folder(t, map[string]string{tt.file: tt.text}))
		if err != nil {
			t.Fatal(err)
		}
		got := variants[0].Problems
		if len(got) != min(1, len(tt.want)) || len(got) == 1 && !strings.Contains(got[0].String(), tt.want) {
			t.Errorf("%q: got %v, want %q", tt.text, got, tt.want)
		}
		if tt.file != AppFile {
			continue
		}
		if _, err := ReadAppHeader(AppFile, []byte(tt.text)); (err != nil) != (tt.want != "") {
			t.Errorf("%q as an upload: got %v", tt.text, err)
		}
		if _, err := ReadStoredAppHeader([]byte(tt.text)); err != nil {
			t.Errorf("%q as a stored version: got %v", tt.text, err)
		}
	}
}
