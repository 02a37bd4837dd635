package config

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os/user"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config/ini"
)

const (
	accountPrefix = "sv-"
	// maxAccountName is the length of the longest name that useradd accepts.
	maxAccountName = 32
	// draftID stands in for the user and group IDs of an account that does not exist yet.
	draftID = math.MaxInt32 - 1
)

// AppAccount is the system account that a root daemon creates for an app without the user option.
type AppAccount struct {
	// Name is the name of the user and of its group.
	Name string
	// Comment is the GECOS field. It distinguishes the app's account from any other account of that name.
	Comment string
}

// AccountOf returns the account of an app. A name that is too long, or has capital letters, gets a hash as its suffix.
func AccountOf(app string) AppAccount {
	name := accountPrefix + strings.ToLower(app)
	if len(name) > maxAccountName || app != strings.ToLower(app) {
		suffix := fmt.Sprintf("-%.4x", sha256.Sum256([]byte(app)))
		name = name[:min(len(name), maxAccountName-len(suffix))] + suffix
	}
	return AppAccount{Name: name, Comment: "Supvisors app " + app}
}

// Exists reports whether the host has the account. It returns an error if another account has the name.
func (a AppAccount) Exists() (bool, error) {
	found, err := user.Lookup(a.Name)
	_, isUnknown := errors.AsType[user.UnknownUserError](err)
	switch {
	case isUnknown || errors.Is(err, fs.ErrNotExist):
		return false, nil
	case err != nil:
		return false, fmt.Errorf("cannot look up the account %s: %w", a.Name, err)
	case found.Name != a.Comment || found.Uid == "0":
		return false, fmt.Errorf("the account %s exists, but was not created for this app: "+
			"rename the app or that account, or set user", a.Name)
	}
	return true, nil
}

// useOwnAccount makes the app's account its user. Only a draft may lack the account.
func (a *appLoader) useOwnAccount(s *section, app *App) {
	account := AccountOf(app.Name)
	app.User = account.Name
	exists, err := account.Exists()
	switch {
	case exists:
		_, err = app.setUser(account.Name)
	case err == nil && a.source.IsDraft:
		app.UID, app.GID = draftID, draftID
		app.NeedsAccount = true
	case err == nil:
		p := s.problemAt("user", "the account "+account.Name+" is missing: the daemon creates it when it repairs the app")
		p.Kind, p.Subject = ini.KindUnknownUser, account.Name
		a.fail(p)
	}
	if err != nil {
		s.failWith(s.pos(), "user", err)
	}
}

// HasOwnAccount reports whether the app runs as the account that AccountOf returns.
func (a *App) HasOwnAccount() bool { return a.User == AccountOf(a.Name).Name }

// LacksAccount reports whether an installed app is unusable because the host does not have its account, as after a
// backup was restored on a new host.
func (c *Config) LacksAccount(app string) bool {
	return slices.ContainsFunc(c.Broken, func(b Broken) bool {
		return b.App == app && slices.ContainsFunc(b.Problems, func(p Problem) bool {
			return p.Kind == ini.KindUnknownUser && p.Subject == AccountOf(app).Name
		})
	})
}

// addProgramAccess fills in Users and PrivateFiles from the app's groups.
func (a *App) addProgramAccess(groups []Group) {
	users, files := []int{a.UID}, []string{a.Folder + "/" + AppFile}
	for _, file := range a.EnvFiles {
		files = append(files, file.Path)
	}
	for _, g := range groups {
		for _, spec := range g.SpecsToCheck() {
			users = append(users, spec.UID)
			for _, file := range spec.EnvFiles {
				files = append(files, file.Path)
			}
			for _, file := range spec.Secrets {
				files = append(files, file.Path)
			}
		}
	}
	slices.Sort(users)
	slices.Sort(files)
	a.Users = slices.DeleteFunc(slices.Compact(users), func(uid int) bool { return uid <= 0 })
	a.PrivateFiles = slices.Compact(files)
}
