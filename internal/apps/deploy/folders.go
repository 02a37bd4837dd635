package deploy

import (
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"slices"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/lib/disk"
)

// isPrepared reports whether the disk has a version, ready for use.
func (s *versionStore) isPrepared(dir appdir.Dir, h rollout.Inventory, v rollout.Version) bool {
	isOnTrial := h.Trial != nil && h.Trial.Version.Is(v) && dir.IsLinked(appdir.FolderOf(v.Number))
	return (isOnTrial || h.Committed.Is(v) || slices.ContainsFunc(h.Retained, v.Is)) && dir.IsComplete(v.Number)
}

// buildFolder unpacks a release and runs its prepare command. After a failure, it restores the previous
// folders.
func (s *versionStore) buildFolder(ctx context.Context, dir appdir.Dir, t rollout.Task) error {
	v := t.Version
	dir.IsRebuilding = t.Inventory.Committed.Is(v) || slices.ContainsFunc(t.Inventory.Retained, v.Is)
	movedTo, err := s.freeNumber(dir, t.Inventory, v.Number)
	if err != nil {
		return err
	}
	err = s.local.State.Claim()
	if err == nil {
		err = dir.Records.MarkIncomplete(v.Number)
	}
	if err == nil {
		err = s.unpack(ctx, dir, t)
	}
	if err == nil {
		err = s.linkAndPrepare(ctx, dir, v)
	}
	if err == nil {
		err = dir.Seal(ctx, v.Number)
	}
	if err != nil {
		if !isDiskError(err) { // The status of a command does not say that the disk is full, and the cleanup makes room.
			err = errors.Join(err, probeDisks(probeBytes, filepath.Join(dir.Path, appdir.VersionsFolder)))
		}
		return errors.Join(err, s.discardFolder(dir, t, movedTo))
	}
	if appdir.IsOfUnknownOrigin(movedTo) {
		s.local.Log.Warn(fmt.Sprintf("%s/%s was unknown to this node and was moved to %s: "+
			"remove it if you do not need it",
			dir.Path, appdir.FolderOf(v.Number), movedTo))
	}
	return dir.Records.ClearIncomplete(v.Number)
}

// linkAndPrepare links the shared paths of an unpacked version, and runs its prepare command.
func (s *versionStore) linkAndPrepare(ctx context.Context, dir appdir.Dir, v rollout.Version) error {
	end := s.owner.observeBuild(ctx, dir)
	defer end()
	sw := appdir.Switch{Dir: dir, From: s.owner.findUsage(dir), To: v.Number}
	if err := sw.Stage(s.local.ctx); err != nil {
		return err
	}
	return s.commands.runCommand(ctx, s.newCommand(dir.Release, dir.App, prepareOption, dir.Prepare), v)
}

// discardFolder cleans up after a failed buildFolder. It keeps the archive of a retained release for the next
// attempt.
func (s *versionStore) discardFolder(dir appdir.Dir, t rollout.Task, movedTo string) error {
	name, v := dir.Name, t.Version
	err := dir.RemoveFolder(s.local.ctx, appdir.FolderOf(v.Number))
	if err == nil && !slices.ContainsFunc(t.Inventory.Retained, v.Is) {
		err = disk.Remove(s.archivePath(name, v.Number))
	}
	if err == nil { // The marker must not apply to the folder that returns, which may have written files.
		err = dir.Records.ClearIncomplete(v.Number)
	}
	if err != nil || movedTo == "" {
		return err
	}
	return s.renameFolder(dir, movedTo, appdir.FolderOf(v.Number))
}

// freeNumber removes or renames the existing folder with a release number, and returns the new name if it
// renamed the folder. It renames a folder that is in use or that this daemon did not create, for example after
// a backup was restored or the node changed clusters.
func (s *versionStore) freeNumber(dir appdir.Dir, h rollout.Inventory, number int) (movedTo string, err error) {
	name, folder := dir.Name, appdir.FolderOf(number)
	dir.App = nil // The disposable option of a version that may still fail must not delete anything.
	if !dir.IsComplete(number) {
		return "", dir.RemoveFolder(s.local.ctx, folder)
	}
	isOwn := slices.Contains(s.ownedNumbers(name, h), number)
	if isOwn && !dir.IsLinked(folder) && len(s.findHolders(dir)[folder]) == 0 {
		return "", dir.RemoveFolder(s.local.ctx, folder)
	}
	movedTo = appdir.VacatedName(number, isOwn)
	return movedTo, s.renameFolder(dir, folder, movedTo)
}

// renameFolder renames the folder of a release, and updates the symlink and the state files that refer to it.
func (s *versionStore) renameFolder(dir appdir.Dir, from, to string) error {
	err := dir.RenameFolder(from, to)
	if !dir.Exists(from) {
		s.renameHeldFolder(dir.Name, from, to)
	}
	return err
}
