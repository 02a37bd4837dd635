package archive

import (
	"crypto/sha256"
	"fmt"
	"io"
	"io/fs"
	"path"
	"strings"
)

// digest is half of a SHA-256 hash. A catalog keeps three for each of up to MaxEntries files in memory.
type digest [sha256.Size / 2]byte

func digestOf(name string) digest {
	sum := sha256.Sum256([]byte(name))
	return digest(sum[:])
}

// These constants limit the content that a catalog keeps. An app's templates and commands are known only after the
// archive has been read, but most are small files near its top. Each level of folders has a budget of its own, so that
// deeply nested libraries do not displace them.
const (
	cachedLevels     = 4
	maxCachedAtLevel = 2 << 20
	maxCachedFile    = 32 << 10
	cachedHead       = 512 // cachedHead is how much is kept of a larger file.
	cacheOverhead    = 128 // cacheOverhead is about the memory that an empty file takes.
)

// catalog records the entries of an archive while it is checked. The keys of its maps are the digests of the
// paths in the archive.
type catalog struct {
	records       map[digest]record
	folders       map[digest]folderRecord
	cache         map[digest]cachedFile
	cachedAtLevel [cachedLevels]int
}

type record struct {
	// nameBelowTop is the digest of the path without its first component.
	nameBelowTop digest
	// sum covers the content and the execute permission of a file, or the target of a symbolic link.
	sum digest
	// mode is fs.ModeSymlink for both kinds of links.
	mode fs.FileMode
	// permissions has the comparedPermissions of a file, or of the target of a hard link.
	permissions fs.FileMode
}

type cachedFile struct {
	head    []byte
	isWhole bool
}

func newCatalog() *catalog {
	return &catalog{records: map[digest]record{}, folders: map[digest]folderRecord{}, cache: map[digest]cachedFile{}}
}

// add records an entry. It calls consume, which must read the content to its end.
func (c *catalog) add(e entry, consume func(content io.Reader) error) error {
	if e.mode.IsDir() {
		return consume(e.content)
	}
	name := path.Clean(e.name)
	key := digestOf(name)
	_, belowTop, _ := strings.Cut(name, "/")
	r := record{nameBelowTop: digestOf(belowTop), mode: fs.ModeSymlink}
	delete(c.cache, key) // A later entry replaces an earlier one.
	var err error
	switch {
	case e.isHardLink:
		target := c.records[digestOf(path.Clean(e.target))]
		r.sum, r.permissions = target.sum, target.permissions
		err = consume(e.content)
	case e.mode.IsRegular():
		sum := sha256.New()
		fmt.Fprintln(sum, "file", e.mode&0o100 != 0)
		head := &headWriter{unfilled: c.reserveCache(name, e.size)}
		err = consume(io.TeeReader(e.content, io.MultiWriter(sum, head)))
		r.sum, r.mode = digest(sum.Sum(nil)), e.mode
		r.permissions = e.mode & comparedPermissions
	default:
		r.sum = digestOf("link " + e.target + "\n")
		err = consume(e.content)
	}
	c.records[key] = r
	return err
}

// reserveCache returns the buffer for the beginning of a file, or nil if the file is not kept.
func (c *catalog) reserveCache(name string, size int64) []byte {
	kept := cachedHead
	isWhole := 0 <= size && size <= maxCachedFile
	if isWhole {
		kept = int(size)
	}
	level := strings.Count(name, "/")
	if level >= cachedLevels || c.cachedAtLevel[level] >= maxCachedAtLevel {
		return nil
	}
	c.cachedAtLevel[level] += kept + cacheOverhead
	head := make([]byte, kept)
	c.cache[digestOf(name)] = cachedFile{head: head, isWhole: isWhole}
	return head
}

// headWriter fills a buffer, and discards the rest.
type headWriter struct{ unfilled []byte }

// Write implements io.Writer.
func (w *headWriter) Write(p []byte) (int, error) {
	w.unfilled = w.unfilled[copy(w.unfilled, p):]
	return len(p), nil
}
