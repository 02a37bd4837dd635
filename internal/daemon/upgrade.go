package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/lib/build"
)

// errUpgrading rejects an upgrade request while another one is still queued.
var errUpgrading = errors.New("an upgrade is under way")

// describeBinary returns the version and upgrade history of the running binary, for the ops.info method.
func (s *session) describeBinary() api.Binary {
	p := s.process
	rules := s.Topology.RulesSum()
	p.mu.Lock()
	defer p.mu.Unlock()
	return api.Binary{
		Version:   build.Version,
		Commit:    build.Commit(),
		Path:      p.binary.Path,
		Since:     p.binary.Since,
		Upgrades:  p.binary.Upgrades,
		LastError: p.binary.LastError,
		Rules:     rules,
	}
}

// requestUpgrade checks the binary at path and queues an upgrade to it. An empty path means the path that the
// daemon was started with.
func (s *session) requestUpgrade(ctx context.Context, path string) error {
	p := s.process
	if path == "" {
		path = p.binary.First
	}
	err := s.checkUpgrade(ctx, path)
	if err == nil {
		err = s.pauseParts(ctx)
	}
	if err == nil {
		select {
		case p.upgrades <- path:
		default:
			err = errUpgrading // The queued upgrade resumes the paused parts.
		}
	}
	p.setLastError(err)
	return err
}

// setLastError records the error of the last upgrade for ops.info. A nil error clears it.
func (p *daemonProcess) setLastError(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.binary.LastError = ""
	if err != nil {
		p.binary.LastError = err.Error()
	}
}

// pauseTimeout is how long an upgrade waits for work that it must not interrupt, such as a migration.
const pauseTimeout = time.Minute

// pauseParts waits until an upgrade interrupts no work of a base.Pauser. The parts stay paused until resumeParts.
func (s *session) pauseParts(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, pauseTimeout)
	defer cancel()
	var resumes []func()
	for _, part := range s.parts {
		pauser, ok := part.(base.Pauser)
		if !ok {
			continue
		}
		resume, err := pauser.PauseForUpgrade(ctx)
		if err != nil {
			for _, resume := range resumes {
				resume()
			}
			return &api.UpgradeError{Kind: api.Busy, Text: fmt.Sprintf("%v; upgrade when that has ended", err)}
		}
		resumes = append(resumes, resume)
	}
	s.process.mu.Lock()
	defer s.process.mu.Unlock()
	s.resumes = append(s.resumes, resumes...)
	return nil
}

// resumeParts ends all pauses after an upgrade has failed.
func (s *session) resumeParts() {
	s.process.mu.Lock()
	resumes := s.resumes
	s.resumes = nil
	s.process.mu.Unlock()
	for _, resume := range resumes {
		resume()
	}
}

// handOver freezes the session for the new binary at path. It calls stopParts to stop the running parts. It
// returns false if the handover could not start, in which case the session continues.
func (s *session) handOver(ctx context.Context, path string, stopParts func()) bool {
	p := s.process
	// The parts are paused again, because the request may have been queued by the previous binary.
	if err := s.pauseParts(ctx); err != nil {
		s.Log.Error("upgrade refused: " + err.Error())
		p.setLastError(err)
		s.resumeParts()
		return false
	}
	p.notify.sendReloading("Upgrading")
	s.isHandingOver.Store(true)
	s.handovers <- true
	s.Log.Info("upgrading to " + path)
	sockets, err := s.Sockets.Freeze()
	if err != nil {
		s.Log.Error("upgrade: " + err.Error())
		s.resumeParts()
		s.handovers <- false
		s.isHandingOver.Store(false)
		p.notify.sendReady(s)
		return false
	}
	p.nextBinary = path
	s.frozen = &savedState{
		Format:  stateFormat,
		Path:    p.path,
		Config:  s.Config.Save(),
		Sockets: sockets,
		parts:   map[string]json.RawMessage{},
	}
	for _, part := range s.parts {
		if y, ok := part.(base.Yielder); ok {
			y.Yield(ctx)
		}
	}
	stopParts()
	s.close(ctx)
	s.frozen.Serial = s.Bus.Next()
	return true
}
