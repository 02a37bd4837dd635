package leftover

import (
	"bytes"
	"encoding/json"
	"strings"

	"github.com/supvisors/supvisors/internal/process"
)

// Addresses returns the IP addresses that this daemon, or a killed predecessor, has added to the host.
func (f *File) Addresses() []process.Address {
	if f == nil {
		return nil
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.self.Addresses
}

// SetAddresses records the added addresses. It does so by repeating the header record.
func (f *File) SetAddresses(added []process.Address) {
	if f == nil {
		return
	}
	f.mu.Lock()
	f.self.Addresses = added
	f.append(f.self)
	f.unlockAndAwait()
}

// readAddresses returns the addresses that were recorded last since boot. It ignores the PID namespace, because
// addresses outlive a container that uses the host's network.
func readAddresses(data []byte, scope string) (added []process.Address) {
	boot, _, _ := strings.Cut(scope, " ")
	for text := range bytes.Lines(data) {
		var l record
		if bytes.HasPrefix(text, []byte(`{"format":`)) && json.Unmarshal(text, &l) == nil && l.Format == format &&
			strings.HasPrefix(l.Place, boot+" ") {
			added = l.Addresses
		}
	}
	return added
}
