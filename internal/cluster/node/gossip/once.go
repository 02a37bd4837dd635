package gossip

import (
	"net"
	"strings"
	"sync"
)

// onceLimit is the maximum number of keys in a onceSet. A full set is cleared.
const onceLimit = 256

// onceSet remembers which warnings were logged, so that each is logged only once. The zero value is ready to
// use.
type onceSet struct {
	mu   sync.Mutex
	seen map[string]struct{}
}

// isFirst records a key made of parts and reports whether the key is new. If a part is an "ip:port", its port
// is ignored.
func (o *onceSet) isFirst(parts ...string) bool {
	for i, p := range parts {
		if host, _, err := net.SplitHostPort(p); err == nil && net.ParseIP(host) != nil {
			parts[i] = host
		}
	}
	key := strings.Join(parts, "\x00")
	o.mu.Lock()
	defer o.mu.Unlock()
	if _, ok := o.seen[key]; ok {
		return false
	}
	if o.seen == nil || len(o.seen) >= onceLimit {
		o.seen = map[string]struct{}{}
	}
	o.seen[key] = struct{}{}
	return true
}
