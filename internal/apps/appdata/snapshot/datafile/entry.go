package datafile

import (
	"archive/tar"
	"cmp"
	"fmt"
	"path"
	"strings"
)

// Kind is the type of an Entry.
type Kind byte

// The kinds have the values of tar's type flags.
const (
	File     Kind = tar.TypeReg
	Dir      Kind = tar.TypeDir
	Symlink  Kind = tar.TypeSymlink
	HardLink Kind = tar.TypeLink
)

const (
	maxFileSize = 1 << 50
	maxPath     = 16 << 10
	maxFolders  = 4096
)

// An Entry describes a file, a folder or a link.
type Entry struct {
	Path    string // Path begins with the name of a top folder. It need not be valid UTF-8.
	Kind    Kind
	Mode    uint32 // Mode holds the bits of chmod(2).
	ModTime int64  // ModTime counts nanoseconds since 1970.
	Size    int64  // Size is 0 unless the entry is a File.
	Target  string // Target is the text of a Symlink, or the Path of the earlier File that a HardLink shares.
	// Owner and Group name accounts of the app. They are empty if the file's ID belongs to none of those.
	Owner, Group string
}

// ComparePaths orders paths by their bytes, except that the contents of a folder directly follow the folder.
func ComparePaths(a, b string) int {
	for i := range min(len(a), len(b)) {
		switch {
		case a[i] == b[i]:
		case a[i] == '/':
			return -1
		case b[i] == '/':
			return 1
		default:
			return cmp.Compare(a[i], b[i])
		}
	}
	return cmp.Compare(len(a), len(b))
}

// IsBelow reports whether the path name is inside the folder dir, at any depth.
func IsBelow(name, dir string) bool {
	return len(name) > len(dir) && name[len(dir)] == '/' && strings.HasPrefix(name, dir)
}

// A Tree counts a sequence of entries, and checks that they are safe to create: no path appears twice, leaves its top
// folder, or leads through a link. The zero value is an empty tree.
type Tree struct {
	Folders        []string // Folders lists the top folders.
	Entries, Bytes int64

	last string // last is the path of the previous entry.
	dir  string // dir is the previous entry if that is a folder, and otherwise its parent.
}

// Add appends an entry, or returns why the entry cannot follow the previous ones.
func (t *Tree) Add(e Entry) error {
	if err := e.check(); err != nil {
		return err
	}
	top, parent := "", path.Dir(e.Path)
	if len(t.Folders) > 0 {
		top = t.Folders[len(t.Folders)-1]
	}
	switch {
	case ComparePaths(t.last, e.Path) >= 0:
		return fmt.Errorf("%q is repeated or out of order", e.Path)
	case !IsBelow(e.Path, top) && e.Kind == Dir && len(t.Folders) < maxFolders:
		t.Folders = append(t.Folders, e.Path)
	case !IsBelow(e.Path, top), parent != t.dir && !IsBelow(t.dir, parent):
		return fmt.Errorf("%q is not in a folder of the data", e.Path)
	case e.Kind == HardLink && (!isLocal(e.Target) || !IsBelow(e.Target, top) || ComparePaths(e.Target, e.Path) >= 0):
		return fmt.Errorf("%q is a hard link to %q, which is not an earlier file of the data", e.Path, e.Target)
	}
	t.last, t.dir = e.Path, parent
	if e.Kind == Dir {
		t.dir = e.Path
	}
	t.Entries++
	t.Bytes += e.Size
	return nil
}

func (e Entry) check() error {
	switch {
	case len(e.Path) > maxPath:
		return fmt.Errorf("the path that begins with %.100q is too long", e.Path)
	case !isLocal(e.Path):
		return fmt.Errorf("%q is not a path inside the data", e.Path)
	case e.Kind != File && e.Kind != Dir && e.Kind != Symlink && e.Kind != HardLink:
		return fmt.Errorf("%q is not a file, a folder or a link", e.Path)
	case e.Size < 0, e.Size > maxFileSize, e.Size > 0 && e.Kind != File:
		return fmt.Errorf("%q has the invalid size %d", e.Path, e.Size)
	}
	return nil
}

// isLocal is like fs.ValidPath, but accepts every file name of Linux.
func isLocal(name string) bool {
	for part := range strings.SplitSeq(name, "/") {
		if part == "" || part == "." || part == ".." || strings.Contains(part, "\x00") {
			return false
		}
	}
	return true
}
