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
	story *story
	users users

	// of host.mu:
	file   []program
	daemon *daemon // nil while it is down
	heard  map[process.Namespec]*heard

	watcher *filewatch.Watcher // of the present image

	lingering sync.WaitGroup // daemons, and what those that were killed have not noticed yet
}

func newNode(s *story, quiet bool) *node {
	h := &host{
		begin:     time.Now(),
		seed:      s.seed,
		quiet:     quiet,
		hangs:     map[string]time.Time{},
		listened:  map[string]string{},
		survivors: map[*proc]func(){},
	}
	h.disk.dir, h.disk.records = stateDir(), map[int]*record{}
	h.files = files{
		dir:     filepath.Join(h.disk.dir, "files"),
		version: map[string]int{},
		changed: map[string]time.Time{},
		logged:  map[string]string{},
	}
	if err := os.Mkdir(h.files.dir, 0o700); err != nil {
		panic(err)
	}
	n := &node{
		host:  h,
		story: s,
		file:  slices.Clone(s.programs),
		heard: map[process.Namespec]*heard{},
		users: users{
			wishes:     map[process.Namespec]*wish{},
			waiting:    map[*request]bool{},
			edited:     map[string]bool{},
			renumbered: map[string]int{},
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

// killed ends the daemon by SIGKILL. Its children live on as orphans.
func (n *node) killed() {
	if d := n.current(); d != nil {
		n.tell("system", "the daemon is killed")
		d.kill()
		n.orphan()
		d.gone()
	}
}

// upgrade has the daemon go on with another image.
func (n *node) upgrade() {
	if d := n.current(); d != nil {
		select {
		case d.upgrades <- struct{}{}:
		default: // one is under way
		}
	}
}

// terminate tells the daemon to end.
func (n *node) terminate() {
	if d := n.current(); d != nil {
		d.terminate()
	}
}

// edit writes a section of the configuration file, or takes it out if it has no options.
func (n *node) edit(now program) {
	n.users.mu.Lock()
	n.users.edited[now.name] = true
	n.users.changes++
	n.users.mu.Unlock()
	n.mu.Lock()
	defer n.mu.Unlock()
	i := slices.IndexFunc(n.file, func(p program) bool { return p.name == now.name })
	n.file = slices.Clone(n.file)
	switch {
	case i < 0 && now.options != nil:
		n.file = append(n.file, now)
	case i >= 0 && now.options == nil:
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
		names = append(names, p.name)
	}
	return names
}
