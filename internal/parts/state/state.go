package state

import (
	"context"
	"encoding/json"
	"errors"
	"os"

	"github.com/supvisors/supvisors/internal/auth/key"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/heartbeat"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/state/disk"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

// Part opens the state folder of the node. A problem with the folder never prevents the programs from running.
type Part struct {
	base *base.Base
	// store is the heartbeat entry of the API key store.
	store *heartbeat.Worker
	// unwritten holds the contents of the files that the previous binary could not write, by file name.
	unwritten map[string][]byte
	// isTemporary is set if Close should remove the state folder when it is empty.
	isTemporary bool
}

// FrozenAs implements base.Freezer.
func (s *Part) FrozenAs() string { return "held" }

// Thaw implements base.Freezer.
func (s *Part) Thaw(held json.RawMessage) error { return json.Unmarshal(held, &s.unwritten) }

// Open implements base.Part.
func (s *Part) Open(b *base.Base) (err error) {
	s.base = b
	where := base.StateFolder(b.Config)
	where.Logger = b.Log.Logger
	where.Held = s.unwritten
	b.State = state.NewFolder(where)
	if b.Config.Device != nil || b.Config.Agent != nil {
		s.store = b.Workers.Add("Store")
		b.Keys, err = key.Open(b.State, b.State.Path(""))
		if err != nil {
			b.Log.Warn("the files with the keys cannot be written: " + base.OneLine(err.Error()))
		}
		s.store.Set(heartbeat.Started)
		s.store.Set(heartbeat.Initialized)
	}
	s.findOrphans()
	b.AddProblems(replacedStates(b.State.Path("")))
	b.OnTick(func(bool) {
		b.State.Retry()
		b.Records.Retry()
	})
	return nil
}

// findOrphans finds the processes that a killed daemon left running, and opens the file in which this daemon
// records its own children.
func (s *Part) findOrphans() {
	b := s.base
	b.Left.Alone = true
	if b.Config.Supervisord.Leftovers == config.IgnoreLeftovers || !base.HasPlace(b.Config) {
		return
	}
	_, statErr := os.Stat(b.State.Path(""))
	s.isTemporary = statErr != nil || b.Config.StateDir() == ""
	err := b.State.Claim()
	if err == nil {
		b.Records, b.Left.Children, err = leftover.Open(b.State.Path(base.RecordsFile), b.Log.Logger)
	}
	if err != nil {
		b.Log.Warn("children are not written down: if the daemon is killed, the next one will not find them", "error",
			err)
		b.Left.Alone = !errors.Is(err, disk.ErrInUse) && !errors.Is(err, leftover.ErrInUse)
	}
}

// Freeze implements base.Freezer.
func (s *Part) Freeze(context.Context) (json.RawMessage, error) {
	err := s.Close()
	held, marshalErr := json.Marshal(s.base.State.Held())
	return held, errors.Join(err, marshalErr)
}

// Run implements base.Part.
func (s *Part) Run(context.Context) {}

// Close closes the state folder. It removes a temporary folder that is empty, so that a clean exit leaves no
// files.
func (s *Part) Close() error {
	defer s.store.Set(heartbeat.Terminated)
	return s.base.InTime(func() {
		if s.base.Records != nil {
			s.base.Records.Close()
			if s.isTemporary {
				// Remove fails if the folder is not empty, which is intended.
				os.Remove(s.base.State.Path(""))
			}
		}
		s.base.State.Close()
	})
}
