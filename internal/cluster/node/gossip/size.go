package gossip

import "sync"

// knownNodes holds the names of the nodes of a cluster: the configured ones, and those that have joined. A lost node
// counts until it is forgotten, so that the timeouts of an overloaded cluster do not shrink with each false alarm.
type knownNodes struct {
	mu    sync.Mutex
	names map[string]bool
}

func newKnownNodes(self string, peers []Peer) *knownNodes {
	known := &knownNodes{names: map[string]bool{self: true}}
	for _, p := range peers {
		if p.Name != "" {
			known.names[p.Name] = true
		}
	}
	return known
}

func (k *knownNodes) add(name string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	k.names[name] = true
}

func (k *knownNodes) remove(name string) {
	k.mu.Lock()
	defer k.mu.Unlock()
	delete(k.names, name)
}

func (k *knownNodes) count() int {
	k.mu.Lock()
	defer k.mu.Unlock()
	return len(k.names)
}
