package archive

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/hex"
	"fmt"
	"io"
	"maps"
	"os"
	"path"
	"slices"
	"strings"
)

// Contents reads the files of a valid archive under the names that Unpack would give them.
type Contents struct {
	// Size is the total size of the files.
	Size    int64
	archive *os.File
	prefix  string // prefix is the top-level folder with its slash, or "".
	catalog *catalog
}

// Open is like Check, and returns the contents. They are valid while the file is open. The same pass hashes
// all files and keeps the small ones near the top, so ReadFiles and ReadHeads rarely read the archive again.
func Open(ctx context.Context, archive *os.File, maxBytes int64) (*Contents, error) {
	c := &checker{ctx: ctx, bytesLeft: maxBytes, catalog: newCatalog()}
	if err := c.check(archive); err != nil {
		return nil, err
	}
	contents := &Contents{Size: maxBytes - c.bytesLeft, archive: archive, catalog: c.catalog}
	if !c.hasNoTop {
		contents.prefix = c.top + "/"
	}
	return contents, nil
}

func (c *Contents) unpackedName(name string) string {
	return strings.TrimPrefix(path.Clean(name), c.prefix)
}

// keyOf returns the key in the catalog for an unpacked name.
func (c *Contents) keyOf(name string) digest { return digestOf(c.prefix + name) }

// Has reports whether the archive has a file, a link or a folder with the given name.
func (c *Contents) Has(name string) bool {
	_, isFile := c.catalog.records[c.keyOf(name)]
	_, isFolder := c.catalog.folders[c.keyOf(name+"/")]
	return isFile || isFolder
}

// ReadFiles returns the named regular files, which may have maxBytes in all.
func (c *Contents) ReadFiles(ctx context.Context, names []string, maxBytes int64) (map[string][]byte, error) {
	files := map[string][]byte{}
	left := maxBytes
	read := func(name string, content io.Reader) error {
		left += int64(len(files[name]))
		data, err := io.ReadAll(io.LimitReader(content, left+1))
		left -= int64(len(data))
		if left < 0 {
			return fmt.Errorf("%s exceeds the limit of %d bytes: make it smaller", name, maxBytes)
		}
		files[name] = data
		return err
	}
	uncached := map[string]bool{}
	for _, name := range names {
		r, exists := c.catalog.records[c.keyOf(name)]
		switch file := c.catalog.cache[c.keyOf(name)]; {
		case !exists:
			return nil, fmt.Errorf("it has no file %s: add the file, and do not exclude it", name)
		case !r.mode.IsRegular():
			return nil, fmt.Errorf("%s is a link: make it a regular file", name)
		case !file.isWhole:
			uncached[name] = true
		default:
			if err := read(name, bytes.NewReader(file.head)); err != nil {
				return nil, err
			}
		}
	}
	if err := c.reread(ctx, uncached, func(name string, e entry) error { return read(name, e.content) }); err != nil {
		return nil, err
	}
	return files, nil
}

// reread reads the archive again, unless names is empty, and calls found for each regular file with one of the names.
func (c *Contents) reread(ctx context.Context, names map[string]bool, found func(name string, e entry) error) error {
	if len(names) == 0 {
		return nil
	}
	return readEntries(ctx, c.archive, func(e entry) error {
		if name := c.unpackedName(e.name); names[name] && e.mode.IsRegular() {
			return found(name, e)
		}
		return ctx.Err()
	})
}

// sumsByName returns a new map from the digest of each unpacked name to the sum of that file or link.
func (c *Contents) sumsByName() map[digest]digest {
	sums := make(map[digest]digest, len(c.catalog.records))
	for name, r := range c.catalog.records {
		if c.prefix != "" {
			name = r.nameBelowTop
		}
		sums[name] = r.sum
	}
	return sums
}

// Sum returns a hash of the names, contents and execute permissions of all files and links but the ignored one. It
// does not depend on times, owners, empty folders, the order of the entries or the format of the archive.
func (c *Contents) Sum(ignored string) string {
	files := c.sumsByName()
	delete(files, digestOf(ignored))
	all := sha256.New()
	for _, name := range slices.SortedFunc(maps.Keys(files), func(a, b digest) int { return bytes.Compare(a[:], b[:]) }) {
		fmt.Fprintf(all, "%x %x\n", name, files[name])
	}
	return hex.EncodeToString(all.Sum(nil))
}
