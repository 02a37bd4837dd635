package appdir

import (
	"errors"
	"io"
	"io/fs"
	"os"
	"path"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// Each release's directory contains the symlink CurrentLink and the subfolder VersionsFolder, which has one
// folder per version.
const CurrentLink, VersionsFolder = "current", "releases"

// A Dir is the open directory that the path option of an app or a release names. The app's user may own it, so all
// access goes through os.Root, which does not follow symlinks out of the directory.
type Dir struct {
	config.Release
	// App is the version of an app that is being installed or stays in use. It may be nil.
	App *config.App
	// TemplateTargets has the absolute paths of the files that the templates of App generate.
	TemplateTargets []string
	Records         Records
	// IsRebuilding is true while a version whose folder is missing is built again. That folder may return, as with a
	// volume that was not mounted, so the version's baseline has to go on describing it.
	IsRebuilding bool
	// Report, if not nil, receives a line for users about each move of data.
	Report func(text string)

	root *os.Root
	// afterChange, if not nil, is called after each rename, link and removal. Tests interrupt an operation there.
	afterChange func()
	// skipsSync is set by tests that make thousands of changes.
	skipsSync bool
}

// Open opens the path of a section. After an error, the result has the section but no open directory.
func Open(section config.Release, records Records) (Dir, error) {
	root, err := safepath.OpenRoot(section.Path)
	return Dir{Release: section, Records: records, root: root}, err
}

// Close closes the directory and all copies of d.
func (d Dir) Close() error { return d.root.Close() }

// CreateLayout creates the folders for the logs and the data of an app. A new directory is given to the app's user.
func (d Dir) CreateLayout(isNew bool) (err error) {
	if isNew {
		err = d.giveToUser(".")
	}
	return errors.Join(err, d.makeFolder(config.AppLogsFolder), d.makeFolder(sharedFolder))
}

// Exists reports whether name exists. A link exists even if its target does not.
func (d Dir) Exists(name string) bool {
	_, err := d.root.Lstat(name)
	return err == nil
}

func (d Dir) report(text string) {
	if d.Report != nil {
		d.Report(text)
	}
}

// changed calls afterChange, and returns the error of the change.
func (d Dir) changed(err error) error {
	if d.afterChange != nil {
		d.afterChange()
	}
	return err
}

func (d Dir) rename(from, to string) error { return d.changed(d.root.Rename(from, to)) }

func (d Dir) removeAll(name string) error { return d.changed(archive.Remove(d.root, name)) }

// symlink creates a link that belongs to the directory's user.
func (d Dir) symlink(target, name string) error {
	if err := d.root.Symlink(target, name); err != nil {
		return err
	}
	return d.changed(d.root.Lchown(name, d.UID, d.GID))
}

// sync calls Fsync or Syncfs for the folder.
func (d Dir) sync(call func(fd int) error) error {
	if d.skipsSync {
		return nil
	}
	dir, err := d.root.Open(".")
	if err != nil {
		return err
	}
	defer dir.Close()
	return call(int(dir.Fd()))
}

// syncFolder makes the entries of a folder durable.
func (d Dir) syncFolder(name string) error {
	folder, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer folder.Close()
	return folder.Sync()
}

// makeFolder creates a folder and its parents for the release's user. It leaves existing ones as they are.
func (d Dir) makeFolder(name string) error {
	if _, err := d.root.Lstat(name); !errors.Is(err, fs.ErrNotExist) || name == "." {
		return err
	}
	if err := d.makeFolder(path.Dir(name)); err != nil {
		return err
	}
	if err := d.root.Mkdir(name, 0o755); err != nil {
		return err
	}
	if name == UnsharedFolder && d.HasSafeModes() {
		return d.closeUnshared()
	}
	return d.giveToUser(name)
}

// giveToUser sets the owner and the mode of a new folder, regardless of the umask.
func (d Dir) giveToUser(name string) error {
	folder, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return err
	}
	defer folder.Close()
	return errors.Join(folder.Chown(d.UID, d.GID), folder.Chmod(0o755))
}

func (d Dir) isEmpty(name string) bool {
	folder, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return false
	}
	defer folder.Close()
	_, err = folder.Readdirnames(1)
	return err == io.EOF
}

// crossesLink reports whether name or one of its parents is a symbolic link.
func (d Dir) crossesLink(name string) bool {
	for ; name != path.Dir(name); name = path.Dir(name) {
		if _, err := d.root.Readlink(name); err == nil {
			return true
		}
	}
	return false
}

// hasOwn reports whether name exists, and is reached without a symbolic link.
func (d Dir) hasOwn(name string) bool {
	_, err := d.root.Lstat(name)
	return err == nil && !d.crossesLink(name)
}

// HasContent reports whether name is neither missing nor an empty folder. It returns true if that is unknown.
func (d Dir) HasContent(name string) bool {
	info, err := d.root.Lstat(name)
	if err != nil {
		return !errors.Is(err, fs.ErrNotExist)
	}
	return !info.IsDir() || !d.isEmpty(name)
}

// mountID identifies a mounted file system. Files can be renamed only within one.
type mountID struct{ device, mount uint64 }

// mountOf returns the mount of the folder name, or else of its closest parent that exists.
func (d Dir) mountOf(name string) mountID {
	folder, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		if name == path.Dir(name) {
			return mountID{}
		}
		return d.mountOf(path.Dir(name))
	}
	defer folder.Close()
	// A failure, or Linux before 5.8, leaves a field zero. The rename itself then reports a difference.
	var info unix.Stat_t
	var extended unix.Statx_t
	_ = unix.Fstat(int(folder.Fd()), &info)
	_ = unix.Statx(int(folder.Fd()), "", unix.AT_EMPTY_PATH, unix.STATX_MNT_ID, &extended)
	return mountID{device: uint64(info.Dev), mount: extended.Mnt_id}
}

// entriesOf returns the entries of a folder, or nil if name is no readable folder.
func (d Dir) entriesOf(name string) []fs.DirEntry {
	folder, err := d.root.OpenFile(name, os.O_RDONLY|unix.O_DIRECTORY, 0)
	if err != nil {
		return nil
	}
	defer folder.Close()
	entries, _ := folder.ReadDir(-1)
	return entries
}

// hasOwnFile reports whether name is a regular file, and is reached without a symbolic link.
func (d Dir) hasOwnFile(name string) bool {
	info, err := d.root.Lstat(name)
	return err == nil && info.Mode().IsRegular() && !d.crossesLink(name)
}

// hasOwnFolder is like hasOwnFile for a folder.
func (d Dir) hasOwnFolder(name string) bool {
	info, err := d.root.Lstat(name)
	return err == nil && info.IsDir() && !d.crossesLink(name)
}

// modTime returns the time of a file's last change, or the zero time if the file is missing.
func (d Dir) modTime(name string) time.Time {
	info, err := d.root.Stat(name)
	if err != nil {
		return time.Time{}
	}
	return info.ModTime()
}
