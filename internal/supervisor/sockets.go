package supervisor

import (
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/safepath"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Sockets are the listening sockets that a daemon holds for its programs (the option sockets). They are open while a program has them, in an active group
// or in the configuration, whether it runs or not, and over a restart of the daemon in place: the next Supervisor gets the same set.
type Sockets struct {
	mu     sync.Mutex
	open   map[string]*sharedSocket // by URL
	closed []*sharedSocket          // those of them that openAll is to open
}

// NewSockets returns an empty set.
func NewSockets() *Sockets { return &Sockets{open: map[string]*sharedSocket{}} }

// hold returns the sockets of a process. Those that are new are opened by openAll, or with the first child: one that is to go may have their port until then.
// A process that was left has them already.
func (s *Sockets) hold(spec *process.Spec, left bool, keeper *sandbox.Keeper, log *slog.Logger) (all []child.Socket) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, socket := range spec.Sockets {
		one := s.open[socket.URL]
		if one == nil {
			one = &sharedSocket{held: true}
			s.open[socket.URL] = one
		}
		if opened, err := one.configure(socket, keeper.HoldSocket(spec, socket), log); err != nil {
			log.Warn(err.Error())
		} else if !opened && !slices.Contains(s.closed, one) {
			s.closed = append(s.closed, one)
		}
		if left {
			one.use()
		}
		all = append(all, one)
	}
	return all
}

// openAll opens what is not open. What cannot be is told, and tried again with the next change and at each start.
func (s *Sockets) openAll(log *slog.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.closed = slices.DeleteFunc(s.closed, func(one *sharedSocket) bool {
		one.mu.Lock()
		defer one.mu.Unlock()
		if s.open[one.config.URL] != one {
			return true
		}
		err := one.create()
		if err != nil {
			log.Warn(err.Error())
		}
		return err == nil
	})
}

// drop closes the sockets that nobody wants any more.
func (s *Sockets) drop(wanted func(url string) bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for url, one := range s.open {
		if !wanted(url) {
			one.drop()
			delete(s.open, url)
		}
	}
}

// configure gives the socket what has changed of its options, and reports whether it is open.
func (s *sharedSocket) configure(
	to process.Socket, place *sandbox.HeldSocket, log *slog.Logger,
) (opened bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	to.Name = ""
	same := s.config == to
	s.config = to
	s.place = place
	s.log = log
	if s.file != nil && s.made == nil {
		s.note()
	}
	if s.file != nil && !same {
		err = s.prepare(s.file)
	}
	return s.file != nil, err
}

// use counts a child that has the socket.
func (s *sharedSocket) use() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users++
}

// refresh makes a socket that no child has what a program expects: accept waits, whatever the last one has set, and its file is there. The caller holds mu.
func (s *sharedSocket) refresh() error {
	if s.file == nil {
		return nil
	}
	if s.made != nil && !s.hasFile() { // somebody has tidied up
		s.close()
		return nil
	}
	return letWait(s.file)
}

// hasFile reports whether the file of a Unix socket is still that of this one.
func (s *sharedSocket) hasFile() bool {
	now, err := os.Lstat(s.config.Address)
	return err == nil && os.SameFile(now, s.made)
}

// drop closes the socket for good.
func (s *sharedSocket) drop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil && s.made != nil && s.hasFile() {
		safepath.Remove(s.config.Address) // an error means that somebody was faster
	}
	s.close()
	s.place.Release()
}

// note remembers the file of a Unix socket that is held.
func (s *sharedSocket) note() {
	s.made = nil
	if s.held && s.config.Network == "unix" {
		s.made, _ = os.Lstat(s.config.Address) // nil when it is gone already
	}
}

// SavedHeld is a socket that is held, in an upgrade in place.
type SavedHeld struct {
	Config process.Socket `json:"config"`
	SavedSocket
}

func (s *Sockets) freeze() (saved []SavedHeld, failed error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, one := range s.open {
		socket, err := one.freeze()
		saved, failed = append(saved, SavedHeld{Config: one.config, SavedSocket: socket}), errors.Join(failed, err)
	}
	clear(s.open)
	return saved, failed
}

func (s *Sockets) takeUp(saved []SavedHeld, log *slog.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, socket := range saved {
		one := &sharedSocket{config: socket.Config, log: log, held: true}
		one.takeUp(socket.SavedSocket)
		one.note()
		s.open[socket.Config.URL] = one
	}
}

// takeUpLeft goes on with the sockets that programs have which a daemon was killed beside: others that share them could not be started until all have ended.
func (s *Sockets) takeUpLeft(spawner child.Spawner, left []leftover.Child, log *slog.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range left {
		for url := range c.Held {
			if s.open[url] != nil {
				continue
			}
			if file := child.TakeUpHeld(spawner, c, url); file != nil {
				log.Info("Taking up socket " + url)
				s.open[url] = &sharedSocket{config: process.Socket{URL: url}, log: log, held: true, file: file}
			}
		}
	}
}

// dropSockets closes what neither the configuration nor an active group has, and opens what is new. The caller holds mu.
func (s *Supervisor) dropSockets() {
	wanted := sync.OnceValue(func() map[string]bool { // nobody asks when there are no sockets
		urls := map[string]bool{}
		groups := slices.Clone(s.loaded.Load().Groups)
		for _, g := range s.current.Load().added() {
			groups = append(groups, g.config)
		}
		for _, g := range groups {
			for _, spec := range g.Specs {
				for _, socket := range spec.Sockets {
					urls[socket.URL] = true
				}
			}
		}
		return urls
	})
	s.sockets.drop(func(url string) bool { return wanted()[url] })
	s.sockets.openAll(s.deps.Log.Logger)
}
