package archive

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// entry is a file, a folder or a link of an archive.
type entry struct {
	name       string
	mode       fs.FileMode
	size       int64 // size is the length of content that the archive declares.
	modified   time.Time
	target     string // target is the path that a symlink or hard link refers to.
	isHardLink bool
	content    io.Reader
}

// tree writes the entries of an archive below its root.
type tree struct {
	Options
	ctx         context.Context
	root        *os.Root
	entries     int
	bytes       int64
	hasLinks    bool // hasLinks is true once a symlink has been created.
	hasDotEntry bool // hasDotEntry is true if the archive lists ".", so no top-level folder is stripped.
	buffer      []byte

	// folder is the open parent of the last entry, or nil. Keeping it open saves a walk of the path for each operation.
	folder     *os.Root
	folderName string
}

var errEscapes = errors.New("the path leads out of the folder of the release")

var errTooDeep = fmt.Errorf("a path in a release can have at most %d levels; nest the folders less deeply", MaxDepth)

var errTooMany = fmt.Errorf("a release can have at most %d files", MaxEntries)

var errEmpty = errors.New("it has no files")

func linkError(name, target string) error {
	return fmt.Errorf("%q -> %q: %w; create such links in the prepare command", name, target, errEscapes)
}

// escapesRoot reports whether a symlink points outside the release, judging only by the text of its target.
func escapesRoot(name, target string) bool {
	return path.IsAbs(target) || !filepath.IsLocal(path.Join(path.Dir(name), target))
}

func isTooDeep(name string) bool { return strings.Count(name, "/") >= MaxDepth }

// quote quotes a name for an error message, and shortens a long one.
func quote(name string) string {
	const longest = 200
	if len(name) > longest {
		return fmt.Sprintf("%q...", name[:longest])
	}
	return strconv.Quote(name)
}

func (t *tree) add(e entry) error {
	if err := t.write(e); err != nil {
		if failed, ok := errors.AsType[*fs.PathError](err); ok {
			err = failed.Err
		}
		return fmt.Errorf("%s: %w", quote(e.name), err)
	}
	return t.ctx.Err()
}

// validate rejects an entry that is invalid regardless of the other entries in the archive.
func (e entry) validate() error {
	name := path.Clean(e.name)
	switch {
	case !filepath.IsLocal(name), e.isHardLink && !filepath.IsLocal(e.target):
		return errEscapes
	case isTooDeep(name), isTooDeep(e.target):
		return errTooDeep
	case e.mode.IsDir():
		return nil
	case e.mode.Type()&^fs.ModeSymlink != 0:
		return errors.New("a release cannot have devices, sockets or FIFOs")
	case e.mode&(fs.ModeSetuid|fs.ModeSetgid) != 0:
		return errors.New("a release cannot have setuid or setgid files")
	}
	return nil
}

func (t *tree) write(e entry) error {
	if err := e.validate(); err != nil {
		return err
	}
	e.mode &^= t.Umask
	name := path.Clean(e.name)
	if err := t.countEntry(); err != nil {
		return err
	}
	if e.mode.IsDir() {
		t.hasDotEntry = t.hasDotEntry || name == "."
		// The owner must be able to create files in the folder and to remove it.
		return t.createFolder(name, e.mode.Perm()|0o700)
	}
	err := t.create(name, e)
	if errors.Is(err, fs.ErrExist) { // As with tar, a later entry replaces an earlier entry of the same name.
		err = t.root.Remove(name)
		t.leaveFolder() // The path of the folder may have led through the removed entry.
		if err == nil {
			err = t.create(name, e)
		}
	}
	return err
}

// enterFolder opens the named folder as t.folder, and creates it if necessary.
func (t *tree) enterFolder(name string) error {
	if t.folder != nil && name == t.folderName {
		return nil
	}
	t.leaveFolder()
	folder, err := t.root.OpenRoot(name)
	if errors.Is(err, fs.ErrNotExist) {
		if err := t.makeFolder(name); err != nil {
			return err
		}
		folder, err = t.root.OpenRoot(name)
	}
	t.folder, t.folderName = folder, name
	return err
}

func (t *tree) leaveFolder() {
	if t.folder != nil {
		t.folder.Close()
		t.folder = nil
	}
}

// createFolder creates a folder that the archive lists, or changes the mode of the existing one.
func (t *tree) createFolder(name string, mode fs.FileMode) error {
	if err := t.enterFolder(path.Dir(name)); err != nil {
		return err
	}
	base := path.Base(name)
	switch err := t.folder.Mkdir(base, 0o700); {
	case errors.Is(err, fs.ErrExist):
		return t.root.Chmod(name, mode) // The name may be a link that leaves t.folder.
	case err != nil:
		return err
	}
	return errors.Join(t.folder.Lchown(base, t.UID, t.GID), t.folder.Chmod(base, mode))
}

