package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// TestWaiting checks that exactly the changes that need a daemon restart are reported.
func TestWaiting(t *testing.T) {
	const before = daemon + "[inet_http_server]\nport=9001\n[rpcinterface:supvisors]\n[program:a]\ncommand=x\n"
	load := func(text string) *Config {
		t.Helper()
		cfg, _, err := loadText(t, text, Flags{})
		if err != nil {
			t.Fatal(err)
		}
		return cfg
	}
	running := load(before)
	for _, c := range []struct{ old, new, want string }{
		{"", "", ""},
		{"command=x", "command=y", ""},
		{"[program:a]", "[user:joe]\npassword=x\n[program:a]", ""},
		{"port=9001", "port=9002", "[inet_http_server] port"},
		{"port=9001", "port=9001\nusername=a\npassword=b", "[inet_http_server] password, [inet_http_server] username"},
		{"supvisors]\n", "supvisors]\nrules_files=x.xml\n", "[rpcinterface:supvisors] rules_files"},
		{"[rpcinterface:supvisors]\n", "", ""}, // This section has no options.
	} {
		var got []string
		for _, p := range PendingRestart(running, load(strings.Replace(before, c.old, c.new, 1))) {
			got = append(got, "["+p.Section+"] "+p.Key)
		}
		if text := strings.Join(got, ", "); text != c.want {
			t.Errorf("%q: %s, want %s", c.new, text, c.want)
		}
	}
}

// TestGivenTwice checks that the warning about an overridden value names both positions, and that a second file
// may override single options.
func TestGivenTwice(t *testing.T) {
	dir := t.TempDir()
	for name, text := range map[string]string{
		"main.conf": daemon + "nodaemon=true\nnodaemon=false\n[include]\nfiles=a.conf b.conf b.conf\n",
		"a.conf":    "[program:x]\ncommand=one\nautostart=true\nautostart=true\n[group:g]\nprograms=x\n",
		"b.conf":    "[program:x]\ncommand=one\n[program:y]\ncommand=y\n[group:g]\nprograms=y\n[supervisord]\nminfds=5\nnodaemon=true\n",
	} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	cfg, err := Load(filepath.Join(dir, "main.conf"), Flags{}, nil)
	if err != nil {
		t.Fatal(err)
	}
	var got []string
	for _, p := range cfg.Warnings {
		got = append(got, strings.ReplaceAll(p.String(), dir+"/", ""))
	}
	want := []string{
		"main.conf:3: [supervisord] nodaemon: it replaces the value in line 2: remove one of the two",
		"b.conf:2: [program:x]: a.conf:2 has this section too, and its command= is overridden: rename one of the two sections",
		"b.conf:6: [group:g]: a.conf:6 has this section too, and its programs= is overridden: rename one of the two sections",
	}
	if !slices.Equal(got, want) {
		t.Errorf("got\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}
