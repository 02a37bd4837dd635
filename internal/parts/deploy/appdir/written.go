package appdir

import (
	"context"
	"os"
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
	// A prepared file comes from the archive, from prepare or from a template.
	prepared fileKind = iota
	// Links, sockets and the like are disposable too.
	disposable
	writtenFile
	writtenDatabase
	// A companion shares the fate of its database.
	companion
)

// A classifier recognizes the written files of one version. Warnings, refusals and removals all rely on it.
type classifier struct {
	disposal
	// databases takes the place of disposal for databases.
	databases disposal
	// isPrepared reports whether a file is as the version was installed. isPreparedDatabase does so for a database and
	// its companions.
	isPrepared, isPreparedDatabase func(entry) bool
}

// newClassifier returns the classifier for a version's folder, whose files are now in location. It applies the
// disposable option of d.App, or else that of the version itself.
func (d Dir) newClassifier(ctx context.Context, folder, location string) (c classifier, err error) {
	var option []string
	if b := d.Records.readBaseline(folder); b != nil {
		option = b.Disposable
		c.isPreparedDatabase = b.has
		c.isPrepared = func(e entry) bool { return b.IsOfRelease || b.has(e) || slices.Contains(b.Generated, e.name) }
	} else {
		c.isPrepared = d.predatesUse(folder)
		shipped := sync.OnceValue(func() archive.Index {
			// Without the archive, all databases count as written.
			contents, _ := d.Measure(ctx, location)
			index, _ := readIndex(ctx, d.Records.ArchivePath(NumberOf(folder)), contents.Databases)
			return index
		})
		c.isPreparedDatabase = func(e entry) bool {
			isOfPackage := strings.Contains(e.name, packagesFolder) && c.isPrepared(e)
			return isOfPackage || shipped().Matches(d.root, location, e.name)
		}
	}
	if d.App != nil {
		option = d.App.Disposable
	}
	return c.withDisposable(option)
}

// withDisposable returns c with the built-in patterns and those of a disposable option.
func (c classifier) withDisposable(option []string) (_ classifier, err error) {
	c.disposal, err = newDisposal(slices.Concat(builtInCaches, builtInMixed), option)
	if err == nil {
		c.databases, err = newDisposal(builtInCaches, option)
	}
	return c, err
}

// predatesUse stands in for the baseline of a version that an older daemon has installed. That daemon has written the
// version's configuration among the records after prepare had ended, so newer files are the app's. Without that record,
// the function returns true for all files.
func (d Dir) predatesUse(folder string) func(entry) bool {
	record, err := os.Stat(d.Records.path(path.Base(folder)))
	generated := d.findGenerated()
	return func(e entry) bool {
		// A file from the archive may have a modification time in the future.
		changed := min(e.stat.Mtim.Nano(), e.stat.Ctim.Nano())
		return err != nil || changed <= record.ModTime().UnixNano() || slices.Contains(generated, e.name)
	}
}

// classify returns the kind of an entry that is not a folder, and the companions of a database.
func (c classifier) classify(e entry, isParentDisposable bool) (fileKind, []entry) {
	switch {
	case !e.isFile():
		return disposable, nil
	case e.isCompanion():
		return companion, nil
	case e.mayBeDatabase() && e.isDatabase():
		companions := e.companions()
		return c.classifyDatabase(e, companions), companions
	case c.isPrepared(e):
		return prepared, nil
	case c.covers(e, isParentDisposable):
		return disposable, nil
	case e.isDatabase(): // The file is truncated, or is growing at this moment.
		return writtenDatabase, nil
	}
	return writtenFile, nil
}

func (c classifier) classifyDatabase(e entry, companions []entry) fileKind {
	hasNewRows := func(e entry) bool {
		return e.stat.Size > 0 && !strings.HasSuffix(e.base, indexSuffix) && !c.isPreparedDatabase(e)
	}
	switch {
	case c.databases.coversPath(e.name, false):
		return disposable
	case c.isPreparedDatabase(e) && !slices.ContainsFunc(companions, hasNewRows):
		return prepared
	}
	return writtenDatabase
}

