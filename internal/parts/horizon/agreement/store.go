package agreement

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/history/lines"
	"github.com/supvisors/supvisors/rest/agent"
)

const (
	writeDelay = 100 * time.Millisecond // how long changes wait for others
	retryDelay = time.Second            // after a failure
)

// The keys in the file are the identifiers of agreements and instances behind these.
const (
	agreementKey = "agreement/"
	instanceKey  = "instance/"
)

// store is the file. What waits for the disk is only what it is to hold in the end, so that a slow one costs no memory.
type store struct {
	tell *slog.Logger

	writing sync.Mutex // taken before mu, for:
	file    *eventlog.File
	failing bool // the last write went wrong

	mu      sync.Mutex
	pending map[string]change // by key
	changes int               // so far
	timer   *time.Timer       // writes when changes have waited
}

// change is what a key is to have. The values come to the file in the order of their numbers.
type change struct {
	number int
	value  any // nil is to be removed
}

// openStore opens the file and returns what is in it, oldest first.
func openStore(cfg Config) (s *store, agreements []*agent.Agreement, instances []*agent.Instance) {
	s = &store{
		file:    journal.OpenFile(cfg.Path, 2*(maxAgreements+maxInstances), fromDatabase, cfg.Logger),
		tell:    cfg.Logger,
		pending: map[string]change{},
	}
	s.file.Wanted = lines.NewestEntries
	s.timer = time.AfterFunc(time.Hour, func() { _ = s.flush() })
	s.timer.Stop()
	if d := s.file.Damage; d != nil {
		s.tell.Error("agreement history was damaged: a new one is begun", "kept", d.Kept, "error", d.Cause)
		cfg.Log.Append(journal.Record{
			Severity: journal.Error,
			Code:     journal.CodeDatabaseError,
			Source:   journal.Database{},
			Message:  fmt.Sprintf("the history of agreements was damaged, its file was moved to %s", d.Kept),
		})
	}
	if err := s.file.Unkept; err != nil {
		s.tell.Warn("agreement history is not on disk: it is kept in memory until the daemon ends", "error", err)
	}
	unreadable, newest := 0, lines.Newest()
	_ = s.file.Keep(func(line []byte) bool { // a disk that takes nothing has all the same been read
		if !lines.Sound(line) {
			unreadable++
		}
		e, counts := newest(line)
		if !counts {
			return false
		}
		if strings.HasPrefix(e.Key, agreementKey) {
			agreements = appendRead(agreements, e.Value)
		} else {
			instances = appendRead(instances, e.Value)
		}
		return true
	})
	if unreadable > 0 {
		s.tell.Warn("agreement history: entries that cannot be read were dropped", "count", unreadable)
	}
	slices.Reverse(agreements)
	slices.Reverse(instances)
	return s, agreements, instances
}

func appendRead[T any](list []*T, data []byte) []*T {
	value := new(T)
	if json.Unmarshal(data, value) != nil { // it is of a later release
		return list
	}
	return append(list, value)
}

// fromDatabase makes lines of the entries in the database of an earlier release, which had numbers as keys.
func fromDatabase(bucket string, _, value []byte) []byte {
	var named struct {
		ID string `json:"ID"`
	}
	if json.Unmarshal(value, &named) != nil {
		return nil
	}
	line, err := lines.EntryOf(strings.TrimSuffix(bucket, "s")+"/"+named.ID, json.RawMessage(value))
	if err != nil {
		return nil
	}
	return line
}

// put has a value written, or removed when it is nil. The value is not changed any more.
func (s *store) put(key string, value any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.pending) == 0 {
		s.timer.Reset(writeDelay)
	}
	s.changes++
	s.pending[key] = change{number: s.changes, value: value}
}

// flush writes what is pending.
func (s *store) flush() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.mu.Lock()
	pending := s.pending
	s.pending = map[string]change{}
	s.mu.Unlock()
	err := s.write(pending)
	s.account(err, pending)
	return err
}

// account tells about failures, once when they begin and once when they end, and has what could not be written tried again.
func (s *store) account(err error, failed map[string]change) {
	if s.failing != (err != nil) {
		s.failing = err != nil
		if s.failing {
			s.tell.Error("agreement history cannot be written", "error", err)
		} else {
			s.tell.Warn("agreement history is written again")
		}
	}
	if err == nil {
		return
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	for key, c := range failed {
		if _, newer := s.pending[key]; !newer {
			s.pending[key] = c
		}
	}
	s.timer.Reset(retryDelay)
}

// write brings changes to disk.
func (s *store) write(changes map[string]change) error {
	var all [][]byte
	for _, key := range slices.SortedFunc(maps.Keys(changes), func(a, b string) int {
		return changes[a].number - changes[b].number
	}) {
		line, err := lines.EntryOf(key, changes[key].value)
		if err != nil {
			return err
		}
		all = append(all, line)
	}
	if all == nil {
		return nil
	}
	return s.file.Write(all...)
}

// close writes what is pending and closes the file.
func (s *store) close() error {
	err := s.flush()
	s.timer.Stop()
	return errors.Join(err, s.file.Close())
}
