package deploy

import (
	"context"
	"os"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/transit"
)

// A large archive spreads along a tree, so that its source need not send every copy. A node's parent in the tree is its
// relay. The tree is only a preference: if the relay fails, the node asks the source and all others.
const (
	minRelayedBytes = 1 << 20
	relayFanOut     = 2
	// A node waits relayStartWait for its relay to begin fetching, and maxRelayWait for it to finish.
	relayStartWait, maxRelayWait = 2 * time.Second, time.Minute
	// maxRelayPause is the longest pause between two questions to the relay.
	maxRelayPause = 400 * time.Millisecond
)

// arrival is an archive that a task fetches or has fetched. The inventory does not list it before its trial.
type arrival struct {
	sum        string
	number     int
	isComplete bool
}

// arrivals holds the latest arrival of each subject. It is safe for concurrent use.
type arrivals struct{ bySubject sync.Map }

func (all *arrivals) find(id contentID) (a arrival, isKnown bool) {
	value, _ := all.bySubject.Load(id.subject)
	a, isKnown = value.(arrival)
	return a, isKnown && a.sum == id.sum
}

// begin records that a version is being fetched. The caller must pass the outcome to end.
func (all *arrivals) begin(subject rollout.Subject, v rollout.Version) (end func(error)) {
	all.bySubject.Store(subject, arrival{sum: v.Sum, number: v.Number})
	return func(err error) {
		if err != nil {
			all.bySubject.Delete(subject)
			return
		}
		all.bySubject.Store(subject, arrival{sum: v.Sum, number: v.Number, isComplete: true})
	}
}

// storeAndRelay stores the archive of a task's version, makes it available to other nodes, and returns the open file.
func (s *versionStore) storeAndRelay(ctx context.Context, t rollout.Task) (*os.File, error) {
	id := contentID{subject: t.Rollout.Subject, sum: t.Version.Sum}
	end := s.fetcher.arrivals.begin(id.subject, t.Version)
	source, relay := t.Rollout.Source, ""
	up := s.peers.members(s.peers.view()).up
	switch {
	case t.Version.Size < minRelayedBytes:
	case t.Action == rollout.Prepare:
		parent := chooseRelay(t.Rollout.Request, s.local.NodeName)
		if slices.Contains(up, parent) && s.peers.contentClient().awaitRelay(ctx, parent, id) {
			relay = parent
		}
	case slices.Contains(up, source):
		source = "" // The other nodes have the version by now, so a random one is as good.
	}
	file, err := s.storeArchive(ctx, id.subject.Name(), t.Version, source, relay)
	end(err)
	return file, err
}

// chooseRelay returns the relay of a node, or "" if the node fetches from the source.
func chooseRelay(q rollout.Request, node string) string {
	receivers := q.CodeNodes
	if len(receivers) == 0 {
		receivers = q.Nodes
	}
	receivers = slices.DeleteFunc(slices.Clone(receivers), func(other string) bool { return other == q.Source })
	if i := slices.Index(receivers, node); i >= relayFanOut {
		return receivers[i/relayFanOut-1]
	}
	return ""
}

// awaitRelay waits while a node fetches some content, and reports whether the node has it. It asks repeatedly, because
// one long request would not notice a node that has frozen.
func (c contentClient) awaitRelay(ctx context.Context, node string, id contentID) bool {
	ctx, cancel := context.WithTimeout(ctx, maxRelayWait)
	defer cancel()
	for pause, begin := firstRetry, time.Now(); ; pause = min(2*pause, maxRelayPause) {
		attempt, cancel := transit.WithTimeout(ctx, peerTimeout)
		answer, err := c.getPresence(attempt, node, id)
		cancel()
		switch {
		case answer == contentPresent:
			return true
		case err != nil, answer != contentArriving && time.Since(begin) >= relayStartWait:
			return false
		}
		select {
		case <-time.After(pause):
		case <-ctx.Done():
			return false
		}
	}
}
