package deploy

import (
	"fmt"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/apps/appdir"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// This file keeps a deploy from taking a state_directory away from its owner.

// planStateFolders checks the state directories that an app has in cfg, but not in the version in use.
func (a *apps) planStateFolders(app config.App, cfg *config.Config, found *preflightResult) {
	if !canChangeOwners() { // All apps have the same user.
		return
	}
	uses, present := findStateUses(cfg), a.listPresentStateFolders(app.Name)
	others := slices.Concat(uses, a.findDroppedStateUses(cfg))
	for _, use := range uses {
		isPresent := slices.ContainsFunc(present, func(folder string) bool { return isInFolder(use.folder, folder) })
		if use.app != app.Name || isPresent {
			continue
		}
		path := filepath.Join(sandbox.StateParent(""), use.folder)
		owner, hasLeftFiles := use.findOtherOwner(others), false
		if owner == "" {
			owner, hasLeftFiles = a.findOwnerOnDisk(app, use.folder)
		}
		switch {
		case owner != "":
			found.Errors = append(found.Errors, fmt.Sprintf("state_directory=%s would take %s from %s: "+
				"give %s a state_directory with another name", use.folder, path, owner, app.Name))
		case hasLeftFiles:
			found.Warnings = append(found.Warnings, fmt.Sprintf("%s has files of an undeployed app, "+
				"which %s takes over: if it should not get them, choose another state_directory", path, app.Name))
		default:
			continue
		}
		present = append(present, use.folder) // One message is enough for all replicas.
	}
}

// listPresentStateFolders returns the state directories of the version in use.
func (a *apps) listPresentStateFolders(name string) (folders []string) {
	loaded := a.local.Supervisor.Loaded()
	if loaded.AppError(name) != nil {
		return a.records(name).StateFolders()
	}
	for _, use := range findStateUses(loaded) {
		if use.app == name {
			folders = append(folders, use.folder)
		}
	}
	return folders
}

// findDroppedStateUses returns the folders that no loaded program names, but that still hold data of an app in cfg.
func (a *apps) findDroppedStateUses(cfg *config.Config) (dropped []stateUse) {
	uses := findStateUses(a.local.Supervisor.Loaded())
	for _, app := range cfg.Apps {
		for _, folder := range a.records(app.Name).StateFolders() {
			if slices.ContainsFunc(uses, func(u stateUse) bool { return u.folder == folder }) {
				continue
			}
			o := stateFolder(folder).Occupant()
			isOwn := o.UID == app.UID || slices.Contains(app.Users, o.UID)
			if isOwn && o.HasFiles && !o.IsLocked {
				dropped = append(dropped, stateUse{app: app.Name, folder: folder, uid: o.UID})
			}
		}
	}
	return dropped
}

// findOtherOwner describes another app or account whose state directory overlaps u.folder and has a different user. It
// returns "" if there is none.
func (u stateUse) findOtherOwner(others []stateUse) string {
	for _, other := range others {
		switch {
		case other.app == u.app || other.uid == u.uid || !other.overlaps(u.folder):
		case other.app != "":
			return "the app " + other.app + ", which has another user"
		case other.uid != 0:
			if account, err := user.LookupId(strconv.Itoa(other.uid)); err == nil {
				return "a program of the account " + account.Username
			}
		}
	}
	return ""
}

// findOwnerOnDisk describes the foreign account that owns a state directory or a folder above it, or returns "".
// hasLeftFiles is true if the files there are those of another app, which is no longer deployed.
func (a *apps) findOwnerOnDisk(app config.App, folder string) (owner string, hasLeftFiles bool) {
	used, _ := a.local.Supervisor.Loaded().App(app.Name)
	// Data that comes from the backup of another host still has the ID that the app had there.
	formerUID := appdir.Folder{Base: app.Path, Name: config.AppSharedFolder}.Occupant().UID
	harmless := slices.Concat(app.Users, used.Users, []int{0, formerUID})
	if own, err := user.Lookup(config.AccountOf(app.Name).Name); err == nil {
		uid, _ := strconv.Atoi(own.Uid) // The IDs of Linux are numbers.
		harmless = append(harmless, uid)
	}
	for name := folder; name != "."; name = filepath.Dir(name) {
		o := stateFolder(name).Occupant()
		if o.IsLocked {
			wasListed := slices.Contains(a.data.ListIdleStateDirectories(app.Name), name)
			mayBeOwnAccount := app.HasOwnAccount() && o.UID != 0
			isOwn := slices.Contains(harmless, o.UID) && (wasListed || mayBeOwnAccount)
			return "", o.HasFiles && !isOwn
		}
		account, err := user.LookupId(strconv.Itoa(o.UID))
		switch {
		case err != nil || slices.Contains(harmless, o.UID):
		case a.isOfUndeployedApp(account):
			return "", o.HasFiles
		default:
			return "the account " + account.Username, false
		}
		if o.UID != 0 { // An admin may have given the app a folder inside that of another account.
			break
		}
	}
	return "", false
}

// isOfUndeployedApp reports whether the daemon has created an account for an app that the cluster no longer has.
func (a *apps) isOfUndeployedApp(account *user.User) bool {
	name, isOfApp := strings.CutPrefix(account.Name, config.AccountOf("").Comment)
	last := rolloutFor(a.rollouts.snapshot().Rollouts, a.subject(name))
	return isOfApp && last.Complete().Number == 0
}
