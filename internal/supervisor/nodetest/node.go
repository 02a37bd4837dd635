package nodetest

import (
	"os"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/filewatch"
)

// node is a host with its daemon, its users and its configuration file.
type node struct {
	*host
	scenario *scenario
	users    users

	// host.mu guards the following fields.
	file     []program
	daemon   *daemon // daemon is nil while the daemon is down.
	observed map[process.Namespec]*observedState

	watcher *filewatch.Watcher // watcher belongs to the current generation.

	// daemons tracks the main goroutines of all daemons, including killed daemons that are still cleaning up.
	daemons sync.WaitGroup
}

func newNode(s *scenario, quiet bool) *node {
	h := &host{
		begin:             time.Now(),
		seed:              s.Seed,
		quiet:             quiet,
		hangs:             map[string]time.Time{},
		lastListenerEvent: map[string]string{},
		survivors:         map[*proc]func(){},
	}
	h.disk.dir, h.disk.records = stateDir(), map[int]*record{}
	h.files = files{
		dir:     filepath.Join(h.disk.dir, "files"),
		version: map[string]int{},
		changed: map[string]time.Time{},
		earlier: map[string]time.Time{},
		cleared: map[string]int{},
		logged:  map[string]string{},
	}
	if err := os.Mkdir(h.files.dir, 0o700); err != nil {
		panic(err)
	}
	n := &node{
		host:     h,
		scenario: s,
		file:     slices.Clone(s.Programs),
		observed: map[process.Namespec]*observedState{},
		users: users{
			expectations: map[process.Namespec]*expectation{},
			waiting:      map[*request]bool{},
			edited:       map[string]bool{},
			renumbered:   map[string]int{},
		},
	}
	for _, name := range append(n.configured(), "new") {
		n.write(name)
	}
	return n
}

// current returns the daemon, nil while it is down.
func (n *node) current() *daemon {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.daemon
}

// killDaemon simulates SIGKILL for the daemon. Its children keep running as orphans.
func (n *node) killDaemon() {
	if d := n.current(); d != nil {
		n.logf("system", "the daemon is killed")
		d.kill()
		n.orphan()
		d.markExited()
	}
}

// upgrade requests an in-place upgrade of the daemon.
func (n *node) upgrade() {
	if d := n.current(); d != nil {
		select {
		case d.upgrades <- struct{}{}:
		default: // An upgrade request is already pending.
		}
	}
}

// terminate sends the daemon a simulated SIGTERM.
func (n *node) terminate() {
	if d := n.current(); d != nil {
		d.terminate()
	}
}

// edit adds or replaces a section of the configuration file. It deletes the section if now has no options.
func (n *node) edit(now program) {
	n.users.mu.Lock()
	n.users.edited[now.Name] = true
	n.users.changes++
	n.users.mu.Unlock()
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(n.file, func(p program) bool { return p.Name == now.Name })
	n.file = slices.Clone(n.file)
	switch {
	case i < 0 && now.Options != nil:
		n.file = append(n.file, now)
	case i >= 0 && now.Options == nil:
		n.file = slices.Delete(n.file, i, i+1)
	case i >= 0:
		n.file[i] = now
	}
}

// configured returns the names of the programs in the configuration file.
func (n *node) configured() (names []string) {
	n.mu.Lock()
	defer n.mu.Unlock()
	for _, p := range n.file {
		names = append(names, p.Name)
	}
	return names
}
