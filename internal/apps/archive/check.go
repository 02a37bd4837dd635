package archive

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"strings"
)

// Check reads a whole archive without writing anything. It returns the error that Unpack would return, except for
// those that only a file system shows, such as a link that leaves the release by way of another link.
func Check(ctx context.Context, archive *os.File, maxBytes int64) error {
	c := &checker{ctx: ctx, bytesLeft: maxBytes}
	return c.check(archive)
}

func (c *checker) check(archive *os.File) error {
	err := readEntries(c.ctx, archive, func(e entry) error {
		if err := c.add(e); err != nil {
			return fmt.Errorf("%s: %w", quote(e.name), err)
		}
		return nil
	})
	switch {
	case err != nil:
		return err
	case c.top == "":
		return errEmpty
	case c.hasNoTop:
		return c.rootEscapeErr
	}
	return cmp.Or(c.topEscapeErr, c.rootEscapeErr)
}

// topFinder finds out whether an archive has a single top-level folder, which Unpack strips.
type topFinder struct {
	top      string // top is the first path component of the first entry.
	hasNoTop bool   // hasNoTop is true if the archive has no single top-level folder.
}

// observe takes note of an entry, and returns its path without the first component.
func (f *topFinder) observe(e entry) string {
	first, rest, _ := strings.Cut(path.Clean(e.name), "/")
	if first == "." {
		f.hasNoTop = true
		return ""
	}
	f.top = cmp.Or(f.top, first)
	f.hasNoTop = f.hasNoTop || first != f.top || rest == "" && !e.mode.IsDir()
	return rest
}

// checker remembers what Check needs to know of the entries so far.
type checker struct {
	ctx       context.Context
	entries   int
	bytesLeft int64
	topFinder
	catalog *catalog // catalog is nil if the entries are only checked.

	// rootEscapeErr describes the first symlink that points outside the archive, and topEscapeErr the first
	// that points outside the top-level folder.
	rootEscapeErr, topEscapeErr error
}

func (c *checker) add(e entry) error {
	if err := e.validate(); err != nil {
		return err
	}
	c.entries++
	if c.entries > MaxEntries {
		return errTooMany
	}
	name := path.Clean(e.name)
	rest := c.observe(e)
	if c.catalog != nil {
		c.catalog.addFolders(e)
	}
	if name == "." {
		return nil
	}
	if e.mode&fs.ModeSymlink != 0 {
		if c.rootEscapeErr == nil && escapesRoot(name, e.target) {
			c.rootEscapeErr = linkError(name, e.target)
		}
		if c.topEscapeErr == nil && escapesRoot(rest, e.target) {
			c.topEscapeErr = linkError(rest, e.target)
		}
	}
	if c.catalog != nil {
		return c.catalog.add(e, c.consume)
	}
	return c.consume(e.content)
}

// consume reads the content of an entry, and counts it against the limit.
func (c *checker) consume(content io.Reader) error {
	size, err := measure(c.ctx, content, c.bytesLeft)
	c.bytesLeft -= size
	return err
}

// measure reads content to its end and returns its size, or ErrTooLarge.
func measure(ctx context.Context, content io.Reader, maxBytes int64) (int64, error) {
	size, err := io.Copy(io.Discard, io.LimitReader(contextReader{ctx: ctx, from: content}, maxBytes+1))
	switch {
	case ctx.Err() != nil:
		return size, ctx.Err()
	case err != nil:
		return size, damagedError(err)
	case size > maxBytes:
		return size, ErrTooLarge
	}
	return size, nil
}
