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
	err := read(ctx, archive, func(e entry) error {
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
		return c.leavesRoot
	}
	return cmp.Or(c.leavesTop, c.leavesRoot)
}

// checker remembers what Check needs to know of the entries so far.
type checker struct {
	ctx       context.Context
	entries   int
	bytesLeft int64
	top       string // the first component of the first name
	hasNoTop  bool   // top is not the only thing at the top, or it is no folder

	// leavesRoot and leavesTop are for the first link that leaves the archive, and the first that leaves top.
	leavesRoot, leavesTop error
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
	if name == "." {
		c.hasNoTop = true
		return nil
	}
	first, rest, _ := strings.Cut(name, "/")
	c.top = cmp.Or(c.top, first)
	c.hasNoTop = c.hasNoTop || first != c.top || rest == "" && !e.mode.IsDir()
	if e.mode&fs.ModeSymlink != 0 {
		if c.leavesRoot == nil && leadsOut(name, e.target) {
			c.leavesRoot = linkError(name, e.target)
		}
		if c.leavesTop == nil && leadsOut(rest, e.target) {
			c.leavesTop = linkError(rest, e.target)
		}
	}
	size, err := measure(c.ctx, e.content, c.bytesLeft)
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
		return size, damaged(err)
	case size > maxBytes:
		return size, ErrTooLarge
	}
	return size, nil
}
