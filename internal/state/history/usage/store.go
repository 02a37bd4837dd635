package usage

import (
	"encoding/binary"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/state/history/lines"
)

// levels lists the stored resolutions: the length of a step in minutes, and the retention time.
var levels = [...]struct {
	per  int64
	keep time.Duration
}{{per: 1, keep: 6 * time.Hour}, {per: periodSteps, keep: 7 * 24 * time.Hour}}

// maxBuffered is the number of block lines kept in memory if the file cannot be written. A block is appended
// repeatedly until it is full, and the limit is large enough to cover a week.
const maxBuffered = 5000

// store manages the usage file. It is not safe for concurrent use.
type store struct {
	cfg Config
	// file is nil until it is first needed.
	file *eventlog.File
	// closed prevents reopening the file, which another Recorder may own by then.
	closed bool
}

// exists reports whether the store is not closed and has a file or a database of an earlier release.
func (s *store) exists() bool {
	if s.file != nil || s.closed {
		return !s.closed
	}
	return eventlog.FileExists(s.cfg.Path)
}

func (s *store) open() {
	if s.file != nil {
		return
	}
	claimErr := s.cfg.Claim()
	s.file = eventlog.OpenFile(s.cfg.Path, maxBuffered, fromDatabase, s.cfg.Logger)
	s.file.NewFilter = lines.NewestEntries
	if d := s.file.Damage; d != nil {
		s.cfg.Logger.Warn("the resource usage file was damaged: starting a new file", "kept", d.MovedTo, "error",
			d.Cause)
	}
	if s.file.PersistErr != nil && !errors.Is(claimErr, fs.ErrNotExist) {
		s.cfg.Logger.Warn("resource usage of the programs cannot be stored on disk: "+
			"it is kept in memory until the daemon exits", "error",
			errors.Join(claimErr, s.file.PersistErr))
	}
}

func (s *store) close() error {
	s.closed = true
	if s.file == nil {
		return nil
	}
	return s.file.Close()
}

// A blockID identifies a block by its resolution level and its sequence number since the Unix epoch.
type blockID struct {
	level  int
	number int64
}

// fineBlock and coarseBlock return the blocks that contain the period with the given number.
func fineBlock(number int64) blockID   { return blockID{level: 0, number: number * periodSteps / slots} }
func coarseBlock(number int64) blockID { return blockID{level: 1, number: number / slots} }

func (p blockID) key() string { return fmt.Sprintf("%d/%d", p.level, p.number) }

// line encodes the block as a line of the file, with at as its key.
func (b block) line(at blockID) ([]byte, error) {
	data, err := b.encode()
	if err != nil {
		return nil, err
	}
	return lines.EncodeEntry(at.key(), data)
}

// fromDatabase converts a block from the bbolt database of an earlier release to a line. It returns nil for
// other entries.
func fromDatabase(bucket string, key, value []byte) []byte {
	if bucket != "1" || len(key) != 9 {
		return nil
	}
	line, err := lines.EncodeEntry(blockID{
		level:  int(key[0]),
		number: int64(binary.BigEndian.Uint64(key[1:])),
	}.key(), value)
	if err != nil {
		return nil
	}
	return line
}

// readEncoded returns a map with the IDs of all blocks in the file. Only the blocks that wanted accepts have
// their encoded data as value.
func (s *store) readEncoded(wanted func(blockID) bool) map[blockID][]byte {
	all, newest := map[blockID][]byte{}, lines.Newest()
	for line := range s.file.Backward() {
		e, isCurrent := newest(line)
		var at blockID
		if n, _ := fmt.Sscanf(e.Key, "%d/%d", &at.level, &at.number); !isCurrent || n != 2 {
			continue
		}
		var data []byte
		if wanted(at) {
			// A block that cannot be decoded is treated as empty.
			_ = json.Unmarshal(e.Value, &data)
		}
		all[at] = data
	}
	return all
}

