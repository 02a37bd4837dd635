package deploy

import (
	"context"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
)

// codeOwner is the kind of subject whose code a versionStore keeps.
type codeOwner interface {
	codePath(name string) string
	findUsage(appdir.Dir) appdir.Usage
	// observeBuild keeps the files that appear until the call of end from counting as written.
	observeBuild(context.Context, appdir.Dir) (end func())
}

// versionStore manages the archives, folders and commands of the versions of releases, or of apps.
type versionStore struct {
	local    *localNode
	peers    peerClient
	rollouts rolloutState
	fetcher  *fetcher
	commands *commandRunner
	owner    codeOwner
	// authorizeTask returns an error unless the author of a task's version may install it on this node.
	authorizeTask func(rollout.Task) error
	// kind is rollout.Release or rollout.App, and folder is the store's place in the state folder.
	kind, folder string
	// offered holds the clients' uploads, as *upload keys, until all nodes have fetched them.
	offered  sync.Map
	repacked repackedBases
	// holders maps the name of a release or an app to a []holder. A stored slice is never modified.
	holders sync.Map
	// unavailable maps the name of a release or an app to the sum of the archive that restoreArchives has failed to fetch.
	unavailable sync.Map
}

func (s *versionStore) subject(name string) rollout.Subject { return rollout.NewSubject(s.kind, name) }

// path returns the path of a file in the state folder of the named release.
func (s *versionStore) path(name, file string) string {
	return s.local.State.Path(filepath.Join(s.folder, name, file))
}

func (s *versionStore) records(name string) appdir.Records { return appdir.Records(s.path(name, "")) }

func (s *versionStore) archivePath(name string, number int) string {
	return s.records(name).ArchivePath(number)
}

// openDir opens the path of a release or an app. Moves of data in it go to the history.
func (s *versionStore) openDir(section config.Release) (appdir.Dir, error) {
	dir, err := appdir.Open(section, s.records(section.Name))
	if err != nil {
		err = fmt.Errorf("path of [%s:%s]: %w", s.kind, section.Name, err)
	}
	dir.Report = func(text string) { s.local.recordResult(s.local.ctx, section.Name+": "+text, "", nil) }
	return dir, err
}

func (s *versionStore) recoverDisk(name string) {
	s.removePartialArchives(name)
	s.loadHolders(name)
}

func (s *versionStore) openContent(name, sum string) (io.ReadCloser, error) {
	for key := range s.offered.Range {
		if u := key.(*upload); u.sum == sum {
			return io.NopCloser(io.NewSectionReader(u.file, 0, u.size)), nil
		}
	}
	h := s.rollouts.snapshot().Inventories[s.subject(name)]
	for _, v := range append([]rollout.Version{h.InUse()}, h.Retained...) {
		if v.Sum == sum {
			return os.Open(s.archivePath(name, v.Number))
		}
	}
	if a, isKnown := s.fetcher.arrivals.find(contentID{subject: s.subject(name), sum: sum}); isKnown && a.isComplete {
		return os.Open(s.archivePath(name, a.number))
	}
	return nil, fs.ErrNotExist
}

// prepareFolder builds the folder of a task's version, unless it is ready.
func (s *versionStore) prepareFolder(ctx context.Context, dir appdir.Dir, t rollout.Task) error {
	name, v := t.Rollout.Subject.Name(), t.Version
	switch {
	case s.isPrepared(dir, t.Inventory, v):
		return nil
	// This is a rollback to a release that the node lacks, so no Prepare task has checked the permissions of
	// its author.
	case t.Action == rollout.Try:
		if err := s.authorizeTask(rollout.Task{Action: rollout.Prepare, Version: v, Rollout: t.Rollout}); err != nil {
			return err
		}
	case t.Action == rollout.Adopt:
	case v.Number == t.Inventory.Committed.Number ||
		dir.Has(v.Number) && !slices.Contains(s.ownedNumbers(name, t.Inventory), v.Number):
		return fmt.Errorf("the folder %s/%s has other files than this version: deploy the archive again, "+
			"which gives it a new number", dir.Path,
			appdir.FolderOf(v.Number))
	}
	return s.buildFolder(ctx, dir, t)
}

// isFirstVersion reports whether a task installs a version on a node that has none.
func isFirstVersion(t rollout.Task) bool {
	return t.Inventory.Committed.Number == 0 && t.Action != rollout.Rollback
}