// search calls found for each regular file below a folder. A folder that cannot be read counts as one written file.
// In a disposable folder, it looks only for written databases.
func (c classifier) search(ctx context.Context, folder entry, isDisposable bool, found func(string, fileKind)) error {
	wantsOnlyDatabases := isDisposable && !c.hasNegation
	if wantsOnlyDatabases && c.databases.coversPath(folder.name, true) {
		return nil
	}
	err := folder.forEach(ctx, func(e entry) error {
		if e.isFolder() {
			return c.search(ctx, e, c.covers(e, isDisposable), found)
		}
		if !e.isFile() || wantsOnlyDatabases && !e.mayBeDatabase() {
			return nil
		}
		if kind, _ := c.classify(e, isDisposable); kind == writtenDatabase || !wantsOnlyDatabases {
			found(e.name, kind)
		}
		return nil
	})
	if !isUnreadable(err) {
		return err
	}
	if !wantsOnlyDatabases {
		found(folder.name, writtenFile)
	}
	return nil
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
	// SharedItems has the widest items for the shared option that cover these files, but no prepared ones
	// other than seeds (see findSeededFolder).
	SharedItems []string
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
			case kind == prepared && !strings.HasPrefix(path.Base(name), "."): // .gitkeep only holds a place.
				unsharable.addParents(findSeededFolder(name))
			case findCovering(carried, name) != "":
			case kind == writtenDatabase && len(w.Databases) < maxNamed:
				w.Databases = append(w.Databases, name)
			case kind == writtenFile:
				w.count(name)
			}
		})
	})
	for i, g := range w.Groups {
		for j, name := range g.SharedItems {
			g.SharedItems[j] = unsharable.widestOutside(name)
		}
		items := slices.Compact(g.SharedItems)
		w.Groups[i].SharedItems = items[:min(len(items), maxNamed)]
	}
	return w, err
}

var (
	dataFolderNames = []string{"data", "storage", "upload", "uploads", "media", "attachments"}
	// versionedExtensions lists the extensions of code, and of the settings and tables that come with code.
	versionedExtensions = strings.Fields(`.php .inc .py .rb .erb .js .mjs .cjs .jsx .ts .tsx .go .pl .lua .sh .jar .class
		.so .dll .wasm .css .twig .tpl .sql .json .yml .yaml .toml .xml .ini .conf .csv .db .sqlite .sqlite3 .mmdb`)
)

// findSeededFolder returns the topmost folder for data of which a prepared file is only the first content, such as a
// sample page. It returns the file itself if later versions must be able to replace it, as they must with code.
func findSeededFolder(file string) string {
	if slices.Contains(versionedExtensions, strings.ToLower(path.Ext(file))) {
		return file
	}
	parts := strings.Split(file, "/")
	for i, part := range parts[:len(parts)-1] {
		if slices.Contains(dataFolderNames, part) {
			return path.Join(parts[:i+1]...)
		}
	}
	return file
}

// count adds a file to its group. SharedItems collects a few files from each folder, which FindWritten then widens.
func (w *Written) count(name string) {
	const maxPerFolder, maxPerGroup = 5, 1000
	top := name[:strings.IndexByte(name, '/')+1]
	i := slices.IndexFunc(w.Groups, func(g WrittenGroup) bool { return g.Top == top })
	if i < 0 && len(w.Groups) == maxNamed {
		return
	}
	if i < 0 {
		i = len(w.Groups)
		w.Groups = append(w.Groups, WrittenGroup{Top: top, Example: name})
	}
	g := &w.Groups[i]
	g.Count++
	n := len(g.SharedItems)
	if n < maxPerFolder || n < maxPerGroup && path.Dir(g.SharedItems[n-maxPerFolder]) != path.Dir(name) {
		g.SharedItems = append(g.SharedItems, name)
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
