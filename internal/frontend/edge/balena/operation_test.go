package balena

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/supervisortest"
	"github.com/supvisors/supvisors/internal/testutil/fakeprog"
)

// locks is a child process that takes a lock as soon as it starts, logs that, and releases the lock.
func locks(path, log string) {
	word := "took"
	f, err := os.OpenFile(path, os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		word = "missed"
	} else {
		f.Close()
		os.Remove(path)
	}
	if f, err = os.OpenFile(log, os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600); err == nil {
		fmt.Fprintln(f, word)
		f.Close()
	}
	fakeprog.Idle()
}

// TestLockAtStart checks that a program can take its lock right after a start, whichever operation stopped it.
func TestLockAtStart(t *testing.T) {
	const program = "[program:web]\ncommand=PLAY locks DIR/locks/web/updates.lock DIR/log\nstartsecs=1\n"
	w := newWorld(t, program, func(c *Config) {
		powerful(c)
		c.Options.DryRun = true
		c.Options.Allow = append(c.Options.Allow, "purge")
		c.Options.DataDirs = map[string]string{"web": filepath.Join(filepath.Dir(c.Options.LockDir), "srv/data")}
	})
	w.sup.Write("srv/data/file", "")
	started := 0
	ran := func(what string, err error) {
		t.Helper()
		started++
		supervisortest.Until(t, "web has run after "+what, func() bool {
			log, _ := os.ReadFile(w.sup.Path("log"))
			return strings.Count(string(log), "\n") == started
		})
		w.sup.Wait("web", process.Running)
		log, _ := os.ReadFile(w.sup.Path("log"))
		if err != nil || strings.Contains(string(log), "missed") {
			t.Fatalf("%s: %v, %q", what, err, log)
		}
	}
	ran("its first start", nil)
	ran("a restart", w.RestartApp(t.Context(), "web", false))
	ran("a purge", w.Purge(t.Context(), "web", false))
	w.sup.Configure(program + "environment=A=1\n")
	w.Update(false, false)
	ran("an update", nil)
	w.idle()
	ran("a reboot that came to nothing", w.Reboot(t.Context(), false))
}
