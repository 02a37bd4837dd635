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
	below := map[string][]string{} // below maps a path to the names that begin with it.
	for _, name := range names {
		for above := name; above != "." && above != "/"; above = path.Dir(above) {
			below[above] = append(below[above], name)
		}
	}
	return readEntries(ctx, c.archive, func(e entry) error {
		entryName := c.unpackedName(e.name)
		for _, name := range below[entryName] {
			switch {
			case e.isHardLink || e.mode&fs.ModeSymlink != 0:
				found(name, fs.ModeSymlink, nil)
			case name == entryName && e.mode.IsRegular():
				head, err := io.ReadAll(io.LimitReader(e.content, maxBytes))
				if err != nil {
					return err
				}
				found(name, e.mode, head)
			}
		}
		return ctx.Err()
	})
}
