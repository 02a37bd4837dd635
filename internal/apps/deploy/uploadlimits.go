package deploy

import (
	"cmp"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/rpc"
)

// uploadSlots admits one upload of each release or app at a time. Only one could roll out, and each may take maxbytes
// of the state disk. The zero value is ready to use.
type uploadSlots struct {
	// holders maps the name of a release to the caller.Caller that is uploading it.
	holders sync.Map
}

// reserve takes the slot of a release until free is called. It returns a fault if another upload has the slot.
func (s *uploadSlots) reserve(name string, by caller.Caller) (free func(), err error) {
	holder, taken := s.holders.LoadOrStore(name, by)
	if taken {
		client := cmp.Or(holder.(caller.Caller).String(), "another client")
		text := fmt.Sprintf("%s is already uploading the release %s: try again when that deploy has ended", client,
			name)
		return nil, rpc.NewFault(rpc.StillRunning, text)
	}
	return func() { s.holders.Delete(name) }, nil
}

// minUploadProgress is the number of bytes that an upload must deliver within each stallTimeout. A client that sends
// a byte now and then would otherwise keep the slot of its release for ever.
const minUploadProgress = 64 << 10

var errUploadTooSlow = fmt.Errorf("the upload is too slow: less than %d KiB came in %v: use a faster connection",
	minUploadProgress>>10, stallTimeout)

// uploadBody reads the body of a request. It fails if the client is too slow, or if the daemon is upgraded.
type uploadBody struct {
	w http.ResponseWriter
	r *http.Request

	// received and waited are the bytes read and the time spent in Read since the client last completed
	// minUploadProgress bytes. The time between reads is not counted, because the daemon spends it writing to
	// disk.
	received int
	waited   time.Duration
	// rebuilt counts the bytes that a delta has produced in the same period. They are progress too, because a client
	// sends next to nothing while it reads unchanged files.
	rebuilt byteCounter
}

type byteCounter int64

// Write implements io.Writer.
func (c *byteCounter) Write(p []byte) (int, error) {
	*c += byteCounter(len(p))
	return len(p), nil
}

// Read implements io.Reader.
func (b *uploadBody) Read(p []byte) (int, error) {
	if err := b.r.Context().Err(); err != nil {
		return 0, err
	}
	if b.received >= minUploadProgress || b.rebuilt >= minUploadProgress {
		b.received, b.rebuilt, b.waited = 0, 0, 0
	}
	start := time.Now()
	rc := http.NewResponseController(b.w)
	_ = rc.SetReadDeadline(start.Add(stallTimeout - b.waited)) // It fails only for a writer without a connection.
	n, err := b.r.Body.Read(p)
	if errors.Is(err, os.ErrDeadlineExceeded) {
		return n, errUploadTooSlow // The deadline stays, so that the server does not wait for the rest of the body.
	}
	_ = rc.SetReadDeadline(time.Time{})
	b.received += n
	b.waited += time.Since(start)
	return n, err
}
