package leases

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"sync"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/lease"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
)

// historyFile is the state file that holds savedHistories. It is separate from leases.json, which changes only
// with a fencing token or the voters.
const historyFile = "owners.json"

type savedHistories struct {
	Processes lease.Histories `json:"processes"`
}

// historyStore holds each process's previous lease owners and job runs as far as this node knows them, and
// persists them.
type historyStore struct {
	deps    *Deps
	changed chan struct{} // changed is signaled when there are unsaved changes.

	mu        sync.Mutex
	histories lease.Histories
	isSaved   bool

	writing sync.Mutex // writing keeps the writes to disk in order.
}

func openHistoryStore(deps *Deps) *historyStore {
	var saved savedHistories
	if err := deps.State.Load(historyFile, &saved); err != nil && !errors.Is(err, fs.ErrNotExist) {
		deps.Cluster.Log.Warn("cannot read the saved lease history, "+
			"so the last owners and runs of exclusive processes are not known until other nodes send them",
			"error", err)
	}
	return &historyStore{deps: deps, changed: make(chan struct{}, 1), histories: saved.Processes, isSaved: true}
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
	wakeup.Send(s.changed)
}

// save writes all previously added histories to the state folder, which itself reports a failed write.
func (s *historyStore) save() {
	s.writing.Lock()
	defer s.writing.Unlock()
	s.mu.Lock()
	histories, isSaved := s.histories, s.isSaved
	s.isSaved = true
	s.mu.Unlock()
	if !isSaved {
		s.deps.State.Keep(historyFile, savedHistories{Processes: histories})
	}
}

// listUnsaved returns the jobs whose last stop or resumption is only in memory.
func (s *historyStore) listUnsaved() (changes []ops.Change) {
	var onDisk, inMemory savedHistories
	s.deps.State.LoadUnsaved(historyFile, &onDisk, &inMemory)
	for name, h := range inMemory.Processes {
		if h.Schedule.Stopped != onDisk.Processes[name].Schedule.Stopped {
			changes = append(changes, describeSchedule(name, h.Schedule))
		}
	}
	return changes
}

func (s *historyStore) listStored() (changes []ops.Change) {
	var onDisk savedHistories
	s.deps.State.LoadStored(historyFile, &onDisk)
	for name, h := range onDisk.Processes {
		changes = append(changes, describeSchedule(name, h.Schedule))
	}
	return changes
}

func describeSchedule(job string, state lease.ScheduleState) ops.Change {
	version := fmt.Sprintf("%s %s %d", historyFile, job, state.Clock)
	return ops.Change{Kind: ops.ChangeOfProcess, Name: job, Version: version}
}

// saveInBackground saves each change in a goroutine. The returned function stops the goroutine and saves any
// remaining change.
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
		_ = statedir.AwaitDisk(s.deps.State, s.save) // The state folder itself reports an unresponsive disk.
	}
}
