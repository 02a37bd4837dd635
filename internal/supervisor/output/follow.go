package output

import (
	"bytes"
	"context"
	"fmt"
	"sync/atomic"
	"time"

	"github.com/supvisors/supvisors/internal/supervisor/logfile"
)

// Piece is output as the daemon has just read it.
type Piece struct {
	Name, Stream string
	PID          int
	At           time.Time
	Data         []byte
}

// Moment is how long a piece may be on its way: from its mark to its file, and to a Follower.
const Moment = 20 * time.Millisecond

// maxQueued is how much may wait for who follows, in bytes; what comes then is lost, and counted.
const maxQueued = 8 << 20

// Follower puts the pieces of many processes together to lines.
type Follower struct {
	q      Query
	pieces chan Piece
	queued atomic.Int64
	lost   atomic.Int64
	begun  map[from]begun

	// After is the newest time of pieces that are left out; zero leaves out none. It is set before Each.
	After time.Time
}

type from struct{ name, stream string }

// begun is a line without an end so far.
type begun struct {
	pid  int
	text []byte
}

// NewFollower returns a Follower that waits for the pieces that are wanted.
func NewFollower(q Query) *Follower {
	return &Follower{q: q, pieces: make(chan Piece, 4096), begun: map[from]begun{}}
}

// Take takes a piece, whose data is valid during the call. It never waits. What others write takes no room.
func (f *Follower) Take(p Piece) {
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
	case f.pieces <- p:
	default:
		f.queued.Add(-int64(len(p.Data)))
		f.lost.Add(1)
	}
}

// Begin takes a line that has no end so far. What comes goes on with it.
func (f *Follower) Begin(l *Line) {
	f.begun[from{name: l.Name, stream: l.Stream}] = begun{pid: l.PID, text: []byte(l.Text)}
}

// Each yields the lines that are wanted as they come, until ctx ends.
func (f *Follower) Each(ctx context.Context, node string, yield func(*Line) error) error {
	for {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case p := <-f.pieces:
			if err := f.piece(p, node, yield); err != nil {
				return err
			}
		}
	}
}

// Rest yields the lines of the pieces that have come up to a time. It waits a moment for those that are on their way.
func (f *Follower) Rest(until time.Time, node string, yield func(*Line) error) error {
	over := time.After(Moment)
	for {
		select {
		case <-over:
			return nil
		case p := <-f.pieces:
			if p.At.After(until) {
				continue
			}
			if err := f.piece(p, node, yield); err != nil {
				return err
			}
		}
	}
}

// piece yields the lines that end in a piece.
func (f *Follower) piece(p Piece, node string, yield func(*Line) error) error {
	f.queued.Add(-int64(len(p.Data)))
	if !f.After.IsZero() && !p.At.After(f.After) {
		return nil
	}
	if lost := f.lost.Swap(0); lost > 0 {
		if err := yield(&Line{
			Time: at(p.At),
			Node: node,
			Text: fmt.Sprintf("(%d pieces of output came too fast to be shown)", lost),
		}); err != nil {
			return err
		}
	}
	b := f.q.bounds()
	for _, text := range f.lines(p) {
		l := Line{Time: at(p.At), Node: node, Name: p.Name, Stream: p.Stream, PID: p.PID, Text: text}
		if !f.q.wants(&l, b) {
			continue
		}
		if err := yield(&l); err != nil {
			return err
		}
	}
	return nil
}

// lines returns the lines that end in a piece.
func (f *Follower) lines(p Piece) (all []string) {
	key := from{name: p.Name, stream: p.Stream}
	data := p.Data
	if b, ok := f.begun[key]; ok && b.pid == p.PID {
		data = append(b.text, p.Data...)
	} else if ok { // the last words of the process before
		all = append(all, string(b.text))
	}
	for {
		line, rest, ended := bytes.Cut(data, []byte("\n"))
		if !ended && len(data) <= logfile.MaxLine { // its end may come next
			break
		}
		if !ended {
			line = data[:logfile.MaxLine]
			rest = data[logfile.MaxLine:]
		}
		all = append(all, string(bytes.TrimSuffix(line, []byte("\r"))))
		data = rest
	}
	delete(f.begun, key)
	if len(data) > 0 {
		f.begun[key] = begun{pid: p.PID, text: bytes.Clone(data)}
	}
	return all
}
