package supervisor

import (
	"errors"
	"log/slog"
	"os"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Sockets is the set of listening sockets that the daemon holds for programs with the sockets option. A socket
// stays open while any active or configured program names it, whether or not the program runs. The set survives
// a restart of the daemon within the same process, because it is passed to the next Supervisor.
type Sockets struct {
	mu       sync.Mutex
	open     map[string]*sharedSocket // open is keyed by URL.
	unopened []*sharedSocket          // unopened lists the sockets that openAll still has to open.
}

// NewSockets returns an empty set.
func NewSockets() *Sockets { return &Sockets{open: map[string]*sharedSocket{}} }

// hold registers and returns the sockets of a process. New sockets are opened later, by openAll or by the first
// start, because a process that is being removed may still use the port. If left is true, a child of a killed
// daemon already has the sockets and is counted as a user.
func (s *Sockets) hold(spec *process.Spec, left bool, keeper *sandbox.Manager, log *slog.Logger) (all []child.Socket) {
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
		} else if !opened && !slices.Contains(s.unopened, one) {
			s.unopened = append(s.unopened, one)
		}
		if left {
			one.addUser()
		}
		all = append(all, one)
	}
	return all
}

// openAll opens the registered sockets that are not open yet. A failure is logged, and the socket is tried
// again at the next configuration change and at each start.
func (s *Sockets) openAll(log *slog.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unopened = slices.DeleteFunc(s.unopened, func(one *sharedSocket) bool {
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

// drop closes and removes the sockets for which wanted returns false.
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

// configure applies changed options to the socket, and reports whether the socket is open.
func (s *sharedSocket) configure(
	to process.Socket, place *sandbox.HeldSocket, log *slog.Logger,
) (opened bool, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	to.Name = ""
	same := s.config == to
	s.config = to
	s.folder = place
	s.log = log
	if s.file != nil && s.fileInfo == nil {
		s.recordFile()
	}
	if s.file != nil && !same {
		err = s.prepare(s.file)
	}
	return s.file != nil, err
}

// addUser counts one more child that has the socket open.
func (s *sharedSocket) addUser() {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.users++
}

// refresh resets an unused socket for the next child. It restores blocking mode, which the previous child may
// have changed, and closes the socket if its file has disappeared. The caller must hold mu.
func (s *sharedSocket) refresh() error {
	if s.file == nil {
		return nil
	}
	if s.fileInfo != nil && !s.hasFile() { // Another program has removed or replaced the socket file.
		s.close()
		return nil
	}
	return setBlocking(s.file)
}

// hasFile reports whether the path of a Unix socket still refers to the file that this socket created.
func (s *sharedSocket) hasFile() bool {
	now, err := os.Lstat(s.config.Address)
	return err == nil && os.SameFile(now, s.fileInfo)
}

// drop closes the socket permanently and removes its file.
func (s *sharedSocket) drop() {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.file != nil && s.fileInfo != nil && s.hasFile() {
		safepath.Remove(s.config.Address) // An error means that the file is already gone.
	}
	s.close()
	s.folder.Release()
}

// recordFile remembers the identity of a held Unix socket's file, for hasFile.
func (s *sharedSocket) recordFile() {
	s.fileInfo = nil
	if s.held && s.config.Network == "unix" {
		s.fileInfo, _ = os.Lstat(s.config.Address) // The result is nil if the file is already gone.
	}
}

// SavedHeldSocket is the state of a member of Sockets during an in-place upgrade.
type SavedHeldSocket struct {
	Config process.Socket `json:"config"`
	SavedSocket
}

func (s *Sockets) freeze() (saved []SavedHeldSocket, failed error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, one := range s.open {
		socket, err := one.freeze()
		saved, failed = append(saved, SavedHeldSocket{Config: one.config, SavedSocket: socket}), errors.Join(failed,
			err)
	}
	clear(s.open)
	return saved, failed
}

func (s *Sockets) restore(saved []SavedHeldSocket, log *slog.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, socket := range saved {
		one := &sharedSocket{config: socket.Config, log: log, held: true}
		one.restore(socket.SavedSocket)
		one.recordFile()
		s.open[socket.Config.URL] = one
	}
}

// adoptLeftovers takes over the sockets of children that a killed daemon left running. Otherwise, processes
// that share those sockets could not start until all such children had exited.
func (s *Sockets) adoptLeftovers(spawner child.Spawner, left []leftover.Child, log *slog.Logger) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, c := range left {
		for url := range c.Held {
			if s.open[url] != nil {
				continue
			}
			if file := child.RecoverSocket(spawner, c, url); file != nil {
				log.Info("Taking over socket " + url)
				s.open[url] = &sharedSocket{config: process.Socket{URL: url}, log: log, held: true, file: file}
			}
		}
	}
}

// syncSockets closes the sockets that neither the configuration nor an active group uses, and opens new
// sockets. The caller must hold mu.
func (s *Supervisor) syncSockets() {
	// The set of URLs is built lazily, so that a daemon without sockets does not pay for it.
	wanted := sync.OnceValue(func() map[string]bool {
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
