package sandbox

import (
	"io/fs"
	"maps"
	"os"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
)

// A HeldSocket is the file of a Unix socket that the daemon keeps open between the runs of a process. If the file is in
// a runtime folder, that folder exists as long as the socket does. The methods of a nil HeldSocket do nothing.
type HeldSocket struct {
	manager *Manager
	spec    *process.Spec
	path    string
}

// HoldSocket protects a socket's file from the cleanup after each run, until Release is called. It returns nil
// for a TCP socket and for a nil Manager. It does not block.
func (k *Manager) HoldSocket(spec *process.Spec, socket process.Socket) *HeldSocket {
	if k == nil || socket.Network != "unix" {
		return nil
	}
	k.mu.Lock()
	defer k.mu.Unlock()
	k.sockets[socket.Address] = true
	return &HeldSocket{manager: k, spec: spec, path: socket.Address}
}

// statSockets returns the files of the held sockets that exist.
func (k *Manager) statSockets() (files []fs.FileInfo) {
	k.mu.Lock()
	paths := slices.Collect(maps.Keys(k.sockets))
	k.mu.Unlock()
	for _, path := range paths {
		if info, err := os.Lstat(path); err == nil && info.Mode().Type() == fs.ModeSocket {
			files = append(files, info)
		}
	}
	return files
}

// folders returns the parent of the folders of a kind, and the names that lead from the process's own folder down to
// the folder of the socket, such as web and web/sockets. names is nil if the socket is elsewhere.
func (s *HeldSocket) folders(kind folderKind) (parent string, names []string) {
	for _, own := range kind.names(&s.spec.Protection) {
		parent, err := s.manager.parent(kind)
		if err != nil {
			break // The start of the process reports this error.
		}
		for dir := filepath.Dir(canonical(s.path)); Contains(filepath.Join(parent, own), dir); dir = filepath.Dir(dir) {
			name, _ := filepath.Rel(canonical(parent), dir) // Both paths are absolute.
			names = slices.Insert(names, 0, name)
		}
		if names != nil {
			return parent, names
		}
	}
	return "", nil
}

// MakeFolder makes the folder of the socket if that is in a state or runtime folder of the process. The socket can
// then be opened before the first run.
func (s *HeldSocket) MakeFolder() error {
	if s == nil {
		return nil
	}
	for _, kind := range []folderKind{stateFolders, runtimeFolders} {
		_, names := s.folders(kind)
		if _, err := s.manager.makeFolders(s.spec, kind, names); err != nil {
			return &Error{Option: kind.option, Err: err}
		}
	}
	return nil
}

// Release removes the runtime folder that has stayed only for the socket. The caller has removed the socket's file.
func (s *HeldSocket) Release() {
	if s == nil {
		return
	}
	k := s.manager
	k.mu.Lock()
	delete(k.sockets, s.path)
	k.mu.Unlock()
	parent, names := s.folders(runtimeFolders)
	if names == nil {
		return
	}
	k.changingRuntime.Lock()
	defer k.changingRuntime.Unlock()
	k.mu.Lock()
	isInUse := k.runtime[names[0]] > 0
	k.mu.Unlock()
	if isInUse { // The end of the last run removes the folder.
		return
	}
	for _, name := range slices.Backward(names) {
		_ = safepath.Remove(filepath.Join(parent, name)) // A folder with another socket stays.
	}
}
