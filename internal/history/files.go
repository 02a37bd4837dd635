package history

import (
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"iter"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/history/lines"
)

const (
	// share is the number of files in a full partition. The oldest file is removed to make room.
	share = 8
	// largest bounds a file where the partition has no limit. Its records would never be old enough to go.
	largest = 16 << 20
	// maxHeld is how many records of each partition stay in memory while no file takes them. The newest stay.
	maxHeld = 500
	// syncPause is the least time between two times that the disk is asked: a program that crashes all the time must not wear it out.
	syncPause = 5 * time.Second
)

// The history has three partitions, each with its own files and its own part of the size limit. A flood of records of
// one sort therefore evicts only older records of the same sort.
const (
	processPartition = iota // changes of processes, and the repairs that follow them
	otherPartition          // actions of users, and all that has no partition of its own
	refusedPartition        // refused logins and calls
	partitionCount
)

// layout has the prefix of each partition's file names, and its part of the size limit.
var layout = [partitionCount]struct {
	prefix     string
	sixteenths int64
}{
	processPartition: {prefix: "process-", sixteenths: 8},
	otherPartition:   {prefix: "other-", sixteenths: 7},
	refusedPartition: {prefix: "refused-", sixteenths: 1},
}

func partitionOf(r *Record) int {
	switch {
	case r.Kind == Process || r.Door == string(caller.Repair):
		return processPartition
	case r.Kind == Refused:
		return refusedPartition
	}
	return otherPartition
}

// files are the files of a Log. A file's name has the number of its first record. One call at a time writes to them.
type files struct {
	dir     string
	limits  Limits
	failing bool // the last records could not be written
	syncing *lines.Background

	mu         sync.Mutex                // held for a moment, to read or to change:
	synced     time.Time                 // when the disk was last asked to keep what was written
	partitions [partitionCount]partition // but for what only the writer uses
}

// A partition is the files that hold one sort of records.
type partition struct {
	prefix   string
	maxBytes int64
	list     []file     // oldest first
	last     lines.File // the last of them
}

type file struct {
	path  string
	first int // the number of its first record
	size  int64
}

// open finds what there is, and returns the next number.
func (f *files) open(dir string, limits Limits, logger *slog.Logger) (next int, err error) {
	f.dir, f.syncing = dir, lines.NewBackground(f.sync)
	f.limits = Limits{Bytes: cmp.Or(limits.Bytes, math.MaxInt64), Days: cmp.Or(limits.Days, 100*365)}
	for i, spec := range layout {
		p := &f.partitions[i]
		p.prefix = spec.prefix
		p.maxBytes = f.limits.Bytes / 16 * spec.sixteenths
		p.last.Hold = maxHeld
		p.last.Log = logger
	}
	if dir == "" {
		return 1, nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return 1, fmt.Errorf("history: %w", err)
	}
	names, err := os.ReadDir(dir) // sorted
	if err != nil {
		return 1, fmt.Errorf("history: %w", err)
	}
	for i := range f.partitions {
		p := &f.partitions[i]
		for _, name := range names {
			number, ours := strings.CutPrefix(name.Name(), p.prefix)
			one := file{path: filepath.Join(dir, name.Name())}
			if n, _ := fmt.Sscanf(number, "%d.jsonl", &one.first); !ours || n != 1 {
				continue
			}
			if info, err := name.Info(); err == nil {
				one.size = info.Size()
			}
			p.list = append(p.list, one)
		}
		if len(p.list) == 0 {
			continue
		}
		newest := p.list[len(p.list)-1]
		p.last.Path = newest.path
		next = max(next, newest.first) // none of its records may be readable
		for r := range p.records(time.Time{}) {
			next = max(next, r.ID)
			break
		}
	}
	return next + 1, nil
}

// records returns those of the files that were written to since a moment, the newest first.
func (p *partition) records(since time.Time) iter.Seq[Record] {
	older := slices.Clone(p.list[:max(0, len(p.list)-1)])
	return func(yield func(Record) bool) {
		pass := func(all iter.Seq[[]byte]) bool {
			for line := range all {
				var r Record
				if json.Unmarshal(line, &r) != nil || r.ID <= 0 {
					continue
				}
				r.fillLegacyEvent()
				if !yield(r) {
					return false
				}
			}
			return true
		}
		if !pass(p.last.Backward()) {
			return
		}
		for _, one := range slices.Backward(older) {
			info, err := os.Stat(one.path)
			if err == nil && info.ModTime().Before(since) || !pass(lines.Backward(one.path)) { // one that was removed meanwhile has nothing any more
				return
			}
		}
	}
}

// append writes records, in order, and those before them that are not on disk yet. The error says why some still are not.
func (f *files) append(records []Record) (failed error) {
	var fresh [partitionCount][][]byte
	var first [partitionCount]int
	for i := range records {
		r := &records[i]
		at := partitionOf(r)
		line, err := json.Marshal(r)
		if err != nil { // texts always have a form
			return err
		}
		fresh[at], first[at] = append(fresh[at], append(line, '\n')), cmp.Or(first[at], r.ID)
	}
	for i := range f.partitions {
		failed = errors.Join(failed, f.appendTo(&f.partitions[i], first[i], fresh[i]))
	}
	if len(records) > 0 {
		f.mu.Lock()
		wait := syncPause - time.Since(f.synced)
		f.mu.Unlock()
		f.syncing.Soon(max(0, wait))
	}
	return failed
}

// appendTo writes lines to the last file of a partition, or to a new one when that is full.
func (f *files) appendTo(p *partition, first int, fresh [][]byte) error {
	size := int64(0)
	for _, line := range fresh {
		size += int64(len(line))
	}
	if n := len(p.list); f.dir != "" && size > 0 && (n == 0 || p.list[n-1].size >= min(p.maxBytes/share, largest)) {
		path := filepath.Join(f.dir, fmt.Sprintf("%s%012d.jsonl", p.prefix, first))
		f.mu.Lock()
		leave := p.last.Continue(path)
		p.list = append(p.list, file{path: path, first: first})
		f.mu.Unlock()
		leave()
		f.prune(p, p.maxBytes-size)
	}
	if n := len(p.list); n > 0 {
		p.list[n-1].size += size
	}
	return p.last.Append(fresh...)
}

// prune removes the oldest files: those that are too many, and those that nothing was written to for too long.
func (f *files) prune(p *partition, most int64) {
	size := int64(0)
	age := time.Duration(f.limits.Days) * 24 * time.Hour
	for _, one := range p.list {
		size += one.size
	}
	for len(p.list) > 1 {
		info, err := os.Stat(p.list[0].path)
		if size <= most && err == nil && time.Since(info.ModTime()) < age {
			return
		}
		size -= p.list[0].size
		if err := os.Remove(p.list[0].path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return
		}
		f.mu.Lock()
		p.list = p.list[1:]
		f.mu.Unlock()
	}
}

// sync has the disk keep what was written.
func (f *files) sync() (err error) {
	f.mu.Lock()
	f.synced = time.Now()
	f.mu.Unlock()
	for i := range f.partitions {
		err = errors.Join(err, f.partitions[i].last.Sync())
	}
	return err
}

func (f *files) close() {
	for i := range f.partitions {
		_ = f.partitions[i].last.Close() // an error was told when it was written
	}
}