// blockCache holds the blocks that one read or merge works on, and decodes them on demand.
type blockCache struct {
	encoded map[blockID][]byte
	wanted  func(name string) bool
	blocks  map[blockID]block
}

// get returns the decoded block. A missing or damaged block is empty.
func (p *blockCache) get(at blockID) block {
	if data := p.encoded[at]; p.blocks[at] == nil && data != nil {
		p.blocks[at], _ = decode(data, p.wanted)
	}
	if p.blocks[at] == nil {
		p.blocks[at] = block{}
	}
	return p.blocks[at]
}

// add merges the recent values into the blocks. The blocks may already hold the start of a period, written by a
// previous run of the daemon.
func (p *blockCache) add(recent map[int64]periodData) {
	for number, programs := range recent {
		minutes := p.get(fineBlock(number))
		periods := p.get(coarseBlock(number))
		from := number * periodSteps % slots
		for name, fresh := range programs {
			steps := minutes.stepsFor(name)[from : from+periodSteps]
			for i := range steps {
				steps[i].add(fresh[i], minute)
			}
			periods.stepsFor(name)[number%slots] = aggregate(steps)
		}
	}
}

// write merges recent into the blocks, and drops the checkpoints and the blocks that are too old.
func (s *store) write(recent map[int64]periodData, now time.Time) error {
	s.open()
	touched := map[blockID]bool{}
	for number := range recent {
		touched[fineBlock(number)], touched[coarseBlock(number)] = true, true
	}
	p := blockCache{
		encoded: s.readEncoded(func(at blockID) bool { return touched[at] }),
		wanted:  func(string) bool { return true },
		blocks:  map[blockID]block{},
	}
	p.add(recent)
	var changed [][]byte
	for at, programs := range p.blocks {
		line, err := programs.line(at)
		if err != nil {
			return err
		}
		changed = append(changed, line)
		// Register the block's ID, because findExpired counts the keys of this map.
		p.encoded[at] = nil
	}
	for _, at := range findExpired(p.encoded, now) {
		line, err := lines.EncodeEntry(at.key(), nil)
		if err != nil {
			return err
		}
		changed = append(changed, line)
	}
	return s.file.Write(changed...)
}

// findExpired returns the blocks to drop after a merge, which include all checkpoints. Each level keeps enough
// of its newest past blocks to cover its retention time. Blocks in the future mean that the clock was or is
// wrong, as on a host without a real-time clock, so they are only dropped if they exceed twice that number.
func findExpired(blocks map[blockID][]byte, now time.Time) (drop []blockID) {
	for at := range blocks {
		if at.level == checkpointLevel {
			drop = append(drop, at)
		}
	}
	for level, l := range levels {
		maxBlocks := int(l.keep/time.Minute)/int(l.per)/slots + 2
		var before, later []blockID
		for at := range blocks {
			switch {
			case at.level != level:
			case at.number > now.Unix()/60/l.per/slots:
				later = append(later, at)
			default:
				before = append(before, at)
			}
		}
		slices.SortFunc(before, func(a, b blockID) int { return int(a.number - b.number) })
		drop = append(drop, before[:max(0, len(before)-maxBlocks)]...)
		if len(later) > 2*maxBlocks {
			drop = append(drop, later...)
		}
	}
	return drop
}

// read returns the slots of the wanted series for the steps first to last, counted from the Unix epoch.
func (s *store) read(level int, first, last int64, wanted func(string) bool, recent map[int64]periodData) map[string][]slot {
	p := blockCache{wanted: wanted, blocks: map[blockID]block{}}
	if s.exists() {
		s.open()
		p.encoded = s.readEncoded(func(at blockID) bool { return at.level == 0 || at.level == level })
	}
	p.add(recent)
	steps := map[string][]slot{}
	for i := first; i <= last; i++ {
		for name, known := range p.get(blockID{level: level, number: i / slots}) {
			if steps[name] == nil {
				steps[name] = make([]slot, last-first+1)
			}
			steps[name][i-first] = known[i%slots]
		}
	}
	return steps
}
