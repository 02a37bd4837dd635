package appdir

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"path"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
)

// A version has a folder in place of a shared link if a command has wiped the link while no LinkGuard watched, as under
// an older release. This file joins such a folder with the shared one.

// isReplacedFolder reports whether a version has a folder for data in place of the link of a shared item.
func (d Dir) isReplacedFolder(ctx context.Context, folder, item string) bool {
	own := path.Join(folder, item)
	info, err := d.root.Lstat(own)
	return err == nil && info.IsDir() && !d.crossesLink(own) &&
		!d.isRebuiltCache(ctx, item, own, path.Join(sharedFolder, item))
}

// isRebuiltCache reports whether a disposable folder with files, but without a database, has replaced the link own. It
// is not enough that a parent such as .next/ is disposable.
func (d Dir) isRebuiltCache(ctx context.Context, item, own, target string) bool {
	c, err := classifier{}.withDisposable(cmp.Or(d.App, &config.App{}).Disposable)
	if err != nil || !c.matches(path.Clean(item), true, false) || len(d.entriesOf(own)) == 0 {
		return false
	}
	return path.Base(item)+"/" == packagesFolder || !d.hasDatabase(ctx, own) && !d.hasDatabase(ctx, target)
}

// canRejoin reports whether the version in use has a replaced folder whose files can move. A database moves only to an
// empty place, because the user has to choose between two.
func (s Switch) canRejoin(ctx context.Context, item string) bool {
	d, own, shared := s.Dir, path.Join(s.From.Folder, item), path.Join(sharedFolder, item)
	return d.isReplacedFolder(ctx, s.From.Folder, item) && d.HasContent(own) && d.mountOf(own) == d.mountOf(shared) &&
		(!d.HasContent(shared) || !d.hasDatabase(ctx, own))
}

// rejoin moves the files of a replaced folder to the shared one, sets aside those that conflict, and restores the link.
func (d Dir) rejoin(folder, item string) error {
	own, shared := path.Join(folder, item), path.Join(sharedFolder, item)
	hasFiles := d.HasContent(own)
	if left := d.mergeInto(own, shared); left != "" {
		if err := (&liveData{dir: d}).setAside(own); err != nil {
			return err
		}
	} else if hasFiles {
		d.report(fmt.Sprintf("moved the files of %s to %s", own, shared))
	}
	return d.replaceByLink(own, path.Join(d.Path, shared))
}

// repairEarlier gives an earlier version the shared links back that it has lost, before it runs again.
func (a *Activation) repairEarlier(ctx context.Context) error {
	if !a.ReusesVersion || a.UndoesFailure || len(a.sources()) == 0 || slices.Contains(a.From.Running, a.next()) {
		return nil
	}
	for _, item := range a.Dir.Shared {
		err := a.Dir.linkIfMissing(path.Join(a.next(), item), path.Join(sharedFolder, item))
		if err == nil && a.Dir.isReplacedFolder(ctx, a.next(), item) {
			err = a.Dir.rejoin(a.next(), item)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// mergeInto moves the files at or below own that target lacks. It returns one of the files that differ from those in
// target or cannot move, or "" if there is none.
func (d Dir) mergeInto(own, target string) (left string) {
	info, err := d.root.Lstat(own)
	isCompanion := slices.ContainsFunc(companionSuffixes, func(suffix string) bool { return strings.HasSuffix(own, suffix) })
	m := dataMove{From: own, To: target}
	switch {
	case err != nil || d.isDuplicate(own, target):
		return ""
	case info.IsDir() && d.Exists(target):
		entries := d.entriesOf(own)
		// The order puts a database before its companions.
		slices.SortFunc(entries, func(a, b fs.DirEntry) int { return strings.Compare(a.Name(), b.Name()) })
		for _, e := range entries {
			left = cmp.Or(left, d.mergeInto(path.Join(own, e.Name()), path.Join(target, e.Name())))
		}
		return left
	// A companion moves only with its database, and a relative link would lose its target.
	case isCompanion || info.Mode()&fs.ModeSymlink != 0 || d.Exists(target) || m.check(d) != nil:
		return own
	}
	if err := m.rename(d); err != nil {
		return own
	}
	return ""
}
