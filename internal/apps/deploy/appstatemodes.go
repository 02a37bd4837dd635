package deploy

import (
	"slices"

	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// This file closes the state directories of apps to other users. Those of a daemon that is not root lie in its private
// state folder.

// createStateFolders creates the state directories of a loaded app before its programs would, because a single program
// does not know all the users that must be admitted.
func (a *apps) createStateFolders(name string) {
	for _, use := range findStateUses(a.local.Supervisor.Loaded()) {
		if use.app == name {
			_ = sandbox.MakeStateFolder(use.folder, use.uid) // The program's start tries again, and reports the error.
		}
	}
}

// closeStateFolders limits the state directories of a loaded app, including the dropped ones, to the app's users and
// to newUsers. It only logs errors, because the app can run with an open folder.
func (a *apps) closeStateFolders(name string, newUsers ...int) {
	loaded := a.local.Supervisor.Loaded()
	app, isHere := loaded.App(name)
	if !isHere || !canChangeOwners() {
		return
	}
	uses, records := findStateUses(loaded), a.records(name)
	for _, folder := range records.StateFolders() {
		owner, isOwn := findOwnUser(uses, name, folder)
		if !isOwn {
			owner = stateFolder(folder).Occupant().UID
			isOwn = slices.Contains(app.Users, owner) &&
				!slices.ContainsFunc(uses, func(u stateUse) bool { return isInFolder(u.folder, folder) })
		}
		isOfPlainProgram := func(u stateUse) bool { return u.app == "" && isInFolder(u.folder, folder) }
		if !isOwn || slices.ContainsFunc(uses, isOfPlainProgram) {
			continue
		}
		readers := sandbox.Readers{UIDs: slices.Concat(app.Users, newUsers)}
		for _, use := range uses {
			if use.overlaps(folder) && use.uid != owner {
				readers.UIDs = append(readers.UIDs, use.uid)
				readers.TakeTurns = readers.TakeTurns || use.folder == folder
			}
		}
		if err := records.CloseStateFolder(folder, stateFolder(folder), owner, readers); err != nil {
			a.local.Log.Warn("cannot restrict the permissions of a state_directory", "app", name, "error", err)
		}
	}
}

// findOwnUser returns the user of the first of an app's programs that names a folder.
func findOwnUser(uses []stateUse, app, folder string) (uid int, isFound bool) {
	for _, use := range uses {
		if use.app == app && use.folder == folder {
			return use.uid, true
		}
	}
	return 0, false
}
