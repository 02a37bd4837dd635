package crash

import (
	"strings"
	"testing"
)

func TestShowsConflict(t *testing.T) {
	for output, want := range map[string]bool{
		"OSError: [Errno 98] Address already in use":                         true,
		"Error: listen EADDRINUSE :::9229\n    at listen (node:net:1:2)":     true,
		"Web server failed to start. Port 8081 was already in use.":          true,
		"A server is already running. Check tmp/pids/server.pid.":            true,
		`FATAL:  lock file "postmaster.pid" already exists`:                  true,
		"FileExistsError: [Errno 17] File exists: 'web.pid'":                 true,
		"IO error: lock db/LOCK: Resource temporarily unavailable":           true,
		"flock: failed to get lock":                                          true,
		"    fcntl.flock(f, LOCK_EX | LOCK_NB)\nBlockingIOError: [Errno 11]": true,

		"": false,
		"ModuleNotFoundError: No module named 'lockfile'":  false,
		"port 9229 is in use, trying 9230\nKeyError: 'DB'": false,
		"cannot lock /run/web.pid: Permission denied":      false,
		"Could not find rake-13.0 in Gemfile.lock":         false,
		"bind: cannot assign requested address":            false,
	} {
		if got := ShowsConflict(strings.Split(output, "\n")); got != want {
			t.Errorf("%q: got %v, want %v", output, got, want)
		}
	}
}

// FuzzShowsConflict checks that no earlier output hides a conflict that ends a program.
func FuzzShowsConflict(f *testing.F) {
	f.Add("    fcntl.flock(f, LOCK_EX | LOCK_NB)\nBlockingIOError: [Errno 11]")
	f.Add("Error: open web.pid: permission denied\n    at listen (node:net:1:2)")
	f.Fuzz(func(t *testing.T, earlier string) {
		lines := strings.Split(earlier, "\n")
		if !ShowsConflict(append(lines, "OSError: [Errno 98] Address already in use")) {
			t.Error("the conflict in the last line is not found")
		}
	})
}
