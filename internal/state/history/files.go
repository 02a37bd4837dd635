package history

import (
	"bytes"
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

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/state/history/lines"
)

const (
	// filesPerPartition is the least number of files in a full partition. The oldest file is removed to make room.
	filesPerPartition = 8
	// maxFileSize bounds each file in bytes. Without it, a partition with no size limit would have a single
	// file, which would never become old enough to be removed. It also bounds the cost of a query for recent
	// records, which reads the newest file whole.
	maxFileSize = 1 << 20
	// maxBuffered is the number of newest records that each partition keeps in memory while writes fail.
	maxBuffered = 500
	// minSyncInterval is the minimum time between two fsync calls, so that a crash loop does not wear out the
	// disk.
	minSyncInterval = 5 * time.Second
)

// The history has three partitions, each with its own files and its own part of the size limit. A flood of records of
// one sort therefore evicts only older records of the same sort.
const (
	// processPartition holds process state changes and the automatic repairs that follow them.
	processPartition = iota
	// otherPartition holds user actions and all records that belong to no other partition.
	otherPartition
	// refusedPartition holds refused logins and API calls.
	refusedPartition
	partitionCount
)

// layout defines each partition's file name prefix and its share of the size limit.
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
	case r.Kind == Process || r.API == string(caller.Repair):
		return processPartition
	case r.Kind == Refused:
		return refusedPartition
	}
	return otherPartition
}

// files manages the files of a Log. Each file is named after the ID of its first record. Only one goroutine at
// a time may write.
type files struct {
	dir    string
	limits Limits
	// isFailing is true if the most recent write failed.
	isFailing bool
	syncing   *lines.Background

	// mu guards lastSync and the partitions' file lists. It is only held briefly. Fields that only the writer
	// uses need no lock.
	mu sync.Mutex
	// lastSync is the time at which the most recent fsync started.
	lastSync   time.Time
	partitions [partitionCount]partition
}

// A partition is the set of files that hold one category of records.
type partition struct {
	prefix   string
	maxBytes int64
	// list holds the partition's files, oldest first.
	list []file
	// last is the newest file, to which records are appended.
	last lines.File
	// evicted holds the lines that are older than all files, but that followers may still need.
	evicted evictedLines
}

// fileSize returns the size in bytes at which a file of the partition is full.
func (p *partition) fileSize() int64 { return max(1, min(p.maxBytes/filesPerPartition, maxFileSize)) }

// size returns the total size of the partition's files in bytes.
func (p *partition) size() (size int64) {
	for _, entry := range p.list {
		size += entry.size
	}
	return size
}

// A batch holds new lines of one partition, oldest first, and the IDs of their records.
type batch struct {
	ids   []int
	lines [][]byte
}

// cut returns the first n lines and the rest.
func (b batch) cut(n int) (head [][]byte, rest batch) {
	return b.lines[:n], batch{ids: b.ids[n:], lines: b.lines[n:]}
}

// countExcess returns how many of the oldest lines must go so that the others fit into maxBytes. The newest line
// always stays.
func countExcess(all [][]byte, maxBytes int64) int {
	for i, line := range slices.Backward(all) {
		maxBytes -= int64(len(line))
		if maxBytes < 0 {
			return min(i+1, len(all)-1)
		}
	}
	return 0
}

type file struct {
	path string
	// first is the ID of the first record in the file.
	first int
	size  int64
}

// open scans dir for existing history files and returns the next unused record ID.
func (f *files) open(dir string, limits Limits, logger *slog.Logger) (next int, err error) {
	f.dir, f.syncing = dir, lines.NewBackground(f.sync)
	f.limits = Limits{Bytes: cmp.Or(limits.Bytes, math.MaxInt64), Days: cmp.Or(limits.Days, 100*365)}
	for i, spec := range layout {
		p := &f.partitions[i]
		p.prefix = spec.prefix
		p.maxBytes = f.limits.Bytes / 16 * spec.sixteenths
		p.last.MaxBuffered = maxBuffered
		p.last.Log = logger
	}
	if dir == "" {
		return 1, nil
	}
	if err := os.MkdirAll(dir, 0o700); err != nil {
		return 1, fmt.Errorf("history: %w", err)
	}
	// ReadDir sorts by name, which puts the files of each partition in order of age.
	names, err := os.ReadDir(dir)
	if err != nil {
		return 1, fmt.Errorf("history: %w", err)
	}
	for i := range f.partitions {
		p := &f.partitions[i]
		for _, name := range names {
			number, hasPrefix := strings.CutPrefix(name.Name(), p.prefix)
			entry := file{path: filepath.Join(dir, name.Name())}
			if n, _ := fmt.Sscanf(number, "%d.jsonl", &entry.first); !hasPrefix || n != 1 {
				continue
			}
			if info, err := name.Info(); err == nil {
				entry.size = info.Size()
			}
			p.list = append(p.list, entry)
		}
		if len(p.list) == 0 {
			continue
		}
		newest := p.list[len(p.list)-1]
		p.last.Path = newest.path
		// The file name gives a lower bound for the ID, in case none of the file's records is readable.
		next = max(next, newest.first)
		for r := range p.records(time.Time{}) {
			next = max(next, r.ID)
			break
		}
	}
	return next + 1, nil
}

