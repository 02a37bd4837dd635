package leases

import (
	"context"
	"errors"
	"io/fs"
	"sync"

	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// historyFile keeps a savedHistories. It is separate from leases.json, which changes only with a token or the voters.
const historyFile = "owners.json"

type savedHistories struct {
	Processes lease.Histories `json:"processes"`
}

// historyStore holds what this node knows of the last owners and of the jobs, and keeps that on the disk.
type historyStore struct {
	base    *base.Base
	changed chan struct{} // has a token when there is something to save

	mu        sync.Mutex
	histories lease.Histories
	isSaved   bool

	writing sync.Mutex // keeps the writes in order
}

func openHistoryStore(b *base.Base) *historyStore {
	var saved savedHistories
	if err := b.State.Load(historyFile, &saved); err != nil && !errors.Is(err, fs.ErrNotExist) {
		b.Cluster.Log.Warn("the last owners and runs under QUORUM are not known until other nodes send them",
			"error", err)
	}
	return &historyStore{base: b, changed: make(chan struct{}, 1), histories: saved.Processes, isSaved: true}
}

func (s *historyStore) get() lease.Histories {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.histories
}

// add merges histories into the store. It never waits for the disk.
func (s *historyStore) add(histories lease.Histories) {
	s.mu.Lock()
	defer s.mu.Unlock()
	union, changed := s.histories.Merge(histories)
	if !changed {
		return
	}
	s.histories = union
	s.isSaved = false
	select {
	case s.changed <- struct{}{}:
	default:
	}
}

// save returns when the state folder has all that was added before. The folder reports a write that fails.
func (s *historyStore) save() {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.mu.Lock()
	histories, isSaved := s.histories, s.isSaved
	s.isSaved = true
	s.mu.Unlock()
	if !isSaved {
		s.base.State.Keep(historyFile, savedHistories{Processes: histories})
	}
}

// saveInBackground saves each change until the returned function is called, which saves the rest.
func (s *historyStore) saveInBackground() (stop func()) {
	ctx, cancel := context.WithCancel(context.Background())
	go func() {
		for {
			select {
			case <-s.changed:
				s.save()
			case <-ctx.Done():
				return
			}
		}
	}()
	return func() {
		cancel()
		_ = s.base.InTime(s.save) // The state folder reports a disk that does not answer.
	}
}
