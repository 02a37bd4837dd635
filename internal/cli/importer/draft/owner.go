package draft

import (
	"fmt"
	"os"
	"os/user"
	"slices"
	"strconv"
	"syscall"
)

// Owner is the user who runs the programs of a file that names no user.
type Owner struct {
	Account *user.User
	// Doubt explains why a different user may be correct. It is "" if all evidence points to the same user.
	Doubt string
}

// Owner returns the user who owns the file, unless that is root. Otherwise it returns the user who runs the import,
// which under sudo is the user who called sudo.
func (f Source) Owner() Owner {
	seen := ownerEvidence{fileUID: noUID, callerUID: os.Getuid(), sudoUID: noUID}
	if info, err := os.Stat(f.Path); err == nil && info.Mode().IsRegular() {
		seen.fileUID = int(info.Sys().(*syscall.Stat_t).Uid)
	}
	if uid, err := strconv.Atoi(os.Getenv("SUDO_UID")); err == nil {
		seen.sudoUID = uid
	}
	return seen.owner()
}

// noUID marks an unknown user: the input is a pipe without an owner, or the import does not run under sudo.
const noUID = -1

// ownerEvidence holds the users that may have run the programs of a file.
type ownerEvidence struct {
	fileUID, callerUID, sudoUID int
}

func (e ownerEvidence) owner() Owner {
	caller, doubt := e.callerUID, ""
	if caller == 0 && e.sudoUID > 0 {
		caller = e.sudoUID
		doubt = "the program runs as the user who called sudo"
	}
	switch {
	case e.fileUID == e.callerUID && e.fileUID != 0, e.fileUID > 0 && e.callerUID == 0 && hasAccount(e.fileUID):
		return Owner{Account: accountOf(e.fileUID)}
	case e.fileUID > 0 && hasAccount(e.fileUID):
		return Owner{Account: accountOf(e.fileUID), Doubt: "the program runs as the owner of the file"}
	case e.fileUID != noUID && e.fileUID != caller && doubt == "":
		doubt = fmt.Sprintf("the file belongs to uid %d, but the program runs as the user of the import", e.fileUID)
	}
	return Owner{Account: accountOf(caller), Doubt: doubt}
}

func hasAccount(uid int) bool { return LookupUser(strconv.Itoa(uid)) != nil }

// accountOf returns the account with a uid. For a uid without an account, the number serves as the name.
func accountOf(uid int) *user.User {
	id := strconv.Itoa(uid)
	if account := LookupUser(id); account != nil {
		return account
	}
	return &user.User{Uid: id, Username: id, HomeDir: "/"}
}

// RunAsOwner sets the option user, unless the owner is root. If the owner is in doubt, the program gets a note.
func (t *Translation) RunAsOwner(p *Program, owner Owner) {
	isRoot := owner.Account.Uid == "0"
	if isRoot && owner.Doubt == "" {
		return
	}
	note := t.NoteDefault(p, "user", owner.Account.Username)
	if !isRoot {
		p.Set("user", owner.Account.Username, note)
	}
	if owner.Doubt != "" {
		note.Differ("the file names no user, and %s. Change user, HOME, LOGNAME and USER if another user ran it",
			owner.Doubt)
	}
}

// NoteDefault adds a row to the report for a default behaviour of the original process manager. The caller must
// set the result of the returned setting.
func (t *Translation) NoteDefault(p *Program, name, value string) *Setting {
	s := &Setting{File: p.File, Line: 1, Name: name, Value: value}
	if len(p.Settings) > 0 {
		s.Line = p.Settings[0].Line
	}
	p.Settings = append(slices.Clip(p.Settings), s)
	t.Settings = append(t.Settings, s)
	return s
}
