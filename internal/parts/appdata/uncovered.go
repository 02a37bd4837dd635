package appdata

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/cluster/sticky"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/parts/appdata/datadir"
	"github.com/supvisors/supvisors/internal/snapshot"
)

// This file finds the paths that the source of a restore does not cover, and that therefore keep their live content.

// listUnshared returns the parts of a path whose files are still in the folder of the version in use.
func listUnshared(used config.App, item string) (parts []string) {
	own := path.Join(used.Folder, item)
	isShared := func(other string) bool { return strings.HasPrefix(item+"/", path.Clean(other)+"/") }
	if info, err := os.Lstat(own); err != nil || info.Mode()&os.ModeSymlink != 0 || slices.ContainsFunc(used.Shared, isShared) {
		return nil
	}
	if !slices.ContainsFunc(used.Shared, func(other string) bool { return strings.HasPrefix(other, path.Clean(item)+"/") }) {
		return []string{item}
	}
	entries, _ := os.ReadDir(own) // The deploy reports a folder that cannot be read.
	for _, e := range entries {
		parts = append(parts, listUnshared(used, path.Join(item, e.Name()))...)
	}
	return parts
}

// findUncovered sets r.uncovered for the snapshot in dir. It fails if another node has the live content of such a path.
func (r *restore) findUncovered(app config.App, dir string) error {
	links, _ := r.rollouts.FindUnlistedLinks(app) // A path that is lost has nothing to keep.
	items := slices.Concat(app.Shared, links, r.call.Lacks)
	if r.next.BeganEmpty {
		for _, item := range items {
			r.uncovered = append(r.uncovered, path.Join(datadir.Shared, item)+"/")
		}
		return nil
	}
	isMissing := func(name string) bool {
		_, err := os.Lstat(snapshot.FolderPath(dir, name))
		return errors.Is(err, fs.ErrNotExist)
	}
	live := snapshot.Source{Folders: r.dir.Record().Folders}
	for name := range live.Folders {
		if name != datadir.Shared && isMissing(name) {
			r.uncovered = append(r.uncovered, name)
		}
	}
	isElsewhere := r.previous.Node != r.NodeName && r.placement().State == sticky.Ready
	for _, item := range items {
		// A live journal would corrupt a restored database, so it counts as a part of that.
		name := path.Join(datadir.Shared, datadir.TrimJournalSuffix(item))
		wasUnshared := slices.Contains(r.call.Lacks, item) && !hasFiles(snapshot.FolderPath(dir, name))
		if !wasUnshared && !isMissing(name) {
			continue
		}
		if isElsewhere && (wasUnshared || strings.HasSuffix(item, "/")) {
			return fmt.Errorf("the data lacks %s, whose live files are on %s: first run supervisorctl data move %s %s",
				name, r.previous.Node, r.app, r.NodeName)
		}
		r.uncovered = append(r.uncovered, name)
	}
	slices.Sort(r.uncovered) // A folder must return before its parts.
	r.uncovered = slices.Compact(r.uncovered)
	kept := slices.DeleteFunc(slices.Clone(r.uncovered), func(name string) bool {
		return !hasFiles(cmp.Or(live.Folders[name], live.Locate(name)))
	})
	if len(kept) > 0 {
		r.notes = append(r.notes, "the restored data does not cover "+strings.Join(kept, ", ")+", whose files stay as they are")
	}
	return nil
}

// hasFiles reports whether a path is a file, or a folder with files.
func hasFiles(path string) bool {
	info, err := os.Lstat(path)
	return err == nil && (!info.IsDir() || datadir.Folders{path: path}.HasFiles())
}
