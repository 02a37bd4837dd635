package archive

import (
	"context"
	"errors"
	"io/fs"
	"slices"
	"strings"
)

// Difference lists the files and links in which two archives differ, by the criteria of Contents.Sum.
type Difference struct {
	// The names are sorted, and may be incomplete.
	Added, Changed, Removed []string
	// Total also counts the files that are not listed.
	Total int
}

// Compare returns how the contents differ from older ones. Each list has at most maxNames names.
func (c *Contents) Compare(ctx context.Context, older *Contents, maxNames int) (Difference, error) {
	var d Difference
	inNewer, inOlder := map[digest]*[]string{}, map[digest]*[]string{}
	oldSums := older.sumsByName()
	for name, sum := range c.sumsByName() {
		switch oldSum, existed := oldSums[name]; {
		case !existed:
			inNewer[name] = &d.Added
		case sum != oldSum:
			inNewer[name] = &d.Changed
		}
		delete(oldSums, name)
	}
	for name := range oldSums {
		inOlder[name] = &d.Removed
	}
	d.Total = len(inNewer) + len(inOlder)
	err := errors.Join(c.collectNames(ctx, inNewer, maxNames), older.collectNames(ctx, inOlder, maxNames))
	slices.Sort(d.Added)
	slices.Sort(d.Changed)
	slices.Sort(d.Removed)
	return d, err
}

// collectNames finds the name for each digest in lists, appends it to that digest's list, and deletes the digest. It
// reads the archive again, because the names of all files could take too much memory.
func (c *Contents) collectNames(ctx context.Context, lists map[digest]*[]string, maxNames int) error {
	const maxNameBytes = 1024
	err := readEntries(ctx, c.archive, func(e entry) error {
		if len(lists) == 0 {
			return fs.SkipAll
		}
		name := c.unpackedName(e.name)
		key := digestOf(name)
		if list := lists[key]; list != nil && len(*list) < maxNames {
			if len(name) > maxNameBytes {
				name = name[:maxNameBytes] + "..."
			}
			*list = append(*list, strings.Clone(name)) // The name may be part of a large header.
		}
		delete(lists, key)
		return ctx.Err()
	})
	if errors.Is(err, fs.SkipAll) {
		return nil
	}
	return err
}
