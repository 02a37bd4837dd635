package archive

import (
	"cmp"
	"context"
	"errors"
	"io/fs"
	"maps"
	"slices"
	"strings"
)

// Difference lists the files, links and folders in which two archives differ. Unlike Contents.Sum, it considers all
// comparedPermissions. The name of a folder ends with a slash. An added or removed folder is listed only if it is empty.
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
	oldStates := older.statesByName()
	for name, state := range c.statesByName() {
		switch old, existed := oldStates[name]; {
		case !existed && !state.hasEntries:
			inNewer[name] = &d.Added
		case existed && (state.sum != old.sum || state.permissions != old.permissions):
			inNewer[name] = &d.Changed
		}
		delete(oldStates, name)
	}
	for name, old := range oldStates {
		if !old.hasEntries {
			inOlder[name] = &d.Removed
		}
	}
	d.Total = len(inNewer) + len(inOlder)
	err := errors.Join(c.collectNames(ctx, inNewer, maxNames), older.collectNames(ctx, inOlder, maxNames))
	slices.Sort(d.Added)
	slices.Sort(d.Changed)
	slices.Sort(d.Removed)
	return d, err
}

// ListChangedFiles returns the wanted files and links that older contents lack, or have with another sum. It returns
// at most maxNames names, and counts all of them in total.
func (c *Contents) ListChangedFiles(
	ctx context.Context, older *Contents, isWanted func(name string) bool, maxNames int,
) (names []string, total int, err error) {
	changed, oldSums := c.sumsByName(), older.sumsByName()
	maps.DeleteFunc(changed, func(name, sum digest) bool { return oldSums[name] == sum })
	err = readEntries(ctx, c.archive, func(e entry) error {
		if len(changed) == 0 {
			return fs.SkipAll
		}
		name := c.unpackedName(e.name)
		key := digestOf(name)
		if _, isChanged := changed[key]; isChanged && isWanted(name) {
			total++
			if len(names) < maxNames {
				names = append(names, shortenName(name))
			}
		}
		delete(changed, key)
		return ctx.Err()
	})
	if errors.Is(err, fs.SkipAll) {
		err = nil
	}
	return names, total, err
}

// shortenName returns a copy of limited length, because the name may be part of a large header.
func shortenName(name string) string {
	const maxNameBytes = 1024
	if len(name) > maxNameBytes {
		return name[:maxNameBytes] + "..."
	}
	return strings.Clone(name)
}

// entryState holds what Compare needs to know of a file, a link or a folder.
type entryState struct {
	sum         digest
	permissions fs.FileMode
	hasEntries  bool
}

// statesByName returns a new map from the digest of each unpacked name to the state of that entry.
func (c *Contents) statesByName() map[digest]entryState {
	states := make(map[digest]entryState, len(c.catalog.records)+len(c.catalog.folders))
	add := func(name, nameBelowTop digest, state entryState) {
		if c.prefix != "" {
			name = nameBelowTop
		}
		states[name] = state
	}
	for name, r := range c.catalog.records {
		add(name, r.nameBelowTop, entryState{sum: r.sum, permissions: r.permissions})
	}
	for name, r := range c.catalog.folders {
		add(name, r.nameBelowTop, entryState{permissions: r.permissions, hasEntries: r.hasEntries})
	}
	top := entryState{permissions: c.catalog.folders[c.keyOf("")].permissions}
	if top.permissions == 0o700 { // See makeReadable.
		top.permissions = 0o755
	}
	states[digestOf("")] = top
	return states
}

// collectNames finds the name for each digest in lists, appends it to that digest's list, and deletes the digest. It
// reads the archive again, because the names of all files could take too much memory.
func (c *Contents) collectNames(ctx context.Context, lists map[digest]*[]string, maxNames int) error {
	collect := func(name string) {
		key := digestOf(name)
		if list := lists[key]; list != nil && len(*list) < maxNames {
			*list = append(*list, shortenName(cmp.Or(name, "./")))
		}
		delete(lists, key)
	}
	collect("")
	err := readEntries(ctx, c.archive, func(e entry) error {
		if len(lists) == 0 {
			return fs.SkipAll
		}
		if !e.mode.IsDir() {
			collect(c.unpackedName(e.name))
		}
		for name := strings.TrimPrefix(e.nearestFolder(), c.prefix); name != ""; name = parentFolder(name) {
			collect(name)
		}
		return ctx.Err()
	})
	if errors.Is(err, fs.SkipAll) {
		return nil
	}
	return err
}
