package upload

import (
	"context"
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/gitrepo"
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

// refuseIncompleteCheckout returns an error if a version would lack files of its repository: those of submodules that are
// not checked out, committed files that are not on disk, or the content of Git LFS pointers. It accepts the paths that
// exclude leaves out anyway. alternative says how to omit files that are not needed.
func refuseIncompleteCheckout(
	ctx context.Context, folder *archive.Folder, repository gitrepo.Files, exclude gitignore.Patterns, alternative string,
) error {
	var errs []error
	submodules := slices.DeleteFunc(slices.Clone(repository.EmptySubmodules), func(name string) bool {
		return excludesPathOrParent(exclude, name+"/")
	})
	if len(submodules) > 0 {
		errs = append(errs, fmt.Errorf("the version would lack the files of these empty submodules: %s\n"+
			"run git submodule update --init --recursive, or %s", listPaths(submodules), alternative))
	}
	missing := slices.DeleteFunc(repository.FindMissing(), func(name string) bool {
		return name == config.AppFile || excludesPathOrParent(exclude, name) // The app file may come from elsewhere.
	})
	if len(missing) > 0 {
		errs = append(errs, fmt.Errorf("the version would lack these committed files, which are not in the checkout: %s\n"+
			"restore them (in a sparse checkout, with git sparse-checkout disable), remove them with git rm, or %s",
			listPaths(missing), alternative))
	}
	pointers := repository.OmitPlainFiles(ctx, folder.FindLFSPointers())
	return errors.Join(append(errs, refuseLFSPointers(pointers, alternative))...)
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