func (t *tree) countEntry() error {
	t.entries++
	if t.entries > MaxEntries {
		return errTooMany
	}
	return nil
}

// makeFolder creates a folder and its parents, which an archive need not list.
func (t *tree) makeFolder(name string) error {
	if name == "." {
		return nil
	}
	err := t.root.Mkdir(name, 0o755)
	if errors.Is(err, fs.ErrNotExist) {
		if err = errors.Join(t.countEntry(), t.makeFolder(path.Dir(name))); err == nil {
			err = t.root.Mkdir(name, 0o755)
		}
	}
	if err == nil {
		return t.setOwnerAndMode(name, 0o755)
	} else if errors.Is(err, fs.ErrExist) {
		return nil
	}
	return err
}

// setOwnerAndMode sets the owner and the mode of a folder, regardless of the umask.
func (t *tree) setOwnerAndMode(name string, mode fs.FileMode) error {
	return errors.Join(t.root.Lchown(name, t.UID, t.GID), t.root.Chmod(name, mode))
}

func (t *tree) create(name string, e entry) error {
	if err := t.enterFolder(path.Dir(name)); err != nil {
		return err
	}
	base := path.Base(name)
	if e.isHardLink {
		return t.root.Link(e.target, name)
	}
	if e.mode&fs.ModeSymlink != 0 {
		if err := t.folder.Symlink(e.target, base); err != nil {
			return err
		}
		t.hasLinks = true
		return t.folder.Lchown(base, t.UID, t.GID)
	}
	f, err := t.folder.OpenFile(base, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return err
	}
	_, err = io.CopyBuffer(struct{ io.Writer }{Writer: f}, countingReader{content: e.content, tree: t}, t.buffer)
	if err == nil {
		err = errors.Join(f.Chown(t.UID, t.GID), f.Chmod(e.mode.Perm()))
	}
	if err = errors.Join(err, f.Close()); err != nil {
		return err
	}
	return t.folder.Chtimes(base, time.Time{}, e.modified)
}

// countingReader reads the content of an entry. It fails when the tree exceeds MaxBytes or the context is
// canceled.
type countingReader struct {
	content io.Reader
	*tree
}

func (c countingReader) Read(p []byte) (int, error) {
	n, err := c.content.Read(p)
	c.bytes += int64(n)
	switch {
	case c.bytes > c.MaxBytes:
		return 0, ErrTooLarge
	case err == nil:
		return n, c.ctx.Err()
	case err != io.EOF:
		err = damagedError(err)
	}
	return n, err
}

// finish returns the subfolder that becomes the release, as "" or "/NAME", and checks that no symlink points
// outside it.
func (t *tree) finish() (top string, err error) {
	dir, err := t.root.Open(".")
	if err != nil {
		return "", err
	}
	defer dir.Close()
	entries, _ := dir.ReadDir(2)
	if len(entries) == 0 {
		return "", errEmpty
	}
	if len(entries) == 1 && entries[0].IsDir() && !t.hasDotEntry {
		top = "/" + entries[0].Name()
	}
	if !t.hasLinks {
		return top, nil
	}
	release, err := t.root.OpenRoot("." + top)
	if err != nil {
		return "", err
	}
	defer release.Close()
	return top, checkLinks(t.ctx, release, ".")
}

// checkLinks resolves every symlink below folder, because a harmless-looking link may escape through another
// link. It does not use fs.WalkDir, which rejects names that are not valid UTF-8.
func checkLinks(ctx context.Context, release *os.Root, folder string) error {
	dir, err := release.Open(folder)
	if err != nil {
		return err
	}
	entries, err := dir.ReadDir(-1)
	dir.Close()
	for _, e := range entries {
		switch name := path.Join(folder, e.Name()); {
		case err != nil:
		case ctx.Err() != nil:
			err = ctx.Err()
		case isTooDeep(name): // Entries written through symlinks can be deeper than their names suggest.
			err = fmt.Errorf("%s: %w", quote(name), errTooDeep)
		case e.IsDir():
			err = checkLinks(ctx, release, name)
		case e.Type()&fs.ModeSymlink != 0:
			target, _ := release.Readlink(name)
			_, failed := release.Stat(name)
			inside := failed == nil || errors.Is(failed, fs.ErrNotExist) || errors.Is(failed, syscall.ENOTDIR)
			if !inside || escapesRoot(name, target) {
				err = linkError(name, target)
			}
		}
	}
	return err
}
