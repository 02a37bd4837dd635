package nodetest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// files tracks the files that programs use for env_files, restart_on_change and logs. They are real files, but
// the input files get virtual modification times.
type files struct {
	dir     string
	version map[string]int       // version is the current file version of each program.
	changed map[string]time.Time // changed is the time of the last change of each program's file.
	earlier map[string]time.Time // earlier is the time of the change before the last one.
	logged  map[string]string    // logged is all data that was written to each log path.
	// cleared holds, for each log that a user has cleared, how many bytes of logged may be gone.
	cleared map[string]int
}

// filesPlaceholder is replaced by the directory of the files when the configuration is loaded.
const filesPlaceholder = "FILES/"

// write writes a new version of a program's environment file.
func (n *node) write(name string) {
	n.mu.Lock()
	n.files.version[name]++
	n.files.earlier[name] = n.files.changed[name]
	n.files.changed[name] = time.Now()
	text := fmt.Sprintf("VERSION=%d\n", n.files.version[name])
	watcher := n.watcher
	n.mu.Unlock()
	path := filepath.Join(n.files.dir, name)
	err := os.WriteFile(path+".new", []byte(text), 0o600)
	if err == nil {
		err = os.Chtimes(path+".new", time.Now(), time.Now())
	}
	if err == nil {
		err = os.Rename(path+".new", path)
	}
	if err != nil {
		panic(err)
	}
	if watcher != nil {
		watcher.Changed(path)
	}
}

// remove deletes a program's environment file.
func (n *node) remove(name string) { _ = os.Remove(filepath.Join(n.files.dir, name)) }

// checkVersion checks that a program starts with the variables from the current version of its environment
// file.
func (h *host) checkVersion(p *proc, env []string) {
	h.mu.Lock()
	want := fmt.Sprint("VERSION=", h.files.version[p.namespec.Group])
	changed := h.files.changed[p.namespec.Group]
	h.mu.Unlock()
	for _, v := range env {
		if strings.HasPrefix(v, "VERSION=") && v != want && changed.Before(time.Now()) {
			h.violate("%s starts with %s, and its file has %s", p, v, want)
		}
	}
}

// isRepeatedRestart reports whether a process is restarted a second time for the same file change. The caller
// must hold mu.
func (n *node) isRepeatedRestart(ns process.Namespec, h *observedState, cause process.Cause) (twice bool) {
	if !strings.HasSuffix(cause.Why, "has changed") {
		return false
	}
	version := n.files.version[ns.Group]
	// The daemon collects changes for a second. The restart then begins late on a busy host, or if it has to wait for
	// an exec. A change during that delay gets a restart of its own.
	delay := busyTime
	if h.runningSince.Before(h.startedAt) || time.Since(h.runningSince) == 0 {
		delay += time.Since(h.startedAt)
	}
	isDuringDelay := time.Since(n.files.changed[ns.Group]) <= min(delay, time.Second+busyTime) &&
		time.Since(n.files.earlier[ns.Group]) <= time.Second+delay
	if isDuringDelay && h.restartedForVersion < version-1 {
		version--
	}
	twice = h.restartedForVersion == version
	h.restartedForVersion = version
	return twice
}

// checkFresh checks that a program with restart_on_change does not keep running with an outdated file.
func (n *node) checkFresh(info process.Info, spec *process.Spec) {
	if info.PID == 0 || len(spec.OnChange) == 0 || spec.ChangeSignal != 0 {
		return
	}
	n.mu.Lock()
	changed := n.files.changed[info.Group]
	n.mu.Unlock()
	if p := n.byPID(info.PID); p.born.Before(changed) && time.Since(changed) > transitionTimeout {
		n.violate("%s runs since %v before its file has changed", p, changed.Sub(p.born))
	}
}
