package archive

import (
	"context"
	"errors"
	"io/fs"
	"os"
)

// MaxEntries is the maximum number of files, folders and links in an archive.
const MaxEntries = 1_000_000

// MaxDepth is the maximum number of components in an entry's path or a link's target. Each operation on a file
// walks its whole path, so the time to unpack nested folders grows with the square of their depth.
const MaxDepth = 128

// ErrTooLarge means that the total size of the unpacked files exceeds the limit.
var ErrTooLarge = errors.New("the files are too large")

// Options control how Unpack writes files.
type Options struct {
	MaxBytes int64 // MaxBytes limits the total size of all files.
	UID, GID int   // UID and GID become the owner of the files; -1 leaves that ID unchanged.
	// Umask has the permissions that no entry of the archive gets.
	Umask fs.FileMode
	// Finish, if not nil, may change the complete folder in root before other users can reach it.
	Finish func(root *os.Root, folder string) error
}

// Unpack extracts an archive into the new folder name below parent. If the archive has a single top-level
// folder and nothing else, that level is stripped. The new folder appears atomically: Unpack works in the
// temporary folder that TempName returns, and renames the result.
func Unpack(ctx context.Context, archive *os.File, parent *os.Root, name string, o Options) error {
	unfinished := TempName(name)
	// Mode 0700 keeps other users out until the extraction is complete.
	if err := errors.Join(Remove(parent, unfinished), parent.Mkdir(unfinished, 0o700)); err != nil {
		return err
	}
	defer Remove(parent, unfinished) // If the removal fails, the next attempt removes the folder.
	if err := parent.Mkdir(unfinished+"/files", 0o755); err != nil {
		return err
	}
	root, err := parent.OpenRoot(unfinished + "/files")
	if err != nil {
		return err
	}
	defer root.Close()
	t := &tree{ctx: ctx, root: root, Options: o, buffer: make([]byte, 64<<10)}
	defer t.leaveFolder()
	if err := t.setOwnerAndMode(".", 0o755); err != nil {
		return err
	}
	// Check rejects a tar archive without its end marker, but older releases accepted such archives. Unpack
	// accepts them too, because a node may have to catch up with such a stored version.
	if err := readEntries(ctx, archive, t.add); err != nil && !errors.Is(err, errNoEndMarker) {
		return err
	}
	top, err := t.finish()
	if err == nil {
		err = makeReadable(root, "."+top)
	}
	if err == nil && o.Finish != nil {
		err = o.Finish(root, "."+top)
	}
	if err != nil {
		return err
	}
	return parent.Rename(unfinished+"/files"+top, name)
}

// makeReadable changes a folder to mode 0755 if only its owner has access, as after mktemp -d. The programs may
// run as other users.
func makeReadable(root *os.Root, folder string) error {
	info, err := root.Stat(folder)
	if err != nil || info.Mode()&0o077 != 0 {
		return err
	}
	return root.Chmod(folder, 0o755)
}

// TempName returns the temporary name that a folder has while it is being unpacked.
func TempName(name string) string { return "." + name + ".tmp" }

// Remove removes a folder recursively, including read-only subfolders such as those of the Go module cache.
func Remove(parent *os.Root, name string) error {
	if parent.RemoveAll(name) == nil {
		return nil
	}
	// Make all folders writable. Errors are ignored here, because the second RemoveAll reports what remains.
	_ = fs.WalkDir(parent.FS(), name, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() {
			_ = parent.Chmod(path, 0o700)
		}
		return nil
	})
	return parent.RemoveAll(name)
}
