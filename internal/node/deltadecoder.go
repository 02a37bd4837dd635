package node

import (
	"encoding/json"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster"
)

const (
	// largeModes is the number of nodes above which Modes are worth caching.
	largeModes = 20
	// maxCachedBytes limits the total size of the cached messages.
	maxCachedBytes = 64 << 10
)

// A deltaDecoder decodes the changes that peers publish. When the state of the cluster changes, all peers publish the
// same Modes, which list all nodes. It decodes those once, and shares the result, which must not be modified.
// The zero value is ready for concurrent use.
type deltaDecoder struct {
	mu    sync.Mutex
	cache map[string]cluster.Delta // cache is keyed by message.
	size  int
}

func (d *deltaDecoder) decode(data []byte) (cluster.Delta, error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if cached, ok := d.cache[string(data)]; ok {
		return cached, nil
	}
	var delta cluster.Delta
	if err := json.Unmarshal(data, &delta); err != nil {
		return cluster.Delta{}, err
	}
	// Replicas cannot be shared, because their secrets are opened in place.
	if delta.Modes == nil || delta.Replicas != nil || len(delta.Modes.Instances) <= largeModes || len(data) > maxCachedBytes {
		return delta, nil
	}
	if d.cache == nil || d.size+len(data) > maxCachedBytes {
		d.cache = map[string]cluster.Delta{}
		d.size = 0
	}
	d.cache[string(data)] = delta
	d.size += len(data)
	return delta, nil
}
