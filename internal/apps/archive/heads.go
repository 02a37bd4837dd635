package archive

import (
	"context"
	"io"
	"io/fs"
	"path"
)

// ReadHeads calls found with the mode and the first maxBytes of each named file that the archive has. A name that is a
// link, or lies below one, has the mode fs.ModeSymlink and no content.
func (c *Contents) ReadHeads(
	ctx context.Context, names []string, maxBytes int64, found func(name string, mode fs.FileMode, head []byte),
) error {
	uncached := map[string]bool{}
	for _, name := range names {
		r, exists := c.catalog.records[c.keyOf(name)]
		switch file := c.catalog.cache[c.keyOf(name)]; {
		case c.leadsThroughLink(name):
			found(name, fs.ModeSymlink, nil)
		case int64(len(file.head)) >= maxBytes && exists:
			found(name, r.mode, file.head[:maxBytes])
		case file.isWhole:
			found(name, r.mode, file.head)
		case exists:
			uncached[name] = true
		}
	}
	return c.reread(ctx, uncached, func(name string, e entry) error {
		head, err := io.ReadAll(io.LimitReader(e.content, maxBytes))
		if err == nil {
			found(name, e.mode, head)
		}
		return err
	})
}

func (c *Contents) leadsThroughLink(name string) bool {
	for ; name != "." && name != "/"; name = path.Dir(name) {
		if c.catalog.records[c.keyOf(name)].mode == fs.ModeSymlink {
			return true
		}
	}
	return false
}
