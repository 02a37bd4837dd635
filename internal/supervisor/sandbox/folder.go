package sandbox

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/process"
)

// folderKind describes one of the options state_directory and runtime_directory.
type folderKind struct {
	option string
	// rootParent is the parent directory if the daemon runs as root. Other daemons use name in their state
	// directory.
	rootParent, name string
}

var (
	stateFolders   = folderKind{option: "state_directory", rootParent: "/var/lib", name: StateFolder}
	runtimeFolders = folderKind{option: "runtime_directory", rootParent: "/run", name: RuntimeFolder}
)

// A daemon that is not root creates the directories of programs in these subdirectories of its state directory.
const StateFolder, RuntimeFolder = "lib", "run"

// names returns the folders of this kind that a process has.
func (kind folderKind) names(p *process.Protection) []string {
	if kind == runtimeFolders {
		return p.Runtime
	}
	return p.State
}

// parent returns the folder that holds the folders of a kind.
func (k *Manager) parent(kind folderKind) (string, error) {
	if ThisSystem().Root {
		return kind.rootParent, nil
	}
	state, err := k.State()
	return filepath.Join(state, kind.name), err
}

// StateParent returns the folder that holds each state_directory, for a daemon with the given state folder.
func StateParent(state string) string {
	if ThisSystem().Root {
		return stateFolders.rootParent
	}
	return filepath.Join(state, stateFolders.name)
}

// makeFolders makes folders for the user of a process, and returns their paths.
func (k *Manager) makeFolders(spec *process.Spec, kind folderKind, names []string) (paths []string, err error) {
	if names == nil {
		return nil, nil
	}
	uid, gid := -1, -1
	parent, err := k.parent(kind)
	if err == nil && ThisSystem().Root {
		uid = max(0, spec.UID)
		gid, err = ini.GIDOf(uid)
	}
	changing := &k.changingState
	if kind == runtimeFolders {
		changing = &k.changingRuntime
	}
	changing.Lock()
	defer changing.Unlock()
	var readers *Readers
	if kind == stateFolders && spec.IsInApp() && ThisSystem().Root {
		readers = &Readers{UIDs: []int{max(0, spec.App.UID)}}
	}
	for _, name := range names {
		if err == nil {
			err = makeFolder(parent, name, uid, gid, readers)
		}
		paths = append(paths, filepath.Join(parent, name))
	}
	return paths, err
}

// MakeStateFolder creates a missing state_directory of a root daemon, with the mode that a plain program gets.
func MakeStateFolder(name string, uid int) error {
	if _, err := os.Lstat(filepath.Join(stateFolders.rootParent, name)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	gid, err := ini.GIDOf(uid)
	if err != nil {
		return err
	}
	return makeFolder(stateFolders.rootParent, name, uid, gid, nil)
}

// makeFolder creates a directory owned by a user. That user may own the first element of name, so symbolic
// links below that element must not lead out of it. A new directory is open to all users if readers is nil.
func makeFolder(parent, name string, uid, gid int, readers *Readers) error {
	first, rest, _ := strings.Cut(name, "/")
	top := filepath.Join(parent, first)
	made := safepath.MkdirAll(parent, 0o755) == nil &&
		safepath.At(top, func(dir int, name string) error { return unix.Mkdirat(dir, name, 0o755) }) == nil
	root, err := safepath.OpenRoot(top)
	if err != nil {
		return err
	}
	defer root.Close()
	setMode := func(dir *os.File) error { return dir.Chmod(0o755) } // The mode must not depend on the umask.
	if made {
		err = changeFolder(root, ".", setMode)
	}
	path := "."
	for element := range strings.FieldsFuncSeq(rest, func(r rune) bool { return r == '/' }) {
		path += "/" + element
		made = root.Mkdir(path, 0o755) == nil
		if made {
			err = errors.Join(err, changeFolder(root, path, setMode))
		}
	}
	if refused := safepath.Check(filepath.Join(parent, name)+"/.", safepath.Write); refused != nil {
		return refused
	}
	err = errors.Join(err, changeFolder(root, path, func(dir *os.File) error { return dir.Chown(uid, gid) }))
	if made && readers != nil {
		err = errors.Join(err, changeFolder(root, path, readers.CloseToOthers))
	}
	return err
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

// removeFolder removes a folder with its content, except for the spared files and the folders that lead to them.
func removeFolder(parent, name string, spared []fs.FileInfo) error {
	first, rest, nested := strings.Cut(name, "/")
	if nested {
		parent = filepath.Join(parent, first)
		name = rest
	}
	root, err := safepath.OpenRoot(parent)
	if err != nil {
		return nil // If the parent cannot be opened, there is nothing to remove.
	}
	defer root.Close()
	_, err = removeExcept(root, name, spared)
	return err
}

// removeExcept does the work of removeFolder. It reports whether name stays because it is or holds a spared file.
func removeExcept(root *os.Root, name string, spared []fs.FileInfo) (stays bool, err error) {
	info, err := root.Lstat(name)
	if err != nil || len(spared) == 0 {
		return false, root.RemoveAll(name)
	}
	if slices.ContainsFunc(spared, func(s fs.FileInfo) bool { return os.SameFile(s, info) }) {
		return true, nil
	}
	if info.IsDir() {
		entries, err := readNames(root, name)
		for _, entry := range entries {
			entryStays, entryErr := removeExcept(root, name+"/"+entry, spared)
			stays = stays || entryStays
			err = errors.Join(err, entryErr)
		}
		if stays {
			return true, err
		}
	}
	return false, root.RemoveAll(name)
}

// readNames lists a folder. It does not block if a user has replaced the folder with a FIFO.
func readNames(root *os.Root, name string) ([]string, error) {
	dir, err := root.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	defer dir.Close()
	return dir.Readdirnames(0)
}
