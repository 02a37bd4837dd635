package enroll

import (
	"crypto/sha256"
	"encoding/hex"
	"encoding/json"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/recent"
)

// maxVersions is the number of versions that a history keeps. A peer that is further behind gets the whole state.
const maxVersions = 16

// A version is a shared state that this node has had, with its SHA-256.
type version struct {
	state    *certs.Shared
	checksum string
}

// A history holds the last versions of the shared state, and knows which version each peer had. It is safe for
// concurrent use, and the zero value is ready to use.
type history struct {
	mu       sync.Mutex
	versions []version

	// peers maps identifiers to checksums. The checksum is empty for a peer that understands no deltas.
	peers recent.Map[string, string]
}

// record adds a state unless the history has it already, and returns its version.
func (h *history) record(state *certs.Shared) version {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, v := range h.versions {
		if v.state == state {
			return v
		}
	}
	data, _ := json.Marshal(state) // The state is also stored as JSON, so it has an encoding.
	sum := sha256.Sum256(data)
	v := version{state: state, checksum: hex.EncodeToString(sum[:])}
	if len(h.versions) == maxVersions {
		h.versions = slices.Delete(h.versions, 0, 1)
	}
	h.versions = append(h.versions, v)
	return v
}

// find returns the state with the given checksum, or nil.
func (h *history) find(checksum string) *certs.Shared {
	h.mu.Lock()
	defer h.mu.Unlock()
	for _, v := range h.versions {
		if v.checksum == checksum {
			return v.state
		}
	}
	return nil
}
