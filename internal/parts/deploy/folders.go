package deploy

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/internal/state/disk"
)

const (
	// incompleteSuffix follows the release number in the name of an empty marker file. The file exists while
	// the release folder is being unpacked and prepared, so that the daemon does not trust that folder after a
	// crash.
	incompleteSuffix = ".incomplete"
	// When a new release needs the number of an existing folder, that folder is renamed to NUMBER + infix +
	// time. replacedInfix marks a folder that the daemon created, and removes once it is unused. foundInfix
	// marks a folder of unknown origin, which the daemon never removes.
	replacedInfix, foundInfix = ".replaced-", ".found-"
)

func (r *versionStore) incompletePath(name string, number int) string {
	return r.path(name, strconv.Itoa(number)+incompleteSuffix)
}

// hasFolder reports whether a folder with the number exists and was not left half prepared.
func (r *versionStore) hasFolder(dir releaseDir, number int) bool {
	_, err := os.Stat(r.incompletePath(dir.Release.Name, number))
	return err != nil && dir.has(number)
}

// isPrepared reports whether the disk has a version, ready for use.
func (r *versionStore) isPrepared(dir releaseDir, h rollout.Inventory, v rollout.Version) bool {
	isOnTrial := h.Trial != nil && h.Trial.Version.Is(v) && r.isLinked(dir, folderOf(v.Number))
	return (isOnTrial || h.Committed.Is(v) || slices.ContainsFunc(h.Retained, v.Is)) && r.hasFolder(dir, v.Number)
}

// buildFolder unpacks a release and runs its prepare command. After a failure, it restores the previous
// folders.
func (r *versionStore) buildFolder(ctx context.Context, dir releaseDir, t rollout.Task) error {
	name, v := dir.Release.Name, t.Version
	movedTo, err := r.freeNumber(dir, t.Inventory, v.Number)
	if err != nil {
		return err
	}
	marker := r.incompletePath(name, v.Number)
	err = errors.Join(r.deps.State.Claim(), os.MkdirAll(filepath.Dir(marker), 0o700))
	if err == nil {
		err = disk.Replace(marker, nil, 0o600)
	}
	if err == nil {
		err = r.unpack(ctx, dir, t)
	}
	if err == nil {
		err = r.prepareShared(dir, folderOf(v.Number))
	}
	if err == nil {
		err = r.runCommand(ctx, versionCommand{section: dir.Release, app: dir.app, option: "prepare", line: dir.Prepare}, v)
	}
	if err == nil { // The command may have written private files.
		err = errors.Join(dir.closePrivateFiles(dir.Root, folderOf(v.Number)), dir.closePrivateFiles(dir.Root, sharedFolder))
	}
	if err == nil {
		err = dir.sync(unix.Syncfs)
	}
	if err != nil {
		if !isDiskError(err) { // The status of a command does not say that the disk is full, and the cleanup makes room.
			err = errors.Join(err, probeDisks(probeBytes, filepath.Join(dir.Path, releasesFolder)))
		}
		return errors.Join(err, r.discardFolder(dir, t, movedTo))
	}
	if strings.Contains(movedTo, foundInfix) {
		r.deps.Log.Warn(fmt.Sprintf("%s/%s was unknown to this node and was moved to %s: "+
			"remove it if you do not need it",
			dir.Path, folderOf(v.Number), movedTo))
	}
	return disk.Remove(marker)
}

// discardFolder cleans up after a failed buildFolder. It keeps the archive of a retained release for the next
// attempt.
func (r *versionStore) discardFolder(dir releaseDir, t rollout.Task, movedTo string) error {
	name, v := dir.Release.Name, t.Version
	err := dir.remove(v.Number)
	if err == nil && !slices.ContainsFunc(t.Inventory.Retained, v.Is) {
		err = disk.Remove(r.archivePath(name, v.Number))
	}
	if err == nil && movedTo != "" {
		err = r.renameFolder(dir, movedTo, folderOf(v.Number))
	}
	if err != nil {
		return err
	}
	return disk.Remove(r.incompletePath(name, v.Number))
}

// freeNumber removes or renames the existing folder with a release number, and returns the new name if it
// renamed the folder. It renames a folder that is in use or that this daemon did not create, for example after
// a backup was restored or the node changed clusters.
func (r *versionStore) freeNumber(dir releaseDir, h rollout.Inventory, number int) (movedTo string, err error) {
	name, folder := dir.Release.Name, folderOf(number)
	if !r.hasFolder(dir, number) {
		return "", dir.remove(number)
	}
	infix := foundInfix
	if slices.Contains(r.ownedNumbers(name, h), number) {
		if !r.isLinked(dir, folder) && len(r.findHolders(dir)[folder]) == 0 {
			return "", dir.remove(number)
		}
		infix = replacedInfix
	}
	movedTo = folder + infix + time.Now().UTC().Format("20060102T150405.000")
	return movedTo, r.renameFolder(dir, folder, movedTo)
}

// isLinked reports whether a folder is the target of the "current" symlink, or was its target before the first
// release and is thus needed for a rollback.
func (r *versionStore) isLinked(dir releaseDir, folder string) bool {
	current, _ := dir.current() // An error leaves the target empty, which matches no folder.
	return dir.resolve(current) == folder || dir.resolve(r.originalLink(dir.Release.Name)) == folder
}

// renameFolder renames the folder of a release, and updates the symlink and the state files that refer to it.
func (r *versionStore) renameFolder(dir releaseDir, from, to string) error {
	name := dir.Release.Name
	current, _ := dir.current() // An error leaves the target empty, which matches no folder.
	isCurrent := dir.resolve(current) == from
	isOlder := dir.resolve(r.originalLink(name)) == from
	if err := dir.Rename(from, to); err != nil {
		return err
	}
	r.renameHeldFolder(name, from, to)
	var err error
	if isCurrent {
		err = dir.setLink(to)
	}
	if isOlder {
		err = errors.Join(err, disk.Replace(r.path(name, originalLinkFile), []byte(to), 0o600))
	}
	return err
}

// replacedFolders returns the folders that freeNumber renamed and that the daemon may remove once they are
// unused.
func (d releaseDir) replacedFolders() (folders []string) {
	entries, _ := fs.ReadDir(d.FS(), releasesFolder) // The folder may not exist yet.
	for _, entry := range entries {
		number, _, isReplaced := strings.Cut(entry.Name(), replacedInfix)
		if _, err := strconv.Atoi(number); isReplaced && err == nil {
			folders = append(folders, releasesFolder+"/"+entry.Name())
		}
	}
	return folders
}

// resolve returns "releases/NAME" for a link target that leads to such a folder, however a user has spelled it. It
// returns any other target unchanged.
func (d releaseDir) resolve(target string) string {
	path := target
	if !filepath.IsAbs(path) {
		path = filepath.Join(d.Path, path)
	}
	folder := releasesFolder + "/" + filepath.Base(path)
	linked, linkErr := os.Stat(path)
	local, ownErr := d.Lstat(folder)
	if linkErr == nil && ownErr == nil && os.SameFile(linked, local) {
		return folder
	}
	return target
}
