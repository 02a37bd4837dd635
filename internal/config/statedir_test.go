package config

import (
	"strings"
	"testing"
)

// TestStateDir checks that a node has one state directory, whichever section sets it.
func TestStateDir(t *testing.T) {
	const rest, second = "[rest]\nport=127.0.0.1:5001\n", "[rest:x]\nport=127.0.0.1:5002\n"
	with := func(dir string) string { return "state_dir=" + dir + "\n" }
	for _, c := range []struct{ name, text, want, warns string }{
		{"none", daemon + rest + second, "", ""},
		{"plain node", daemon + with("/a"), "/a", ""},
		{"rest", daemon + rest + with("/a"), "/a", ""},
		{"another listener", daemon + rest + second + with("/a"), "/a", ""},
		{"all the same", daemon + with("/a") + rest + with("/a") + second + with("/a"), "/a", ""},
		{"an empty one says nothing", daemon + with("") + rest + with("/a"), "/a", ""},
		{"two", daemon + with("/a") + rest + with("/b"), "/a",
			"[rest] state_dir: /b is ignored: a node has one state_dir, and [supervisord] already sets it to /a"},
		{"two listeners", daemon + second + with("/b") + rest + with("/a"), "/a",
			"[rest:x] state_dir: /b is ignored: a node has one state_dir, and [rest] already sets it to /a"},
	} {
		t.Run(c.name, func(t *testing.T) {
			cfg := mustLoad(t, c.text)
			if got := cfg.StateDir(); got != c.want {
				t.Errorf("it is %q, want %q", got, c.want)
			}
			if (len(cfg.Warnings) > 0) != (c.warns != "") ||
				len(cfg.Warnings) > 0 && !strings.Contains(cfg.Warnings[0].String(), c.warns) {
				t.Errorf("warnings: %v", cfg.Warnings)
			}
		})
	}
}