// records returns the partition's records, newest first. It skips those before since. The clock may have been set
// back, so an old record does not end the search, but a file that was last modified before since does.
func (p *partition) records(since time.Time) iter.Seq[Record] {
	older := slices.Clone(p.list[:max(0, len(p.list)-1)])
	earliest := FormatTime(since)
	return func(yield func(Record) bool) {
		yieldAll := func(all iter.Seq[[]byte]) bool {
			for line := range all {
				if isWrittenBefore(line, earliest) {
					continue
				}
				if r, ok := decodeRecord(line); ok && !yield(r) {
					return false
				}
			}
			return true
		}
		if !yieldAll(p.last.Backward()) {
			return
		}
		for _, entry := range slices.Backward(older) {
			info, err := os.Stat(entry.path)
			if err == nil && info.ModTime().Before(since) {
				return
			}
			// A file that was removed in the meantime yields no lines.
			if !yieldAll(lines.Backward(entry.path)) {
				return
			}
		}
	}
}

// isWrittenBefore reports whether the record in a line is older than a time in TimeFormat. It is much faster than
// decodeRecord, because the time is the second member of each line.
func isWrittenBefore(line []byte, earliest string) bool {
	_, rest, _ := bytes.Cut(line, []byte(`,"time":"`))
	return len(rest) > len(earliest) && string(rest[:len(earliest)]) < earliest
}

// decodeRecord returns the record in a line, or false if the line is unreadable.
func decodeRecord(line []byte) (r Record, ok bool) {
	if json.Unmarshal(line, &r) != nil || r.ID <= 0 {
		return r, false
	}
	r.fillLegacyEvent()
	return r, true
}

// append writes the records in order, after any that are still buffered from a failed write. It returns an
// error if some records are still not on disk.
func (f *files) append(records []Record) (failed error) {
	var batches [partitionCount]batch
	for i := range records {
		r := &records[i]
		line, err := json.Marshal(r)
		// Marshaling a Record cannot fail in practice, because it has only plain fields.
		if err != nil {
			return err
		}
		b := &batches[partitionOf(r)]
		b.ids = append(b.ids, r.ID)
		b.lines = append(b.lines, append(line, '\n'))
	}
	for i := range f.partitions {
		failed = errors.Join(failed, f.appendTo(&f.partitions[i], batches[i]))
	}
	if len(records) > 0 {
		f.mu.Lock()
		wait := minSyncInterval - time.Since(f.lastSync)
		f.mu.Unlock()
		f.syncing.Schedule(max(0, wait))
	}
	return failed
}

// appendTo writes a batch to a partition, and starts a new file whenever the last one is full. It removes old files
// before each write, so the partition exceeds its limit only if the newest file ends with a very large record.
func (f *files) appendTo(p *partition, b batch) (err error) {
	if f.dir == "" || len(b.lines) == 0 {
		return p.last.Append(b.lines...)
	}
	if n := countExcess(b.lines, p.maxBytes); n > 0 {
		// The batch alone exceeds the limit. All existing files are removed, and its oldest lines are never written.
		var excess [][]byte
		excess, b = b.cut(n)
		f.startFile(p, b.ids[0])
		f.prune(p, 0)
		p.evicted.add(excess)
	}
	for len(b.lines) > 0 {
		if len(p.list) == 0 || p.list[len(p.list)-1].size >= p.fileSize() {
			f.startFile(p, b.ids[0])
		}
		newest, n := &p.list[len(p.list)-1], 0
		for ; n < len(b.lines) && newest.size < p.fileSize(); n++ {
			newest.size += int64(len(b.lines[n]))
		}
		f.prune(p, p.maxBytes)
		var head [][]byte
		head, b = b.cut(n)
		err = p.last.Append(head...) // Each call retries the lines of a failed one, so only the last error counts.
	}
	return err
}

// startFile directs the writes of a partition to a new file, whose first record has the given ID.
func (f *files) startFile(p *partition, first int) {
	path := filepath.Join(f.dir, fmt.Sprintf("%s%012d.jsonl", p.prefix, first))
	f.mu.Lock()
	closePrevious := p.last.SwitchTo(path)
	p.list = append(p.list, file{path: path, first: first})
	f.mu.Unlock()
	closePrevious()
}

// prune removes the oldest files of a partition while their total size exceeds maxBytes or they have not been
// modified within the age limit. The newest file always stays.
func (f *files) prune(p *partition, maxBytes int64) {
	size := p.size()
	age := time.Duration(f.limits.Days) * 24 * time.Hour
	for len(p.list) > 1 {
		info, err := os.Stat(p.list[0].path)
		if size <= maxBytes && err == nil && time.Since(info.ModTime()) < age {
			return
		}
		size -= p.list[0].size
		if err == nil && time.Since(info.ModTime()) < followerGrace {
			p.evicted.addFile(p.list[0].path)
		}
		if err := os.Remove(p.list[0].path); err != nil && !errors.Is(err, fs.ErrNotExist) {
			return
		}
		f.mu.Lock()
		p.list = p.list[1:]
		f.mu.Unlock()
	}
}

// sync calls fsync on the newest file of each partition.
func (f *files) sync() (err error) {
	f.mu.Lock()
	f.lastSync = time.Now()
	f.mu.Unlock()
	for i := range f.partitions {
		err = errors.Join(err, f.partitions[i].last.Sync())
	}
	return err
}

func (f *files) close() {
	for i := range f.partitions {
		// A write error was already logged when it first occurred.
		_ = f.partitions[i].last.Close()
		f.partitions[i].evicted.clear()
	}
}
