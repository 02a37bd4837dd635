package appdir

import (
	"errors"
	"fmt"
	"path"
	"slices"
	"strings"
)

// A program that saves a shared file by renaming another file over it replaces the link in its version's folder. The
// newest data is then in that folder, and the shared place is stale. This file brings such data back.

// replacedLinks finds and moves the files that have replaced links into sharedFolder.
type replacedLinks struct {
	*liveData
	// names lists the shared files of the version in use.
	names []string
	// isForSnapshot is true for moves that may repeat every few seconds. They report and set aside less.
	isForSnapshot bool
}

// SharedFiles returns the items of a shared option that are not folders.
func (d Dir) SharedFiles(items []string) []string {
	return slices.DeleteFunc(slices.Sorted(slices.Values(items)), func(item string) bool {
		info, err := d.root.Stat(path.Join(sharedFolder, item))
		return strings.HasSuffix(item, "/") || err == nil && info.IsDir()
	})
}

// findCopies returns the paths at which the running versions have their own copy of a shared file.
func (r replacedLinks) findCopies(name string) (copies []string) {
	for i, folder := range r.sources {
		// A version older than the one in use may never have had a link.
		if own := path.Join(folder, name); r.dir.hasOwnFile(own) && (i == 0 || r.isLive(folder, name)) {
			copies = append(copies, own)
		}
	}
	return copies
}

// hasCopies reports whether a running version has replaced any link.
func (r replacedLinks) hasCopies() bool {
	return slices.ContainsFunc(r.names, func(name string) bool { return len(r.findCopies(name)) > 0 })
}

// findNewest returns the path that was written last, among the shared place of name and its copies.
func (r replacedLinks) findNewest(name string, copies []string) string {
	return slices.MaxFunc(append(slices.Clone(copies), path.Join(sharedFolder, name)), func(a, b string) int {
		return r.dir.modTime(a).Compare(r.dir.modTime(b))
	})
}

// linkNewest links a shared file in the folder of a new version to its newest copy, for prepare and prepare_once.
func (r replacedLinks) linkNewest(folder, name string) error {
	copies := r.findCopies(name)
	if len(copies) == 0 {
		return r.dir.linkShared(folder, name)
	}
	return r.dir.replaceByLink(path.Join(folder, name), path.Join(r.dir.Path, r.findNewest(name, copies)))
}

// restore moves the newest copy of each file to its shared place, sets the others aside, and restores the links.
// next is the folder of the coming version, and nextShared is its shared option.
func (r replacedLinks) restore(next string, nextShared []string) error {
	for _, name := range r.names {
		copies, own, shared := r.findCopies(name), path.Join(next, name), path.Join(sharedFolder, name)
		staysShared := slices.Contains(nextShared, name)
		if staysShared && r.dir.hasOwnFile(own) {
			copies = append(copies, own)
		}
		if err := r.keepNewest(name, copies); err != nil {
			return err
		}
		// The prepare command may have reached the newest copy through a link into the old version.
		target, _ := r.dir.root.Readlink(own)
		if staysShared && strings.HasPrefix(target, path.Join(r.dir.Path, VersionsFolder)+"/") {
			if err := r.dir.replaceByLink(own, path.Join(r.dir.Path, shared)); err != nil {
				return err
			}
		}
	}
	return nil
}

func (r replacedLinks) keepNewest(name string, copies []string) error {
	newest, shared := r.findNewest(name, copies), path.Join(sharedFolder, name)
	for _, own := range copies {
		var err error
		switch {
		case own == newest:
			err = r.supersede(dataMove{From: own, To: shared})
		case r.dir.isDuplicate(own, shared), r.dir.isDuplicate(own, newest):
			err = r.dir.replaceByLink(own, path.Join(r.dir.Path, shared))
		default:
			err = r.setAside(own)
			if err == nil {
				err = r.dir.replaceByLink(own, path.Join(r.dir.Path, shared))
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// supersede clears the target of a move, and runs the move. It sets the stale file aside if that may have data of its
// own. After a crash between these steps, the app still has its own copy, which the next roll-out moves.
func (r replacedLinks) supersede(m dataMove) error {
	if err := m.checkMounts(r.dir); err != nil {
		return err
	}
	text := fmt.Sprintf("moved %s to %s", m.From, m.To)
	// A program that has lost its link creates an empty database, which looks like a save. Keeping the stale
	// database at every snapshot would fill the disk, so a snapshot keeps it only if the new one has fallen behind.
	isDatabase := r.dir.isDatabase(m.To)
	mayLoseRows := isDatabase && (!r.isForSnapshot || r.dir.isBehind(m.From, m.To))
	if r.dir.isDuplicate(m.To, m.From) || r.dir.isEarlierSave(m.To) && !mayLoseRows {
		if err := r.dir.removeAll(m.To); err != nil {
			return err
		}
	}
	setsAside := r.dir.HasContent(m.To)
	if setsAside {
		stale, err := r.planSetAside(m.To)
		if err == nil {
			err = errors.Join(stale.check(r.dir), r.dir.makeFolder(path.Dir(stale.To)))
		}
		if err == nil {
			err = stale.rename(r.dir)
		}
		if err != nil {
			return err
		}
		text += "; the older copy is kept as " + stale.To
		if isDatabase {
			text = "warning: " + text + ": if the app lacks data, stop it and put that database back"
		}
	}
	if err := m.run(r.dir); err != nil {
		return err
	}
	if setsAside || !r.isForSnapshot {
		r.dir.report(text)
	}
	return r.dir.recordSave(m.To)
}

// setCopiesAside keeps the copies that appeared too late for the next version.
func (r replacedLinks) setCopiesAside() (err error) {
	for _, name := range r.names {
		for _, own := range r.findCopies(name) {
			shared := path.Join(sharedFolder, name)
			err = errors.Join(err, r.dir.recordSaveAtStop(shared))
			if r.dir.isDuplicate(own, shared) {
				err = errors.Join(err, r.dir.replaceByLink(own, path.Join(r.dir.Path, shared)), r.dir.recordSave(shared))
				continue
			}
			r.dir.report("warning: " + describeReplacedLink(own, "the new version has started without that data"))
			err = errors.Join(err, r.setAside(own))
		}
	}
	return err
}

// warn returns a warning for each replaced link, and fails if the newest data cannot move.
func (r replacedLinks) warn() (warnings []string, err error) {
	for _, name := range r.names {
		copies, shared := r.findCopies(name), path.Join(sharedFolder, name)
		for _, own := range copies {
			warnings = append(warnings, describeReplacedLink(own, "it stops on this node while the newest copy moves to "+shared))
		}
		err = errors.Join(err, dataMove{From: r.findNewest(name, copies), To: shared}.checkMounts(r.dir))
	}
	return warnings, err
}

func describeReplacedLink(own, consequence string) string {
	return fmt.Sprintf("shared: the app has replaced the link %s by a file, so %s: "+
		"keep the file in a shared folder, such as shared=data/", own, consequence)
}
