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
	// filesPerPartition is the number of files in a full partition. The oldest file is removed to make room.
	filesPerPartition = 8
	// maxFileSize bounds each file in bytes. Without it, a partition with no size limit would have a single
	// file, which would never become old enough to be removed.
	maxFileSize = 16 << 20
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

// records returns the partition's records, newest first. It skips files that were last modified before since.
func (p *partition) records(since time.Time) iter.Seq[Record] {
	older := slices.Clone(p.list[:max(0, len(p.list)-1)])
	return func(yield func(Record) bool) {
		yieldAll := func(all iter.Seq[[]byte]) bool {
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

// append writes the records in order, after any that are still buffered from a failed write. It returns an
// error if some records are still not on disk.
func (f *files) append(records []Record) (failed error) {
	var newLines [partitionCount][][]byte
	var first [partitionCount]int
	for i := range records {
		r := &records[i]
		at := partitionOf(r)
		line, err := json.Marshal(r)
		// Marshaling a Record cannot fail in practice, because it has only plain fields.
		if err != nil {
			return err
		}
		newLines[at] = append(newLines[at], append(line, '\n'))
		first[at] = cmp.Or(first[at], r.ID)
	}
	for i := range f.partitions {
		failed = errors.Join(failed, f.appendTo(&f.partitions[i], first[i], newLines[i]))
	}
	if len(records) > 0 {
		f.mu.Lock()
		wait := minSyncInterval - time.Since(f.lastSync)
		f.mu.Unlock()
		f.syncing.Schedule(max(0, wait))
	}
	return failed
}

// appendTo writes lines to the last file of a partition. It starts a new file if the last one is full.
func (f *files) appendTo(p *partition, first int, newLines [][]byte) error {
	size := int64(0)
	for _, line := range newLines {
		size += int64(len(line))
	}
	needsNewFile := len(p.list) == 0 || p.list[len(p.list)-1].size >= min(p.maxBytes/filesPerPartition, maxFileSize)
	if f.dir != "" && size > 0 && needsNewFile {
		path := filepath.Join(f.dir, fmt.Sprintf("%s%012d.jsonl", p.prefix, first))
		f.mu.Lock()
		closePrevious := p.last.SwitchTo(path)
		p.list = append(p.list, file{path: path, first: first})
		f.mu.Unlock()
		closePrevious()
		f.prune(p, p.maxBytes-size)
	}
	if n := len(p.list); n > 0 {
		p.list[n-1].size += size
	}
	return p.last.Append(newLines...)
}

// prune removes the oldest files of a partition while their total size exceeds maxBytes or they have not been
// modified within the age limit. The newest file always stays.
func (f *files) prune(p *partition, maxBytes int64) {
	size := int64(0)
	age := time.Duration(f.limits.Days) * 24 * time.Hour
	for _, entry := range p.list {
		size += entry.size
	}
	for len(p.list) > 1 {
		info, err := os.Stat(p.list[0].path)
		if size <= maxBytes && err == nil && time.Since(info.ModTime()) < age {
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
	}
}
