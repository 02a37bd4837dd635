package usage

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/history/lines"
)

// levels are the steps in which the past is kept, in minutes, and for how long.
var levels = [...]struct {
	per  int64
	keep time.Duration
}{{per: 1, keep: 6 * time.Hour}, {per: portion, keep: 7 * 24 * time.Hour}}

// maxHeld is how many blocks are in memory if there is no file. Each is written anew until it is full: there are those of a week among them.
const maxHeld = 5000

// store is the file. It is for one goroutine at a time.
type store struct {
	cfg    Config
	file   *eventlog.File // nil before it is needed
	closed bool           // for good: it may be that of another Recorder by now
}

// there reports whether there is a file, also one of an earlier release.
func (s *store) there() bool {
	if s.file != nil || s.closed {
		return !s.closed
	}
	return eventlog.FileExists(s.cfg.Path)
}

func (s *store) open() {
	if s.file != nil {
		return
	}
	claimed := s.cfg.Claim()
	s.file = eventlog.OpenFile(s.cfg.Path, maxHeld, fromDatabase, s.cfg.Logger)
	s.file.Wanted = lines.NewestEntries
	if d := s.file.Damage; d != nil {
		s.cfg.Logger.Warn("usage of the programs: the file was damaged, a new one is begun", "kept", d.Kept, "error",
			d.Cause)
	}
	if s.file.Unkept != nil && !errors.Is(claimed, fs.ErrNotExist) {
		s.cfg.Logger.Warn("usage of the programs is not on disk: it is kept in memory until the daemon ends", "error",
			errors.Join(claimed, s.file.Unkept))
	}
}

func (s *store) close() error {
	s.closed = true
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// place says which block it is: its level, and its number since the Epoch.
type place struct {
	level  int
	number int64
}

// fine and coarse return the blocks that a portion is in.
func fine(number int64) place   { return place{level: 0, number: number * portion / slots} }
func coarse(number int64) place { return place{level: 1, number: number / slots} }

func (p place) key() string { return fmt.Sprintf("%d/%d", p.level, p.number) }

// line returns the line of the file that holds the block at a place.
func (b block) line(at place) ([]byte, error) {
	data, err := b.encode()
	if err != nil {
		return nil, err
	}
	return lines.EntryOf(at.key(), data)
}

// fromDatabase makes lines of the blocks in the database of an earlier release.
func fromDatabase(bucket string, key, value []byte) []byte {
	if bucket != "1" || len(key) != 9 {
		return nil
	}
	line, err := lines.EntryOf(place{level: int(key[0]), number: int64(binary.BigEndian.Uint64(key[1:]))}.key(), value)
	if err != nil {
		return nil
	}
	return line
}

// packed returns the places of all blocks in the file, with what is in those that are wanted.
func (s *store) packed(wanted func(place) bool) map[place][]byte {
	all, newest := map[place][]byte{}, lines.Newest()
	for line := range s.file.Backward() {
		e, counts := newest(line)
		var at place
		if n, _ := fmt.Sscanf(e.Key, "%d/%d", &at.level, &at.number); !counts || n != 2 {
			continue
		}
		var data []byte
		if wanted(at) {
			_ = json.Unmarshal(e.Value, &data) // one that cannot be read is empty
		}
		all[at] = data
	}
	return all
}

// past are the blocks that are looked at or changed.
type past struct {
	packed map[place][]byte
	wanted func(name string) bool
	blocks map[place]block
}

// at returns a block. One that cannot be read is empty.
func (p *past) at(at place) block {
	if data := p.packed[at]; p.blocks[at] == nil && data != nil {
		p.blocks[at], _ = decode(data, p.wanted)
	}
	if p.blocks[at] == nil {
		p.blocks[at] = block{}
	}
	return p.blocks[at]
}

// add takes over what is new. Another daemon may have written the begin of a portion before it ended.
func (p *past) add(recent map[int64]news) {
	for number, programs := range recent {
		minutes := p.at(fine(number))
		portions := p.at(coarse(number))
		from := number * portion % slots
		for name, fresh := range programs {
			steps := minutes.of(name)[from : from+portion]
			for i := range steps {
				steps[i].add(fresh[i], minute)
			}
			portions.of(name)[number%slots] = together(steps)
		}
	}
}

// write merges recent into the blocks, and drops the checkpoints and the blocks that are too old.
func (s *store) write(recent map[int64]news, now time.Time) error {
	s.open()
	touched := map[place]bool{}
	for number := range recent {
		touched[fine(number)], touched[coarse(number)] = true, true
	}
	p := past{
		packed: s.packed(func(at place) bool { return touched[at] }),
		wanted: func(string) bool { return true },
		blocks: map[place]block{},
	}
	p.add(recent)
	var changed [][]byte
	for at, programs := range p.blocks {
		line, err := programs.line(at)
		if err != nil {
			return err
		}
		changed = append(changed, line)
		p.packed[at] = nil // outdated counts the places.
	}
	for _, at := range outdated(p.packed, now) {
		line, err := lines.EntryOf(at.key(), nil)
		if err != nil {
			return err
		}
		changed = append(changed, line)
	}
	return s.file.Write(changed...)
}

// outdated returns what is to be dropped after a merge, which includes all checkpoints.
// The newest blocks up to now stay, as many as the past has. What is later than now was written while the clock was
// wrong, or the clock is wrong at this moment, as on a host that starts without one: that goes only when it is more than two whole pasts.
func outdated(blocks map[place][]byte, now time.Time) (drop []place) {
	for at := range blocks {
		if at.level == checkpointLevel {
			drop = append(drop, at)
		}
	}
	for level, l := range levels {
		most := int(l.keep/time.Minute)/int(l.per)/slots + 2
		var before, later []place
		for at := range blocks {
			switch {
			case at.level != level:
			case at.number > now.Unix()/60/l.per/slots:
				later = append(later, at)
			default:
				before = append(before, at)
			}
		}
		slices.SortFunc(before, func(a, b place) int { return int(a.number - b.number) })
		drop = append(drop, before[:max(0, len(before)-most)]...)
		if len(later) > 2*most {
			drop = append(drop, later...)
		}
	}
	return drop
}

// read returns the steps of some programs and of the host from the first to the last one, counted since the Epoch.
func (s *store) read(level int, first, last int64, names []string, recent map[int64]news) map[string][]slot {
	wanted := func(name string) bool { return isHostSeries(name) || slices.Contains(names, name) }
	p := past{wanted: wanted, blocks: map[place]block{}}
	if s.there() {
		s.open()
		p.packed = s.packed(func(at place) bool { return at.level == 0 || at.level == level })
	}
	p.add(recent)
	steps := map[string][]slot{}
	for i := first; i <= last; i++ {
		for name, known := range p.at(place{level: level, number: i / slots}) {
			if steps[name] == nil {
				steps[name] = make([]slot, last-first+1)
			}
			steps[name][i-first] = known[i%slots]
		}
	}
	return steps
}
