package appdata

import (
	"context"
	"errors"
	"os"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/api/doctor"
	"github.com/supvisors/supvisors/internal/apps/appdata/datadir"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/state"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// This file describes an app to package snapshot.

// statePrefix begins the name of a state directory in a snapshot.
const statePrefix = "state/"

// stateDirectoryPath returns the local path of the folder that a state_directory option names.
func stateDirectoryPath(stateFolder *state.Folder, name string) string {
	return filepath.Join(sandbox.StateParent(stateFolder.Path("")), name)
}

// foldersOf returns the data folders that one version of an app declares.
func foldersOf(app config.App, stateFolder *state.Folder) datadir.Folders {
	folders := datadir.Folders{datadir.Shared: filepath.Join(app.Path, config.AppSharedFolder)}
	for _, d := range app.StateDirectories {
		folders[statePrefix+d.Name] = stateDirectoryPath(stateFolder, d.Name)
	}
	return folders
}

// setFolders points k.dir at the folders of the version in use.
func (k *keeper) setFolders(app config.App) error {
	return k.dir.SetFolders(foldersOf(app, k.State), k.isTaken)
}

// accountsOf returns the users of an app, beginning with its own.
func accountsOf(app config.App) (accounts []snapshot.Account) {
	if os.Geteuid() != 0 {
		groups, _ := os.Getgroups() // Without its groups, the account can only read less.
		return []snapshot.Account{{Name: app.Name, UID: os.Geteuid(), GID: os.Getegid(), Groups: groups}}
	}
	uids := append([]int{max(app.UID, 0)}, app.Users...)
	for _, d := range app.StateDirectories {
		uids = append(uids, max(d.UID, 0))
	}
	for i, uid := range uids {
		if !slices.Contains(uids[:i], uid) {
			accounts = append(accounts, lookUpAccount(uid, max(app.GID, 0)))
		}
	}
	return accounts
}

// lookUpAccount uses gid for a user without an entry in the user database.
func lookUpAccount(uid, gid int) snapshot.Account {
	account := snapshot.Account{Name: strconv.Itoa(uid), UID: uid, GID: gid}
	u, err := user.LookupId(account.Name)
	if err != nil {
		return account
	}
	account.Name = u.Username
	account.GID, _ = strconv.Atoi(u.Gid)
	groups, _ := u.GroupIds() // Without its groups, the account can only read less.
	for _, group := range groups {
		if id, err := strconv.Atoi(group); err == nil {
			account.Groups = append(account.Groups, id)
		}
	}
	return account
}

// source describes the app's data. work is a folder for temporary files.
func (k *keeper) source(app config.App, work string) snapshot.Source {
	folders, accounts := foldersOf(app, k.State), accountsOf(app)
	for name, path := range k.dir.Record().Folders {
		var stat unix.Stat_t
		if folders[name] != "" || unix.Stat(path, &stat) != nil {
			continue
		}
		folders[name] = path
		if stat.Uid != 0 { // The version that declares the folder may have another user.
			accounts = append(accounts, lookUpAccount(int(stat.Uid), int(stat.Gid)))
		}
	}
	return snapshot.Source{
		Folders:  folders,
		Omit:     folders.Reserved(),
		Accounts: accounts,
		Work:     work,
		Reserve:  doctor.FullDiskLimit,
		Pause:    k.pause,
	}
}

func (k *keeper) pause(ctx context.Context) (pids []int, resume func() error, err error) {
	return k.pauseAnd(ctx, func() error { return k.rollouts.CollectSaves(k.app) })
}

// pauseAnd pauses the app, and then calls collectSaves.
func (k *keeper) pauseAnd(ctx context.Context, collectSaves func() error) (pids []int, resume func() error, err error) {
	pids, resume, err = k.Supervisor.PauseApp(ctx, k.app)
	if err != nil {
		return nil, nil, err
	}
	if err := collectSaves(); err != nil {
		return nil, nil, errors.Join(err, resume())
	}
	return pids, resume, nil
}

// measure returns the size of the data, and remembers it.
func (k *keeper) measure(ctx context.Context, app config.App) (int64, error) {
	size, err := k.source(app, "").Size(ctx)
	if err != nil {
		size = -1
	}
	k.note(func(f *findings) { f.size = size })
	return size, err
}
