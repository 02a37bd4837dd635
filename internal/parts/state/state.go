// Package state keeps what must survive a restart of the daemon.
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
	"github.com/supvisors/supvisors/internal/history/eventlog"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
)

const ()

// Part keeps the state of the node. Nothing that is wrong with it keeps the programs from running.
type Part struct {
	base    *base.Base
	store   *heartbeat.Worker // of the keys
	held    map[string][]byte // by name: what the image before could not write
	passing bool              // the folder is not there for longer than what is in it
}

// FrozenAs implements Freezer.
func (s *Part) FrozenAs() string { return "held" }

// Thaw implements Freezer.
func (s *Part) Thaw(held json.RawMessage) error { return json.Unmarshal(held, &s.held) }

// Open implements Part.
func (s *Part) Open(b *base.Base) (err error) {
	s.base = b
	where := base.StateFolder(b.Config)
	where.Logger = b.Log.Logger
	where.Held = s.held
	b.State = eventlog.NewFolder(where)
	if b.Config.Device != nil || b.Config.Agent != nil {
		s.store = b.Workers.Add("Store")
		b.Keys, err = key.Open(b.State, b.State.Path(""))
		if err != nil {
			b.Log.Warn("the files with the keys cannot be written: " + base.OneLine(err.Error()))
		}
		s.store.Set(heartbeat.Started)
		s.store.Set(heartbeat.Initialized)
	}
	s.findLeft()
	b.AddProblems(replacedStates(b.State.Path("")))
	b.OnTick(func(bool) {
		b.State.Retry()
		b.Records.Retry()
	})
	return nil
}

// findLeft finds what a daemon that was killed has left running, and has the children of this one written down.
func (s *Part) findLeft() {
	b := s.base
	b.Left.Alone = true
	if b.Config.Supervisord.Leftovers == config.IgnoreLeftovers || !base.HasPlace(b.Config) {
		return
	}
	_, there := os.Stat(b.State.Path(""))
	s.passing = there != nil || b.Config.StateDir() == ""
	err := b.State.Claim()
	if err == nil {
		b.Records, b.Left.Children, err = leftover.Open(b.State.Path(base.RecordsFile), b.Log.Logger)
	}
	if err != nil {
		b.Log.Warn("children are not written down: if the daemon is killed, the next one will not find them", "error",
			err)
		b.Left.Alone = !errors.Is(err, eventlog.ErrInUse) && !errors.Is(err, leftover.ErrInUse)
	}
}

// Freeze implements Freezer.
func (s *Part) Freeze(context.Context) (json.RawMessage, error) {
	err := s.Close()
	held, failed := json.Marshal(s.base.State.Held())
	return held, errors.Join(err, failed)
}

// Run implements Part.
func (s *Part) Run(context.Context) {}

// Close leaves no trace of a daemon that has ended in order, unless it keeps more than that.
func (s *Part) Close() error {
	defer s.store.Set(heartbeat.Terminated)
	return s.base.InTime(func() {
		if s.base.Records != nil {
			s.base.Records.Close()
			if s.passing {
				os.Remove(s.base.State.Path("")) // which is refused if there is anything in it
			}
		}
		s.base.State.Close()
	})
}
