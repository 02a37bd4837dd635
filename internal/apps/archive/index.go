package archive

import (
	"context"
	"crypto/sha256"
	"encoding/hex"
	"errors"
	"io"
	"io/fs"
	"iter"
	"os"
	"path"
	"strings"
	"syscall"
)

// An Index describes entries of an archive, so that their unpacked copies can be checked for changes. The zero value
// describes an empty archive.
type Index struct{ entries map[string]indexEntry }

type indexEntry struct {
	kind fs.FileMode
	size int64
	sum  digest // sum covers the content of a file, or the target of a symbolic link.
}

// Index reads the entries whose unpacked names are wanted.
func (c *Contents) Index(ctx context.Context, isWanted func(name string) bool) (Index, error) {
	entries := map[string]indexEntry{}
	err := readEntries(ctx, c.archive, func(e entry) (err error) {
		name := c.unpackedName(e.name)
		switch {
		case !isWanted(name):
			return ctx.Err()
		case e.mode.IsDir():
			entries[name] = indexEntry{kind: fs.ModeDir}
		case e.isHardLink:
			entries[name] = entries[c.unpackedName(e.target)]
		case e.mode.IsRegular():
			entries[name], err = describeContent(contextReader{ctx: ctx, from: e.content})
		default:
			entries[name] = indexEntry{kind: fs.ModeSymlink, sum: digestOf(e.target)}
		}
		for parent := path.Dir(name); parent != path.Dir(parent); parent = path.Dir(parent) {
			entries[parent] = indexEntry{kind: fs.ModeDir}
		}
		return err
	})
	return Index{entries: entries}, err
}

func describeContent(r io.Reader) (indexEntry, error) {
	sum := sha256.New()
	size, err := io.Copy(sum, r)
	return indexEntry{size: size, sum: digest(sum.Sum(nil))}, err
}

// HasFile reports whether the archive has a regular file of that name.
func (x Index) HasFile(name string) bool {
	e, isKnown := x.entries[name]
	return isKnown && e.kind.IsRegular()
}

// Files returns the names of the regular files.
func (x Index) Files() iter.Seq[string] {
	return func(yield func(string) bool) {
		for name, e := range x.entries {
			if e.kind.IsRegular() && !yield(name) {
				return
			}
		}
	}
}

// HasContent reports whether the archive has a regular file with a SHA-256, which is given in hexadecimal.
func (x Index) HasContent(name, sum string) bool {
	e := x.entries[name]
	return x.HasFile(name) && strings.HasPrefix(sum, hex.EncodeToString(e.sum[:]))
}

// MatchesFile is like Matches for a regular file. Its cost does not depend on the size of the index.
func (x Index) MatchesFile(root *os.Root, folder, name string) bool {
	return x.HasFile(name) && x.entries[name].matches(root, path.Join(folder, name))
}

// Matches reports whether the file or folder folder/name in root has exactly the content that the archive has for
// name. It ignores times, owners and permissions. A file that cannot be read does not match.
func (x Index) Matches(root *os.Root, folder, name string) bool {
	missing := 0
	for other := range x.entries {
		if strings.HasPrefix(other+"/", name+"/") {
			missing++
		}
	}
	err := fs.WalkDir(root.FS(), path.Join(folder, name), func(file string, d fs.DirEntry, err error) error {
		want, isKnown := x.entries[strings.TrimPrefix(file, folder+"/")]
		if err != nil || !isKnown || want.kind != d.Type() || !want.matches(root, file) {
			return errors.New("the file differs")
		}
		missing--
		return nil
	})
	return err == nil && missing == 0
}

func (e indexEntry) matches(root *os.Root, name string) bool {
	switch e.kind {
	case fs.ModeDir:
		return true
	case fs.ModeSymlink:
		target, err := root.Readlink(name)
		return err == nil && digestOf(target) == e.sum
	}
	// The owner may have replaced the file by a FIFO, which must not block the caller.
	file, err := root.OpenFile(name, os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return false
	}
	defer file.Close()
	if info, err := file.Stat(); err != nil || !info.Mode().IsRegular() || info.Size() != e.size {
		return false
	}
	found, err := describeContent(io.LimitReader(file, e.size+1))
	return err == nil && found == e
}
