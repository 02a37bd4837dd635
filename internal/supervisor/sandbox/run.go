package sandbox

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/safepath"
)

// A Run is one run of a process with the commands around it. They share its folders. A nil Run limits nothing.
type Run struct {
	keeper *Keeper
	spec   *process.Spec
	kept   bool          // it began under an earlier image or daemon, so its folders are there
	gone   chan struct{} // is closed when they are removed

	mu       sync.Mutex
	before   <-chan struct{} // the same for the run before; nil for none
	ended    bool
	prepared *prepared
}

// prepared is what each child of a run gets.
type prepared struct {
	box       *Box
	variables []string
}

// Prepare returns the Box and the variables of a child. The first call makes the folders, and may wait for a disk.
func (r *Run) Prepare() (*Box, []string, error) {
	if r == nil {
		return nil, nil, nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.ended {
		return nil, nil, errors.New("the run has ended")
	}
	if r.awaitBefore(); r.prepared == nil {
		p, err := r.prepare()
		if err != nil {
			return nil, nil, err
		}
		r.prepared = p
	}
	return r.prepared.box, r.prepared.variables, nil
}

func (r *Run) awaitBefore() {
	if r.before != nil {
		<-r.before
	}
}

func (r *Run) prepare() (*prepared, error) {
	system := ThisSystem()
	for _, option := range r.spec.Protection.Options() {
		if why := system.Refusal(option); why != "" {
			return nil, &Error{option, errors.New(why)}
		}
	}
	p := system.complete(r.spec.Protection)
	box, writable := &Box{NoNewPrivileges: p.NoNewPrivileges, Capabilities: p.Capabilities, Groups: p.Groups}, slices.Clone(p.Writable)
	var variables []string
	for _, kind := range []folderKind{stateFolders, runtimeFolders} {
		paths, err := r.makeFolders(kind)
		if err != nil {
			return nil, &Error{kind.option, err}
		}
		if paths != nil {
			variables, writable = append(variables, strings.ToUpper(kind.option)+"="+strings.Join(paths, ":")), append(writable, paths...)
		}
	}
	if p.PrivateTmp {
		var err error
		if box.Mounts, err = r.keeper.makeTmp(r.spec.Namespec(), r.kept); err != nil {
			return nil, &Error{"private_tmp", err}
		}
		writable = append(writable, "-/tmp", "-/var/tmp")
	}
	if dir := r.spec.Directory; p.Protect && dir != "" && filepath.Clean(dir) != "/" { // all would be writable
		writable = append(writable, "-"+dir) // the chdir reports one that is missing
	}
	if p.Writable != nil || p.Readable != nil {
		box.Files = &Files{Writable: writable, Readable: p.Readable}
	}
	if box.Mounts == nil && !box.NoNewPrivileges && box.Capabilities == nil && box.Groups == nil { // a plain fork will do
		box = nil
	}
	return &prepared{box, variables}, nil
}

// folderKind is state_directory or runtime_directory.
type folderKind struct {
	option       string
	ofRoot, name string // the parent folder for a daemon that is root, and in the state folder of any other
}

var (
	stateFolders   = folderKind{"state_directory", "/var/lib", StateFolder}
	runtimeFolders = folderKind{"runtime_directory", "/run", RuntimeFolder}
)

// The folders of programs in the state folder of a daemon without root.
const StateFolder, RuntimeFolder = "lib", "run"

func (r *Run) makeFolders(kind folderKind) (paths []string, err error) {
	names, uid, gid := r.spec.Protection.State, -1, -1
	if kind == runtimeFolders {
		names = r.spec.Protection.Runtime
	}
	if names == nil {
		return nil, nil
	}
	parent, err := r.keeper.parent(kind)
	if err == nil && ThisSystem().Root {
		uid = max(0, r.spec.UID)
		gid, err = ini.GIDOf(uid)
	}
	r.keeper.changing.Lock()
	defer r.keeper.changing.Unlock()
	for _, name := range names {
		if err == nil {
			err = makeFolder(parent, name, uid, gid)
		}
		paths = append(paths, filepath.Join(parent, name))
	}
	return paths, err
}

// makeFolder makes a folder for a user. The user may own its first element, so no link below that may lead out of it.
func makeFolder(parent, name string, uid, gid int) error {
	first, rest, _ := strings.Cut(name, "/")
	top := filepath.Join(parent, first)
	made := safepath.MkdirAll(parent, 0o755) == nil &&
		safepath.At(top, func(dir int, name string) error { return unix.Mkdirat(dir, name, 0o755) }) == nil
	root, err := safepath.OpenRoot(top)
	if err != nil {
		return err
	}
	defer root.Close()
	setMode := func(dir *os.File) error { return dir.Chmod(0o755) } // whatever the umask is
	if made {
		err = changeFolder(root, ".", setMode)
	}
	path := "."
	for element := range strings.FieldsFuncSeq(rest, func(r rune) bool { return r == '/' }) {
		if path += "/" + element; root.Mkdir(path, 0o755) == nil {
			err = errors.Join(err, changeFolder(root, path, setMode))
		}
	}
	if refused := safepath.Check(filepath.Join(parent, name)+"/.", safepath.Write); refused != nil {
		return refused
	}
	return errors.Join(err, changeFolder(root, path, func(dir *os.File) error { return dir.Chown(uid, gid) }))
}

// changeFolder calls change with an open folder, so that it cannot hit a file that a user has put in its place. It
// leaves the target of a symbolic link as it is.
func changeFolder(root *os.Root, path string, change func(*os.File) error) error {
	above, err := root.OpenFile(filepath.Dir(path), os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer above.Close()
	const flags = unix.O_RDONLY | unix.O_DIRECTORY | unix.O_NOFOLLOW | unix.O_CLOEXEC
	name := filepath.Join(root.Name(), path)
	fd, err := unix.Openat(int(above.Fd()), filepath.Base(path), flags, 0)
	if err != nil {
		if info, statErr := root.Lstat(path); statErr == nil && info.Mode().Type() == os.ModeSymlink {
			return nil
		}
		return &os.PathError{Op: "open", Path: name, Err: err}
	}
	dir := os.NewFile(uintptr(fd), name)
	defer dir.Close()
	return change(dir)
}

func removeFolder(parent, name string) error {
	first, rest, nested := strings.Cut(name, "/")
	if nested {
		parent, name = filepath.Join(parent, first), rest
	}
	root, err := safepath.OpenRoot(parent)
	if err != nil {
		return nil // so there is nothing below it
	}
	defer root.Close()
	return root.RemoveAll(name)
}

// End has the folders of the run removed. It never waits.
func (r *Run) End() {
	if r == nil {
		return
	}
	r.keeper.removing.Go(func() {
		defer close(r.gone)
		r.mu.Lock()
		defer r.mu.Unlock()
		r.awaitBefore()
		r.ended, r.before = true, nil
		r.keeper.release(r)
	})
}
