package upload

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/gitrepo"
	"github.com/supvisors/supvisors/internal/ctl/scaffold"
	"github.com/supvisors/supvisors/internal/lib/gitignore"
)

func (u *Upload) warnf(format string, args ...any) {
	u.Warnings = append(u.Warnings, fmt.Sprintf(format, args...))
}

// selectAppFiles lists the files of the folder that the options exclude and gitignore keep, except the app file. It
// undoes Git's conversions, also in app. It records warnings even if it fails, because they often explain the failure.
func (u *Upload) selectAppFiles(
	ctx context.Context, app *AppFile, exclude gitignore.Patterns,
) (*archive.Folder, error) {
	appFile, header := app.file, app.AppHeader
	for _, problem := range header.ExcludeWarnings {
		u.warnf("%s", problem.String())
	}
	repository := gitrepo.ListFiles(ctx, u.folder)
	tree := repository.Tree
	skipsIgnored := header.Gitignore == config.SkipIgnored
	filter := gitignore.NewFilter(u.folder, exclude, nil)
	if skipsIgnored {
		filter = gitignore.NewFilter(u.folder, exclude, tree)
	}
	excludeInAnyCase := exclude.IgnoringCase()
	var files, ignoredByUser, missedByCase []string
	folder, err := archive.ScanFolder(ctx, u.folder, func(name string, isDir bool) bool {
		isExcluded := filter.IsExcluded(name, isDir) || name == appFile.Name
		switch {
		case name == appFile.Name, isExcluded && exclude.Match(name, isDir):
		case isExcluded && tree.Listing.IsIgnoredByUser(name):
			ignoredByUser = append(ignoredByUser, name)
		case isExcluded:
			u.Ignored.add(u.folder, name, isDir)
		case !isDir:
			files = append(files, name)
		}
		if !isExcluded && excludeInAnyCase.Match(name, isDir) {
			missedByCase = append(missedByCase, name)
		}
		return isExcluded
	})
	if err == nil {
		conversions := u.findConversions(ctx, repository)
		app.undoConversions(u.folder, conversions)
		err = folder.UndoConversions(conversions)
	}
	if len(missedByCase) > 0 {
		u.warnf("these paths are uploaded because exclude is case-sensitive: %s; add each as it is spelled, "+
			"or with ! before it if the app needs it", listPaths(missedByCase))
	}
	u.Warnings = append(u.Warnings, scaffold.CheckPHPServer(u.folder, files, appFile.Content)...)
	var exposure error
	switch header.Gitignore {
	case config.GuardIgnored:
		u.warnOfEnvFiles(files, tree, appFile, header.Name)
		exposure = u.refuseServedIgnored(files, tree, header)
	case config.SkipIgnored:
		u.Warnings = append(u.Warnings, tree.Warnings...)
		if repository.GitErr != nil && ctx.Err() == nil {
			u.warnf("Git cannot list the files, so committed files that .gitignore matches are left out, and your "+
				"global Git settings do not apply: %v", repository.GitErr)
		}
		if len(ignoredByUser) > 0 {
			u.warnf("only your own Git settings leave out %s; name them in .gitignore or exclude, so that everybody "+
				"deploys the same files", listPaths(ignoredByUser))
		}
		if tree.Err != nil {
			return nil, fmt.Errorf("gitignore: %w: correct that file, or use exclude instead", tree.Err)
		}
	}
	if err != nil {
		return nil, fmt.Errorf("%w\nto leave files out, set exclude in [app:%s]", err, header.Name)
	}
	for _, negation := range filter.UnusedNegations() {
		if _, err := os.Lstat(filepath.Join(u.folder, negation[1:])); err == nil {
			u.warnf("exclude: %s has no effect, because another pattern excludes that path or its folder: "+
				"put it last, and exclude FOLDER/* instead of FOLDER/", negation)
		} else if skipsIgnored {
			u.warnf("exclude: %s brings back no file: build the files first, or write their whole path", negation)
		}
	}
	alternative := "add them to exclude in [app:" + header.Name + "]"
	return folder, errors.Join(exposure, refuseIncompleteCheckout(ctx, folder, repository, exclude, alternative))
}

// findConversions asks Git how the checkout differs from what it would store. A failure is only a warning.
func (u *Upload) findConversions(ctx context.Context, repository gitrepo.Files) map[string]archive.Conversion {
	conversions, err := repository.FindConversions(ctx)
	if err != nil && ctx.Err() == nil {
		u.warnf("files may be uploaded with Windows line ends, and links as text files, because Git cannot say how it "+
			"would store them: %v", err)
	}
	return conversions
}

// warnOfEnvFiles names the uploaded files that probably hold the passwords of the user's machine.
func (u *Upload) warnOfEnvFiles(files []string, tree *gitignore.Tree, appFile archive.File, app string) {
	for _, name := range files {
		isLocal := name == ".env" || strings.HasPrefix(name, ".env.") && tree.FindIgnored(name, false) != ""
		if isLocal && !bytes.Contains(appFile.Content, []byte(name)) {
			u.warnf("%s is uploaded, and may hold passwords: name it in exclude or env_files of [app:%s]", name, app)
		}
	}
}

// listPaths sorts and joins paths, up to a limit. Rare kinds of files come first, so that hundreds of compiled
// files do not hide one key.
func listPaths(paths []string) string {
	const limit = 30
	kindOf := func(name string) string { return cmp.Or(path.Ext(name), path.Base(name)) }
	counts := map[string]int{}
	for _, name := range paths {
		counts[kindOf(name)]++
	}
	slices.SortStableFunc(paths, func(a, b string) int { return counts[kindOf(a)] - counts[kindOf(b)] })
	if len(paths) <= limit {
		return strings.Join(paths, ", ")
	}
	return fmt.Sprintf("%s and %d more", strings.Join(paths[:limit], ", "), len(paths)-limit)
}

// warnOfFolderOptions names the options that an archive makes ineffective.
func (u *Upload) warnOfFolderOptions(header config.AppHeader) {
	const format = "%s has no effect on an archive, whose files are all deployed: " +
		"leave the files out when you pack it, or deploy the folder"
	if len(header.Exclude) > 0 {
		u.warnf(format, "exclude")
	}
	if header.Gitignore == config.SkipIgnored {
		u.warnf(format, "gitignore=true")
	}
}
