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
}

// Open is like Check, and returns the contents. They are valid while the file is open.
func Open(ctx context.Context, archive *os.File, maxBytes int64) (*Contents, error) {
	c := &checker{ctx: ctx, bytesLeft: maxBytes}
	if err := c.check(archive); err != nil {
		return nil, err
	}
	contents := &Contents{Size: maxBytes - c.bytesLeft, archive: archive}
	if !c.hasNoTop {
		contents.prefix = c.top + "/"
	}
	return contents, nil
}

func (c *Contents) unpackedName(name string) string {
	return strings.TrimPrefix(path.Clean(name), c.prefix)
}

// ReadFiles returns the named regular files, which may have maxBytes in all.
func (c *Contents) ReadFiles(ctx context.Context, names []string, maxBytes int64) (map[string][]byte, error) {
	files := map[string][]byte{}
	if len(names) == 0 {
		return files, nil
	}
	left := maxBytes
	err := readEntries(ctx, c.archive, func(e entry) error {
		name := c.unpackedName(e.name)
		if e.mode.IsDir() || !slices.Contains(names, name) {
			return ctx.Err()
		}
		if !e.mode.IsRegular() || e.isHardLink {
			return fmt.Errorf("%s is a link: make it a regular file", name)
		}
		data, err := io.ReadAll(io.LimitReader(e.content, left+1))
		left -= int64(len(data))
		if left < 0 {
			return fmt.Errorf("%s exceeds the limit of %d bytes: make it smaller", name, maxBytes)
		}
		files[name] = data
		return err
	})
	if err != nil {
		return nil, err
	}
	for _, name := range names {
		if _, ok := files[name]; !ok {
			return nil, fmt.Errorf("it has no file %s: add the file, and do not exclude it", name)
		}
	}
	return files, nil
}

// digest is half of a SHA-256 hash. Sum keeps two for each of up to MaxEntries files in memory.
type digest [sha256.Size / 2]byte

func digestOf(name string) digest {
	sum := sha256.Sum256([]byte(name))
	return digest(sum[:])
}

// Sum returns a hash of the names, contents and execute permissions of all files and links but the ignored one. It
// does not depend on times, owners, empty folders, the order of the entries or the format of the archive.
func (c *Contents) Sum(ctx context.Context, ignored string) (string, error) {
	files := map[digest]digest{}
	buffer := make([]byte, 32<<10)
	err := readEntries(ctx, c.archive, func(e entry) (err error) {
		name := c.unpackedName(e.name)
		sum := sha256.New()
		switch {
		case e.mode.IsDir() || name == ignored:
			return nil
		case e.isHardLink:
			files[digestOf(name)] = files[digestOf(c.unpackedName(e.target))]
			return nil
		case e.mode.IsRegular():
			fmt.Fprintln(sum, "file", e.mode&0o100 != 0)
			_, err = io.CopyBuffer(sum, contextReader{ctx: ctx, from: e.content}, buffer)
		default:
			fmt.Fprintln(sum, "link", e.target)
		}
		files[digestOf(name)] = digest(sum.Sum(nil))
		return err
	})
	all := sha256.New()
	for _, name := range slices.SortedFunc(maps.Keys(files), func(a, b digest) int { return bytes.Compare(a[:], b[:]) }) {
		fmt.Fprintf(all, "%x %x\n", name, files[name])
	}
	return hex.EncodeToString(all.Sum(nil)), err
}
