package output

import (
	"bytes"
	"context"
	"fmt"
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
}

// DeliveryDelay is the time allowed for a chunk to reach its log file and a Follower after it was timestamped.
const DeliveryDelay = 20 * time.Millisecond

// maxQueued limits a Follower's queue in bytes. Further chunks are dropped and counted.
const maxQueued = 8 << 20

// A Follower assembles the live output of many processes into lines.
type Follower struct {
	q        Query
	chunks   chan Chunk
	queued   atomic.Int64
	lost     atomic.Int64
	partials map[streamKey]partialLine

	// After, if not zero, makes the Follower skip chunks read at or before that time. Set it before calling
	// Each.
	After time.Time
}

type streamKey struct{ name, stream string }

// partialLine is a line whose newline has not arrived yet.
type partialLine struct {
	pid  int
	text []byte
}

// NewFollower returns a Follower for the output that matches q.
func NewFollower(q Query) *Follower {
	return &Follower{q: q, chunks: make(chan Chunk, 4096), partials: map[streamKey]partialLine{}}
}

// Add queues a copy of a chunk, unless the query excludes its process or stream. It does not block.
func (f *Follower) Add(p Chunk) {
	if !f.q.Names.Has(p.Name) || f.q.Stream != "" && f.q.Stream != p.Stream {
		return
	}
	if f.queued.Load() > maxQueued {
		f.lost.Add(1)
		return
	}
	p.Data = bytes.Clone(p.Data)
	f.queued.Add(int64(len(p.Data)))
	select {
	case f.chunks <- p:
	default:
		f.queued.Add(-int64(len(p.Data)))
		f.lost.Add(1)
	}
}

// AddPartial sets the unterminated line that the next chunk of the same stream continues.
func (f *Follower) AddPartial(l *Line) {
	f.partials[streamKey{name: l.Name, stream: l.Stream}] = partialLine{pid: l.PID, text: []byte(l.Text)}
}

// Each yields matching lines as they arrive, until ctx is done.
func (f *Follower) Each(ctx context.Context, node string, yield func(*Line) error) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case p := <-f.chunks:
			if err := f.yieldLines(p, node, yield); err != nil {
				return err
			}
		}
	}
}

// Drain yields the lines of the chunks read up to the given time. It waits DeliveryDelay for chunks in transit.
func (f *Follower) Drain(until time.Time, node string, yield func(*Line) error) error {
	over := time.After(DeliveryDelay)
	for {
		select {
		case <-over:
			return nil
		case p := <-f.chunks:
			if p.At.After(until) {
				continue
			}
			if err := f.yieldLines(p, node, yield); err != nil {
				return err
			}
		}
	}
}

// yieldLines yields the matching lines that a chunk completes.
func (f *Follower) yieldLines(p Chunk, node string, yield func(*Line) error) error {
	f.queued.Add(-int64(len(p.Data)))
	if !f.After.IsZero() && !p.At.After(f.After) {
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
	for _, text := range f.splitLines(p) {
		l := Line{Time: formatTime(p.At), Node: node, Name: p.Name, Stream: p.Stream, PID: p.PID, Text: text}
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
	delete(f.partials, key)
	if len(data) > 0 {
		f.partials[key] = partialLine{pid: p.PID, text: bytes.Clone(data)}
	}
	return all
}
