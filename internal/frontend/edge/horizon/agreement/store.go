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

	"github.com/supvisors/supvisors/internal/state/history/eventlog"
	"github.com/supvisors/supvisors/internal/state/history/lines"
	"github.com/supvisors/supvisors/rest/agent"
)

const (
	// writeDelay is how long changes are collected before they are written together.
	writeDelay = 100 * time.Millisecond
	// retryDelay is the delay before a failed write is repeated.
	retryDelay = time.Second
)

// A key in the history file is one of these prefixes followed by the ID of the agreement or instance.
const (
	agreementKey = "agreement/"
	instanceKey  = "instance/"
)

// store writes the history file in the background. It queues only the latest value of each key, so a slow disk
// does not make the queue grow without bound.
type store struct {
	log *slog.Logger

	// writing guards file and failing. It is locked before mu.
	writing sync.Mutex
	file    *eventlog.File
	// failing is true if the last write failed.
	failing bool

	mu      sync.Mutex
	pending map[string]change
	// changes counts the calls of put, to number the changes.
	changes int
	// timer calls flush after writeDelay or retryDelay.
	timer *time.Timer
}

// change is a pending value for a key. Changes are written in the order of their numbers.
type change struct {
	number int
	// value is nil if the key is to be deleted.
	value any
}

// openStore opens the history file and returns its entries, oldest first.
func openStore(cfg Config) (s *store, agreements []*agent.Agreement, instances []*agent.Instance) {
	s = &store{
		file:    eventlog.OpenFile(cfg.Path, 2*(maxAgreements+maxInstances), fromDatabase, cfg.Logger),
		log:     cfg.Logger,
		pending: map[string]change{},
	}
	s.file.NewFilter = lines.NewestEntries
	s.timer = time.AfterFunc(time.Hour, func() { _ = s.flush() })
	s.timer.Stop()
	if d := s.file.Damage; d != nil {
		s.log.Error("agreement history was damaged: starting a new file", "kept", d.MovedTo, "error", d.Cause)
		cfg.Log.Append(eventlog.Record{
			Severity: eventlog.Error,
			Code:     eventlog.CodeDatabaseError,
			Source:   eventlog.Database{},
			Message:  fmt.Sprintf("the history of agreements was damaged, its file was moved to %s", d.MovedTo),
		})
	}
	if err := s.file.PersistErr; err != nil {
		s.log.Warn("agreement history is not on disk: it is kept in memory until the daemon ends", "error", err)
	}
	unreadable, newest := 0, lines.Newest()
	// Keep reads the entries even if it cannot write the file, so its error is ignored.
	_ = s.file.Compact(func(line []byte) bool {
		if !lines.HasValidChecksum(line) {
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
		s.log.Warn("agreement history: entries that cannot be read were dropped", "count", unreadable)
	}
	slices.Reverse(agreements)
	slices.Reverse(instances)
	return s, agreements, instances
}

func appendRead[T any](list []*T, data []byte) []*T {
	value := new(T)
	// Skip an entry that cannot be decoded, since a later release may have written it.
	if json.Unmarshal(data, value) != nil {
		return list
	}
	return append(list, value)
}

// fromDatabase converts an entry in the database of an earlier release, which had numeric keys, to a line of
// the file.
func fromDatabase(bucket string, _, value []byte) []byte {
	var named struct {
		ID string `json:"ID"`
	}
	if json.Unmarshal(value, &named) != nil {
		return nil
	}
	line, err := lines.EncodeEntry(strings.TrimSuffix(bucket, "s")+"/"+named.ID, json.RawMessage(value))
	if err != nil {
		return nil
	}
	return line
}

// put queues a value for writing, or the deletion of the key if value is nil. The caller must not modify value
// afterwards.
func (s *store) put(key string, value any) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.pending) == 0 {
		s.timer.Reset(writeDelay)
	}
	s.changes++
	s.pending[key] = change{number: s.changes, value: value}
}

// flush writes the pending changes.
func (s *store) flush() error {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.mu.Lock()
	pending := s.pending
	s.pending = map[string]change{}
	s.mu.Unlock()
	err := s.write(pending)
	s.handleWriteResult(err, pending)
	return err
}

// handleWriteResult logs when writes begin to fail and when they recover. It queues failed changes for a retry.
func (s *store) handleWriteResult(err error, failed map[string]change) {
	if s.failing != (err != nil) {
		s.failing = err != nil
		if s.failing {
			s.log.Error("agreement history cannot be written", "error", err)
		} else {
			s.log.Warn("agreement history is written again")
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

// write writes changes to the file in the order in which they were made.
func (s *store) write(changes map[string]change) error {
	var all [][]byte
	for _, key := range slices.SortedFunc(maps.Keys(changes), func(a, b string) int {
		return changes[a].number - changes[b].number
	}) {
		line, err := lines.EncodeEntry(key, changes[key].value)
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

// close writes the pending changes and closes the file.
func (s *store) close() error {
	err := s.flush()
	s.timer.Stop()
	return errors.Join(err, s.file.Close())
}
