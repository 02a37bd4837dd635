package lease

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/puritytest"
)

// TestPurity checks that the Core depends only on its events.
func TestPurity(t *testing.T) {
	puritytest.Check(t, puritytest.Exceptions{
		// These packages have their own purity tests.
		"internal/process":          nil,
		"internal/process/schedule": {"HostZone"},
		// A RawNode has no goroutine, and its caller ticks it. The library does draw random election timeouts.
		"go.etcd.io/raft/v3": {
			"Config", "DefaultLogger", "IsEmptySnap", "Logger", "MemoryStorage", "NewMemoryStorage", "NewRawNode",
			"None", "RawNode", "SnapshotFinish", "StateCandidate", "StateLeader",
		},
		"go.etcd.io/raft/v3/raftpb":        nil,
		"google.golang.org/protobuf/proto": nil,
		// The messages of the Raft library are discarded.
		"io":  {"Discard"},
		"log": {"New"},
	})
}
