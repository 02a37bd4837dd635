package appdir

import (
	"context"
	"path"
	"slices"
	"strings"
	"sync"

	"github.com/supvisors/supvisors/internal/archive"
)

// A written file is a regular file in the folder of a version that was created or changed after the prepare command
// had ended, and is not disposable. A database and its companions count as one file.

// A fileKind is the result of classifier.classify.
type fileKind int

const (
	// replaceable files come from the archive, from prepare or from a template, or are disposable.
	replaceable fileKind = iota
	writtenFile
	writtenDatabase
	// A companion shares the fate of its database.
	companion
)

// A classifier recognizes the written files of one version. Warnings, refusals and removals all rely on it.
type classifier struct {
	disposal
	// isPrepared reports whether a file is as the version was installed.
	isPrepared          func(entry) bool
	countsOnlyDatabases bool
}

// newClassifier returns the classifier for a version's folder, whose files are now in location. It applies the
// disposable option of d.App, or else that of the version itself.
func (d Dir) newClassifier(ctx context.Context, folder, location string) (c classifier, err error) {
	var option []string
	if b := d.Records.readBaseline(folder); b != nil {
		option = b.Disposable
		c.countsOnlyDatabases = b.IsOfRelease
		c.isPrepared = func(e entry) bool { return b.has(e) || slices.Contains(b.Generated, e.name) }
	} else {
		c.countsOnlyDatabases = true
		shipped := sync.OnceValue(func() archive.Index {
			// Without the archive, all databases count as written.
			contents, _ := d.Measure(ctx, location)
			index, _ := readIndex(ctx, d.Records.ArchivePath(NumberOf(folder)), contents.Databases)
			return index
		})
		c.isPrepared = func(e entry) bool { return shipped().Matches(d.root, location, e.name) }
	}
	if d.App != nil {
		option = d.App.Disposable
	}
	c.disposal, err = newDisposal(option)
	return c, err
}

// classify returns the kind of an entry that is not a folder, and the companions of a database.
func (c classifier) classify(e entry, isParentDisposable bool) (fileKind, []entry) {
	switch {
	case !e.isFile():
		return replaceable, nil
	case e.isCompanion():
		return companion, nil
	case e.mayBeDatabase() && e.isDatabase():
		companions := e.companions()
		hasNewRows := func(e entry) bool {
			return e.stat.Size > 0 && !strings.HasSuffix(e.base, indexSuffix) && !c.isPrepared(e)
		}
		if c.covers(e, isParentDisposable) || c.isPrepared(e) && !slices.ContainsFunc(companions, hasNewRows) {
			return replaceable, companions
		}
		return writtenDatabase, companions
	case c.countsOnlyDatabases || c.isPrepared(e) || c.covers(e, isParentDisposable):
		return replaceable, nil
	case e.isDatabase(): // The file is truncated, or is growing at this moment.
		return writtenDatabase, nil
	}
	return writtenFile, nil
}

// search calls found for each regular file below a folder. A folder that cannot be read counts as one written file.
func (c classifier) search(ctx context.Context, folder entry, isDisposable bool, found func(string, fileKind)) error {
	if isDisposable && !c.hasNegation {
		return nil
	}
	err := folder.forEach(ctx, func(e entry) error {
		if e.isFolder() {
			return c.search(ctx, e, c.covers(e, isDisposable), found)
		}
		if kind, _ := c.classify(e, isDisposable); e.isFile() {
			found(e.name, kind)
		}
		return nil
	})
	if isUnreadable(err) {
		found(folder.name, writtenFile)
		return nil
	}
	return err
}

// Written sums up the written files of a version. Its lists have up to maxNamed elements each, whose names are relative
// to Folder.
type Written struct {
	Folder    string
	Databases []string
	// Groups has the other files, by their top folder.
	Groups []WrittenGroup
}

// A WrittenGroup counts the written files below one top folder.
type WrittenGroup struct {
	// Top ends with a slash. It is "" for the files that lie directly in the version's folder.
	Top     string
	Count   int
	Example string
	// SharedItem is the widest item for the shared option that has Example, but none of the version's own files.
	SharedItem string
}

// FindWritten searches the folder of a version. It leaves out the files that the items of a shared option cover.
func (d Dir) FindWritten(ctx context.Context, folder string, carried []string) (Written, error) {
	w := Written{Folder: folder}
	c, err := d.newClassifier(ctx, folder, folder)
	if err != nil {
		return w, err
	}
	// Sharing one of these folders would hide files of later versions, or overlap a shared item.
	unsharable := folderSet{}
	for _, item := range d.Shared {
		unsharable.addParents(path.Clean(item))
	}
	err = d.inFolder(folder, func(top entry) error {
		return c.search(ctx, top, false, func(name string, kind fileKind) {
			switch {
			case kind == replaceable && !strings.HasPrefix(path.Base(name), "."): // .gitkeep only holds a place.
				unsharable.addParents(name)
			case findCovering(carried, name) != "":
			case kind == writtenDatabase && len(w.Databases) < maxNamed:
				w.Databases = append(w.Databases, name)
			case kind == writtenFile:
				w.count(name)
			}
		})
	})
	for i, g := range w.Groups {
		w.Groups[i].SharedItem = unsharable.widestOutside(g.Example)
	}
	return w, err
}

func (w *Written) count(name string) {
	top := name[:strings.IndexByte(name, '/')+1]
	if i := slices.IndexFunc(w.Groups, func(g WrittenGroup) bool { return g.Top == top }); i >= 0 {
		w.Groups[i].Count++
	} else if len(w.Groups) < maxNamed {
		w.Groups = append(w.Groups, WrittenGroup{Top: top, Count: 1, Example: name})
	}
}

// findCovering returns the item of a shared option that is name or one of its parents, or "".
func findCovering(items []string, name string) string {
	for _, item := range items {
		if strings.HasPrefix(name+"/", strings.TrimSuffix(item, "/")+"/") {
			return item
		}
	}
	return ""
}

// A folderSet has all parents of each of its folders.
type folderSet map[string]bool

func (s folderSet) addParents(name string) {
	for parent := path.Dir(name); !s[parent]; parent = path.Dir(parent) {
		s[parent] = true
	}
}

// widestOutside returns the highest parent of a file that is not in the set, with a final slash, or else the file.
func (s folderSet) widestOutside(file string) string {
	widest := file
	for parent := path.Dir(file); parent != "." && !s[parent]; parent = path.Dir(parent) {
		widest = parent + "/"
	}
	return widest
}
