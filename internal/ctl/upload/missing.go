package upload

import (
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/gitignore"
)

// refuseLFSPointers returns an error that lists the given Git LFS pointers, or nil if there are none. alternative tells
// the user how to omit files that are not needed.
func refuseLFSPointers(pointers []string, alternative string) error {
	if len(pointers) == 0 {
		return nil
	}
	return fmt.Errorf("these files are Git LFS pointers, and lack their content: %s\n"+
		"run git lfs pull in their repository and repeat any build or packing, or %s", listPaths(pointers), alternative)
}

// warnOfEmptySubmodules warns about submodules that are not checked out. The uploaded version lacks their files,
// although Git reports no uncommitted changes.
func (u *Upload) warnOfEmptySubmodules(names []string) {
	if len(names) > 0 {
		u.warnf("the version lacks the files of these empty submodules: %s; run git submodule update --init --recursive",
			listPaths(names))
	}
}

// warnOfMissingFiles warns about committed paths that are not on disk, unless exclude would leave them out anyway.
func (u *Upload) warnOfMissingFiles(names []string, exclude gitignore.Patterns) {
	names = slices.DeleteFunc(names, func(name string) bool { return excludesPathOrParent(exclude, name) })
	if len(names) > 0 {
		u.warnf("the version lacks these committed files, which are not in the checkout: %s; restore them or commit "+
			"their removal, or in a sparse checkout run git sparse-checkout disable", listPaths(names))
	}
}

// excludesPathOrParent reports whether a scan would skip a path. The path of a folder ends with a slash.
func excludesPathOrParent(exclude gitignore.Patterns, name string) bool {
	for name, isDir := strings.CutSuffix(name, "/"); name != "."; name, isDir = path.Dir(name), true {
		if exclude.Match(name, isDir) {
			return true
		}
	}
	return false
}
