package output

import (
	"bytes"
	"context"
	"fmt"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// A Chunk is output that the daemon has just read from a process.
type Chunk struct {
	Name, Stream string
	PID          int
	At           time.Time
	Data         []byte
	// IsFormatted is true if the log gives a line the time of its first chunk, and not that of its last one.
	IsFormatted bool
}

func (p Chunk) size() int64 { return int64(len(p.Data) + lineOverhead) }

// isAfter compares with the precision that times have in logs.
func (p Chunk) isAfter(t time.Time) bool { return p.At.UnixMicro() > t.UnixMicro() }

// DeliveryDelay is the time allowed for a chunk to reach its log file and a Follower after it was timestamped.
const DeliveryDelay = 20 * time.Millisecond

// drainTimeout is how long Drain may delay an upgrade.
const drainTimeout = 100 * time.Millisecond

// maxQueued limits a Follower's queue in bytes. Further chunks are dropped and counted.
const maxQueued = 8 << 20

// A Follower assembles the live output of many processes into lines. They have the same times and the same order as
// in Logs, so that a reader can continue there after any line.
type Follower struct {
	q        Query
	chunks   chan Chunk
	queued   atomic.Int64
	lost     atomic.Int64
	partials map[streamKey]partialLine
	// pending holds the chunks that were taken from the channel, oldest first.
	pending []Chunk

	// After, if not zero, makes the Follower skip chunks read at or before that time. Set it before calling
	// Each.
	After time.Time
}

type streamKey struct{ name, stream string }

// partialLine is a line whose newline has not arrived yet.
type partialLine struct {
	pid  int
	text []byte
	// stamp is the time of the line in a formatted log, and otherwise zero.
	stamp time.Time
}

// NewFollower returns a Follower for the output that matches q.
func NewFollower(q Query) *Follower {
	return &Follower{q: q, chunks: make(chan Chunk, 4096), partials: map[streamKey]partialLine{}}
}

// Add queues a copy of a chunk, unless the query excludes its process or stream. It does not block.
func (f *Follower) Add(p Chunk) {
	if !f.q.selects(p.Name, p.Stream) {
		return
	}
	if f.queued.Load() > maxQueued {
		f.lost.Add(1)
		return
	}
	p.Data = bytes.Clone(p.Data)
	f.queued.Add(p.size())
	select {
	case f.chunks <- p:
	default:
		f.queued.Add(-p.size())
		f.lost.Add(1)
	}
}

// AddPartial sets the unterminated line that the next chunk of the same stream continues.
func (f *Follower) AddPartial(l *Line) {
	f.partials[streamKey{name: l.Name, stream: l.Stream}] = partialLine{pid: l.PID, text: []byte(l.Text)}
}

// Each yields matching lines until ctx is done. A chunk waits DeliveryDelay for older chunks of other processes.
func (f *Follower) Each(ctx context.Context, node string, yield func(*Line) error) error {
	for ctx.Err() == nil {
		f.collect()
		var due <-chan time.Time
		if len(f.pending) > 0 {
			wait := DeliveryDelay - time.Since(f.pending[0].At)
			if wait <= 0 {
				if err := f.yieldOldest(node, yield); err != nil {
					return err
				}
				continue
			}
			due = time.After(wait)
		}
		select {
		case <-ctx.Done():
		case <-due:
		case p := <-f.chunks:
			f.insert(p)
		}
	}
	return ctx.Err()
}

func (f *Follower) collect() {
	for range len(f.chunks) {
		f.insert(<-f.chunks)
	}
}

func (f *Follower) insert(p Chunk) {
	i := sort.Search(len(f.pending), func(i int) bool { return f.pending[i].At.After(p.At) })
	f.pending = slices.Insert(f.pending, i, p)
}

// Drain yields the lines of the chunks read up to the given time, as far as drainTimeout allows. It waits DeliveryDelay
// for chunks in transit.
func (f *Follower) Drain(until time.Time, node string, yield func(*Line) error) error {
	<-time.After(DeliveryDelay)
	f.collect()
	for began := time.Now(); f.hasPending(until) && time.Since(began) < drainTimeout; {
		if err := f.yieldOldest(node, yield); err != nil {
			return err
		}
	}
	return nil
}

func (f *Follower) hasPending(until time.Time) bool {
	return len(f.pending) > 0 && !f.pending[0].isAfter(until)
}

// HasYieldedAll reports whether Drain has left no line with a time up to until.
func (f *Follower) HasYieldedAll(until time.Time) bool {
	for _, line := range f.partials {
		if !line.stamp.IsZero() {
			return false
		}
	}
	return !f.hasPending(until) && f.lost.Load() == 0
}

// yieldOldest removes the first pending chunk, and yields the matching lines that it completes.
func (f *Follower) yieldOldest(node string, yield func(*Line) error) error {
	p := f.pending[0]
	f.pending[0] = Chunk{}
	f.pending = f.pending[1:]
	f.queued.Add(-p.size())
	if !f.After.IsZero() && !p.isAfter(f.After) {
		return nil
	}
	if lost := f.lost.Swap(0); lost > 0 {
		if err := yield(&Line{
			Time: formatTime(p.At),
			Node: node,
			Text: fmt.Sprintf("(%d pieces of output came too fast to be shown)", lost),
		}); err != nil {
			return err
		}
	}
	b := f.q.bounds()
	stamp := f.partials[streamKey{name: p.Name, stream: p.Stream}].stamp
	for i, text := range f.splitLines(p) {
		l := Line{Time: formatTime(p.At), Node: node, Name: p.Name, Stream: p.Stream, PID: p.PID, Text: text}
		if i == 0 && !stamp.IsZero() {
			l.Time = formatTime(stamp)
		}
		if !f.q.wants(&l, b) {
			continue
		}
		if err := yield(&l); err != nil {
			return err
		}
	}
	return nil
}

// splitLines returns the lines that a chunk completes, and stores the unterminated rest.
func (f *Follower) splitLines(p Chunk) (all []string) {
	key := streamKey{name: p.Name, stream: p.Stream}
	data := p.Data
	if b, ok := f.partials[key]; ok && b.pid == p.PID {
		data = append(b.text, p.Data...)
		// The process was restarted, so flush the unterminated last line of its predecessor.
	} else if ok {
		all = append(all, string(b.text))
	}
	for {
		line, rest, ended := bytes.Cut(data, []byte("\n"))
		// Wait for more data, because the newline may be in the next chunk.
		if !ended && len(data) <= logfile.MaxLine {
			break
		}
		if !ended {
			line = data[:logfile.MaxLine]
			rest = data[logfile.MaxLine:]
		}
		all = append(all, string(bytes.TrimSuffix(line, []byte("\r"))))
		data = rest
	}
	stamp := f.partials[key].stamp
	if p.IsFormatted && (stamp.IsZero() || len(all) > 0) {
		stamp = p.At
	}
	delete(f.partials, key)
	if len(data) > 0 {
		f.partials[key] = partialLine{pid: p.PID, text: bytes.Clone(data), stamp: stamp}
	}
	return all
}
