package nodetest

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// files are those that programs read at their start, env_files and restart_on_change. They are real ones, at the times of the story.
type files struct {
	dir     string
	version map[string]int       // by program
	changed map[string]time.Time // last; likewise
	logged  map[string]string    // what the disk has taken, by path
}

// filesHere stands for their folder in a configuration.
const filesHere = "FILES/"

// write gives a program another version of its file.
func (n *node) write(name string) {
	n.mu.Lock()
	n.files.version[name]++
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

// remove takes the file of a program away.
func (n *node) remove(name string) { _ = os.Remove(filepath.Join(n.files.dir, name)) }

// checkVersion checks that a program starts with the variables that its file has then.
func (h *host) checkVersion(p *proc, env []string) {
	h.mu.Lock()
	want := fmt.Sprint("VERSION=", h.files.version[p.of.Group])
	changed := h.files.changed[p.of.Group]
	h.mu.Unlock()
	for _, v := range env {
		if strings.HasPrefix(v, "VERSION=") && v != want && changed.Before(time.Now()) {
			h.violate("%s starts with %s, and its file has %s", p, v, want)
		}
	}
}

// refreshed counts the restarts for a changed file: there is one for each change at most. The caller holds mu.
func (n *node) refreshed(ns process.Namespec, h *heard, cause process.Cause) (twice bool) {
	if !strings.HasSuffix(cause.Why, "has changed") {
		return false
	}
	twice = h.refreshed == n.files.version[ns.Group]
	h.refreshed = n.files.version[ns.Group]
	return twice
}

// checkFresh checks that a program does not go on with a file that has changed since its start.
func (n *node) checkFresh(info process.Info, spec *process.Spec) {
	if info.PID == 0 || len(spec.OnChange) == 0 || spec.ChangeSig != 0 {
		return
	}
	n.mu.Lock()
	changed := n.files.changed[info.Group]
	n.mu.Unlock()
	if p := n.byPID(info.PID); p.born.Before(changed) && time.Since(changed) > longest {
		n.violate("%s runs since %v before its file has changed", p, changed.Sub(p.born))
	}
}
