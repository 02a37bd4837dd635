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
	// incompleteEnding follows the number of a release in the name of an empty state file. The file exists while the
	// folder is being unpacked and prepared, so that the daemon does not trust that folder after a crash.
	incompleteEnding = ".incomplete"
	// A folder that has to give up its number is renamed to the number, one of these infixes, and the time. The daemon
	// removes the first kind once it is unused. It has not made the second kind, and never removes it.
	replacedInfix, foundInfix = ".replaced-", ".found-"
)

func (r *releases) incompletePath(name string, number int) string {
	return r.path(name, strconv.Itoa(number)+incompleteEnding)
}

// hasFolder reports whether a folder with the number exists and was not left half prepared.
func (r *releases) hasFolder(dir releaseDir, number int) bool {
	_, err := os.Stat(r.incompletePath(dir.Release.Name, number))
	return err != nil && dir.has(number)
}

// isPrepared reports whether the disk has a version, ready for use.
func (r *releases) isPrepared(dir releaseDir, h rollout.Holding, v rollout.Version) bool {
	isOnTrial := h.Trial != nil && h.Trial.Version.Is(v) && r.isLinked(dir, folderOf(v.Number))
	return (isOnTrial || h.Settled.Is(v) || slices.ContainsFunc(h.Kept, v.Is)) && r.hasFolder(dir, v.Number)
}

// buildFolder unpacks a release and runs its prepare. After a failure, the folders are as they were before.
func (r *releases) buildFolder(ctx context.Context, dir releaseDir, t rollout.Task) error {
	name, v := dir.Release.Name, t.Version
	aside, err := r.freeNumber(dir, t.Holding, v.Number)
	if err != nil {
		return err
	}
	marker := r.incompletePath(name, v.Number)
	err = errors.Join(r.base.State.Claim(), os.MkdirAll(filepath.Dir(marker), 0o700))
	if err == nil {
		err = disk.Replace(marker, nil, 0o600)
	}
	if err == nil {
		err = r.unpack(ctx, dir, t)
	}
	if err == nil {
		err = r.run(ctx, dir.Release, "prepare", dir.Prepare, v)
	}
	if err == nil {
		err = dir.sync(unix.Syncfs)
	}
	if err != nil {
		return errors.Join(err, r.discardFolder(dir, t, aside))
	}
	if strings.Contains(aside, foundInfix) {
		r.base.Log.Warn(fmt.Sprintf("%s/%s was unknown to this node and is now %s: remove it if you do not need it",
			dir.Path, folderOf(v.Number), aside))
	}
	return disk.Remove(marker)
}

// discardFolder undoes a buildFolder that has failed. The archive of a kept release stays for the next attempt.
func (r *releases) discardFolder(dir releaseDir, t rollout.Task, aside string) error {
	name, v := dir.Release.Name, t.Version
	err := dir.remove(v.Number)
	if err == nil && !slices.ContainsFunc(t.Holding.Kept, v.Is) {
		err = disk.Remove(r.archivePath(name, v.Number))
	}
	if err == nil && aside != "" {
		err = r.renameFolder(dir, aside, folderOf(v.Number))
	}
	if err != nil {
		return err
	}
	return disk.Remove(r.incompletePath(name, v.Number))
}

// freeNumber makes room for a new folder. An existing folder is renamed if it is in use or not the daemon's own, as
// after a restored backup or a life in another cluster. freeNumber returns the new name then.
func (r *releases) freeNumber(dir releaseDir, h rollout.Holding, number int) (aside string, err error) {
	name, folder := dir.Release.Name, folderOf(number)
	if !r.hasFolder(dir, number) {
		return "", dir.remove(number)
	}
	infix := foundInfix
	if slices.Contains(r.own(name, h), number) {
		if !r.isLinked(dir, folder) && len(r.findHolders(dir)[folder]) == 0 {
			return "", dir.remove(number)
		}
		infix = replacedInfix
	}
	aside = folder + infix + time.Now().UTC().Format("20060102T150405.000")
	return aside, r.renameFolder(dir, folder, aside)
}

// isLinked reports whether a folder is the target of the link, or is what a rollback of the first release returns to.
func (r *releases) isLinked(dir releaseDir, folder string) bool {
	current, _ := dir.current() // Something that is no link has no target.
	return dir.resolve(current) == folder || dir.resolve(r.olderLink(dir.Release.Name)) == folder
}

// renameFolder renames the folder of a release, and updates all that refers to it.
func (r *releases) renameFolder(dir releaseDir, from, to string) error {
	name := dir.Release.Name
	current, _ := dir.current() // Something that is no link has no target.
	isCurrent := dir.resolve(current) == from
	isOlder := dir.resolve(r.olderLink(name)) == from
	if err := dir.Rename(from, to); err != nil {
		return err
	}
	r.renameHeldFolder(name, from, to)
	var err error
	if isCurrent {
		err = dir.link(to)
	}
	if isOlder {
		err = errors.Join(err, disk.Replace(r.path(name, olderFile), []byte(to), 0o600))
	}
	return err
}

// replacedFolders returns the daemon's own folders that have given up their numbers.
func (d releaseDir) replacedFolders() (folders []string) {
	entries, _ := fs.ReadDir(d.FS(), releasesFolder) // There may be none yet.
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
	own, ownErr := d.Lstat(folder)
	if linkErr == nil && ownErr == nil && os.SameFile(linked, own) {
		return folder
	}
	return target
}
