package daemon

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/daemon/base"
)

// errUpgrading is the answer to a second upgrade before the first one has begun.
var errUpgrading = errors.New("an upgrade is under way")

// showImage returns what ops.info tells.
func (s *session) showImage() api.Image {
	p := s.process
	rules := ""
	if s.Cluster != nil {
		rules = s.Cluster.Rules.Sum()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	return api.Image{
		Version:   build.Version,
		Commit:    build.Commit(),
		Path:      p.image.Path,
		Since:     p.image.Since,
		Upgrades:  p.image.Upgrades,
		LastError: p.image.LastError,
		Rules:     rules,
	}
}

// askUpgrade checks a binary, "" for the one by which the daemon was started, and has the session end for it.
func (s *session) askUpgrade(ctx context.Context, path string) error {
	p := s.process
	if path == "" {
		path = p.image.First
	}
	err := s.checkUpgrade(ctx, path)
	if err == nil {
		err = s.pauseParts(ctx)
	}
	if err == nil {
		select {
		case p.upgrades <- path:
		default:
			err = errUpgrading // The pause ends with that other upgrade.
		}
	}
	p.setLastError(err)
	return err
}

// setLastError stores for ops.info why the last upgrade failed, or that it did not.
func (p *daemonProcess) setLastError(err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.image.LastError = ""
	if err != nil {
		p.image.LastError = err.Error()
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

// yield has another image go on with the session. leave ends what runs. It returns false if that could not begin: the session goes on here.
func (s *session) yield(ctx context.Context, path string, leave func()) bool {
	p := s.process
	if err := s.pauseParts(ctx); err != nil { // The request may have come to the image before, which paused nothing here.
		s.Log.Error("upgrade refused: " + err.Error())
		p.setLastError(err)
		s.resumeParts()
		return false
	}
	p.notify.reloading("Upgrading")
	s.yielding.Store(true)
	s.yields <- true
	s.Log.Info("upgrading to " + path)
	sockets, err := s.Sockets.Freeze()
	if err != nil {
		s.Log.Error("upgrade: " + err.Error())
		s.resumeParts()
		s.yields <- false
		s.yielding.Store(false)
		p.notify.ready(s)
		return false
	}
	p.next = path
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
	leave()
	s.close(ctx)
	s.frozen.Serial = s.Bus.Next()
	return true
}