// linkVersion points the "current" symlink to the version of a task, and reports whether it pointed elsewhere.
func (s *versionStore) linkVersion(dir appdir.Dir, t rollout.Task) (hasMoved bool, err error) {
	name := dir.Name
	before, err := dir.Current()
	if err != nil {
		return false, err
	}
	target := appdir.FolderOf(t.Version.Number)
	switch {
	case t.Version.Number == 0:
		target = s.records(name).OriginalLink()
	case !dir.IsComplete(t.Version.Number):
		return false, fmt.Errorf("%s/%s is missing", dir.Path, target)
	// If the trial is repeated, the symlink already points to target and must not be saved as the original.
	case isFirstVersion(t) && before != target:
		err = dir.Records.SaveOriginalLink(before)
	}
	if err == nil {
		err = s.switchLink(dir, before, target)
	}
	return before != target, err
}

// switchLink points the "current" symlink to a new target, and records which processes still run from the old
// target.
func (s *versionStore) switchLink(dir appdir.Dir, before, target string) error {
	if before == "" || before == target {
		return dir.SetLink(target)
	}
	holders := s.withNewHolders(dir, dir.Resolve(before))
	defer s.saveHolders(dir.Name, holders)
	return dir.SetLink(target)
}

// ownedNumbers returns the numbers of the release folders that this daemon created.
func (s *versionStore) ownedNumbers(name string, h rollout.Inventory) (numbers []int) {
	for _, v := range h.Retained {
		numbers = append(numbers, v.Number)
	}
	return append(numbers, s.records(name).Numbers()...)
}

// retainedVersions returns the version in use, the one that it replaced, and the keep most recent others.
func retainedVersions(h rollout.Inventory, keep int) (retained []rollout.Version) {
	used := h.Committed
	others := 0
	for _, v := range slices.Backward(h.Retained) {
		if v.App.FirstNumber != used.App.FirstNumber { // The version belongs to an app that was undeployed.
			continue
		}
		if v.Number != used.Number && v.Number != used.Replaces {
			others++
			if others > keep {
				continue
			}
		}
		retained = slices.Insert(retained, 0, v)
	}
	return retained
}

// pruneFolders removes the folders and archives of the versions that are neither retained nor in use.
func (s *versionStore) pruneFolders(dir appdir.Dir, t rollout.Task, retained []rollout.Version) error {
	name, used := dir.Name, t.Inventory.Committed
	unwanted := dir.ReplacedFolders()
	for _, number := range s.ownedNumbers(name, t.Inventory) {
		if !slices.ContainsFunc(retained, func(v rollout.Version) bool { return v.Number == number }) &&
			number != used.Number {
			unwanted = append(unwanted, appdir.FolderOf(number))
		}
	}
	found := s.findHolders(dir)
	if isRolledBack := !t.Rollout.ReusesVersion && !t.Rollout.Complete().Is(t.Rollout.To); isRolledBack {
		// Orphans of a rolled-back release may never exit, so only the recorded processes may keep its folder
		// from being removed.
		folder := appdir.FolderOf(t.Rollout.To.Number)
		recorded := s.recordedHolders(name)
		found[folder] = slices.DeleteFunc(found[folder], func(h holder) bool {
			return !slices.ContainsFunc(recorded, h.isSameProcess)
		})
	}
	if t.Rollout.Subject.Kind() == rollout.App && len(unwanted) > 0 {
		needed := dir.FindNeededVersions(s.local.ctx)
		unwanted = slices.DeleteFunc(unwanted, func(folder string) bool { return slices.Contains(needed, folder) })
	}
	s.addRuns(found, name, unwanted)
	return s.removeUnused(dir, unwanted, found)
}

// removeUnused removes each of the folders unless the current or the original symlink refers to it, or found
// lists a process that uses it.
func (s *versionStore) removeUnused(dir appdir.Dir, folders []string, found map[string][]holder) (err error) {
	name := dir.Name
	holders := withoutDelays(slices.DeleteFunc(s.recordedHolders(name), holder.hasEnded))
	for _, folder := range slices.Compact(slices.Sorted(slices.Values(folders))) {
		switch {
		case dir.IsLinked(folder):
		case len(found[folder]) > 0:
			holders = slices.DeleteFunc(holders, func(h holder) bool { return h.Folder == folder })
			for _, h := range found[folder] {
				h.DelaysRemoval = true
				holders = append(holders, h)
			}
		default:
			err = errors.Join(err, dir.RemoveVersion(s.local.ctx, folder))
		}
	}
	s.saveHolders(name, holders)
	return err
}
