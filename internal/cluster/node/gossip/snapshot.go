package gossip

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
)

// SnapshotFunc returns the complete state that the node publishes, and the number of the last log entry that
// the state includes. It must return when ctx ends. The snapshot must include all entries that were appended
// before the call.
type SnapshotFunc func(ctx context.Context) (seq uint64, data json.RawMessage, err error)

// snapshots shares one snapshot among all readers that are waiting for it. When many nodes start together, each
// node receives snapshot requests from all other nodes at once.
type snapshots struct {
	take    SnapshotFunc
	waiting atomic.Int32
	lock    chan struct{} // lock holds a token while a reader is taking a snapshot.
	last    atomic.Pointer[snapshot]
}

// snapshot is an encoded snapshot line, with the number of the last log entry that it includes.
type snapshot struct {
	seq  uint64
	line []byte
}

// get returns a snapshot that includes at least entry number seq.
func (s *snapshots) get(ctx context.Context, seq uint64) (*snapshot, error) {
	s.waiting.Add(1)
	defer func() {
		// The last waiting reader drops the cached snapshot, because it may be large and its timestamp becomes
		// stale.
		if s.waiting.Add(-1) == 0 {
			s.last.Store(nil)
		}
	}()
	select {
	case s.lock <- struct{}{}:
		defer func() { <-s.lock }()
	case <-ctx.Done():
		return nil, fmt.Errorf("take snapshot: %w", ctx.Err())
	}
	if last := s.last.Load(); last != nil && last.seq >= seq {
		return last, nil
	}
	seq, data, err := s.take(ctx)
	if err != nil {
		return nil, fmt.Errorf("take snapshot: %w", err)
	}
	b, err := line{Snapshot: true, Seq: seq, Data: data}.encode()
	if err != nil {
		return nil, fmt.Errorf("encode snapshot: %w", err)
	}
	fresh := &snapshot{seq: seq, line: b}
	s.last.Store(fresh)
	return fresh, nil
}
