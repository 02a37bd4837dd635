package node

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// A starting node looks for Python peers after each pythonPause, and gives them pythonTimeout to answer. Together, these
// are well below the shortest synchro_timeout.
const pythonPause, pythonTimeout = 2 * time.Second, 4 * time.Second

// watchPythonPeers reports to the core which peers run the Python Supervisor, until the node leaves SYNCHRONIZATION. Such a
// peer announces nothing, so the node has to ask it.
func (n *Node) watchPythonPeers(ctx context.Context) {
	var known []string
	for isStarting := true; isStarting; {
		wakeup.Sleep(ctx, pythonPause)
		var found []string
		v := n.View()
		isStarting = ctx.Err() == nil && v.Self.Modes.State <= cluster.Synchronization
		if isStarting {
			found = n.findPythonPeers(ctx, v)
		}
		if !slices.Equal(found, known) {
			known = found
			n.inbox.put(cluster.PythonPeers{Identifiers: found})
		}
	}
}

// findPythonPeers returns the absent nodes on whose ports the Python Supervisor answers.
func (n *Node) findPythonPeers(ctx context.Context, v *cluster.View) []string {
	ctx, cancel := context.WithTimeout(ctx, pythonTimeout)
	defer cancel()
	found := make([]string, len(v.Instances))
	var wg sync.WaitGroup
	for i, peer := range v.Instances {
		if peer == v.Self || peer.State != cluster.InstanceStopped {
			continue
		}
		wg.Go(func() {
			if errors.Is(n.CheckPeer(ctx, peer.Identifier), gossip.ErrPythonPeer) {
				found[i] = peer.Identifier
			}
		})
	}
	wg.Wait()
	return slices.DeleteFunc(found, func(identifier string) bool { return identifier == "" })
}
