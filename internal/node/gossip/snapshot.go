package gossip

import (
	"context"
	"encoding/json"
	"fmt"
	"sync/atomic"
)

// SnapshotFunc returns all that the node publishes, and the number of the last entry that it includes. It waits at most as long as ctx allows. The snapshot
// must not be older than the entries that were appended before the call.
type SnapshotFunc func(ctx context.Context) (seq uint64, data json.RawMessage, err error)

// snapshots gives one snapshot to all readers that wait for it. When many nodes start together, each is asked by all others at once.
type snapshots struct {
	take    SnapshotFunc
	waiting atomic.Int32
	turn    chan struct{} // has a token while a reader takes one
	last    atomic.Pointer[snapshot]
}

// snapshot is a line of the stream, and the number of the last entry that it includes.
type snapshot struct {
	seq  uint64
	line []byte
}

// get returns a snapshot that includes the entry of that number.
func (s *snapshots) get(ctx context.Context, seq uint64) (*snapshot, error) {
	s.waiting.Add(1)
	defer func() {
		if s.waiting.Add(-1) == 0 { // it may be large, and its tick grows old
			s.last.Store(nil)
		}
	}()
	select {
	case s.turn <- struct{}{}:
		defer func() { <-s.turn }()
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
	fresh := &snapshot{seq, b}
	s.last.Store(fresh)
	return fresh, nil
}
