package static

import (
	"context"
	"io/fs"
	"os"
	"path"
	"slices"

	"github.com/supvisors/supvisors/internal/supervisor/staticargs"
)

// maxSearchedEntries bounds the time and the memory of FindHiddenPages.
const maxSearchedEntries = 200_000

// FindHiddenPages returns the folders of a site that have an index page, but are not served because their names begin
// with a dot. The paths are sorted, and relative to the site. The search opens folders with open, skips links and
// unreadable folders, and ends early if ctx is done.
func FindHiddenPages(ctx context.Context, site string, open func(string) (*os.File, error)) (hidden []string) {
	remaining := maxSearchedEntries
	for queue := []string{""}; len(queue) > 0 && remaining > 0 && ctx.Err() == nil; queue = queue[1:] {
		name := queue[0]
		folder, err := open(path.Join(site, name))
		if err != nil {
			continue
		}
		entries, _ := folder.ReadDir(remaining) // The entries before an error still count.
		folder.Close()
		remaining -= len(entries)
		if name != "" && staticargs.IsDotName(path.Base(name)) {
			if slices.ContainsFunc(entries, func(e fs.DirEntry) bool { return e.Name() == indexPage }) {
				hidden = append(hidden, name)
			}
			continue
		}
		for _, e := range entries {
			if e.IsDir() {
				queue = append(queue, path.Join(name, e.Name()))
			}
		}
	}
	slices.Sort(hidden)
	return hidden
}
