// Package archive checks and unpacks the archive of a release: zip, or tar with or without gzip, zstd, xz or bzip2. It
// writes nothing outside the new folder, and its memory does not grow with the size of the files.
package archive

import (
	"context"
	"errors"
	"io/fs"
	"os"
)

// MaxEntries bounds the files, folders and links of an archive.
const MaxEntries = 1_000_000

// MaxDepth bounds the components of a path in an archive, and of the target of a link. Each operation on a file walks
// its whole path, so the time for nested folders grows with the square of their depth.
const MaxDepth = 128

// ErrTooLarge says that the files have more than MaxBytes.
var ErrTooLarge = errors.New("the files are too large")

// Options say how files are written.
type Options struct {
	MaxBytes int64 // of all files together
	UID, GID int   // of their owner; -1 leaves them
}

// Unpack makes the folder name in parent of an archive. If the archive has one folder at its top and nothing else, that folder is left out. The folder appears
// whole or not at all; meanwhile it has the name that Unfinished returns.
func Unpack(ctx context.Context, archive *os.File, parent *os.Root, name string, o Options) error {
	unfinished := Unfinished(name)
	if err := errors.Join(Remove(parent, unfinished), parent.Mkdir(unfinished, 0o700)); err != nil { // no other user gets in before the end
		return err
	}
	defer Remove(parent, unfinished) // an error leaves it to the next try
	if err := parent.Mkdir(unfinished+"/files", 0o755); err != nil {
		return err
	}
	root, err := parent.OpenRoot(unfinished + "/files")
	if err != nil {
		return err
	}
	defer root.Close()
	t := &tree{ctx: ctx, root: root, Options: o}
	if err := t.own(".", 0o755); err != nil {
		return err
	}
	// Check refuses a tar without its end marker. Earlier releases took it, so a node may have to catch up with one.
	if err := read(ctx, archive, t.add); err != nil && !errors.Is(err, errNoEndMarker) {
		return err
	}
	top, err := t.finish()
	if err == nil {
		err = makeReadable(root, "."+top)
	}
	if err != nil {
		return err
	}
	return parent.Rename(unfinished+"/files"+top, name)
}

// makeReadable opens a folder that only its owner may enter, as mktemp -d makes it, to the users of the programs.
func makeReadable(root *os.Root, folder string) error {
	info, err := root.Stat(folder)
	if err != nil || info.Mode()&0o077 != 0 {
		return err
	}
	return root.Chmod(folder, 0o755)
}

// Unfinished returns the name that a folder has while it is unpacked.
func Unfinished(name string) string { return "." + name + ".tmp" }

// Remove removes a folder with all in it, even folders that their owner may not write, such as the module cache of Go.
func Remove(parent *os.Root, name string) error {
	if parent.RemoveAll(name) == nil {
		return nil
	}
	_ = fs.WalkDir(parent.FS(), name, func(path string, e fs.DirEntry, err error) error { // the second try reports what is left
		if err == nil && e.IsDir() {
			_ = parent.Chmod(path, 0o700)
		}
		return nil
	})
	return parent.RemoveAll(name)
}
