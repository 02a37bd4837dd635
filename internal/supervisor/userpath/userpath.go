package userpath

import (
	"os"
	"os/user"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/process"
)

// HomePrefix and SocketPrefix precede the user's name in the names of the files.
const HomePrefix, SocketPrefix = "home-", "rpc-"

// Paths names the files of one user. Each user has its own, because the versions of two users run side by side during
// a deploy.
type Paths struct {
	UID int
	// prefix is the app's path, followed by a slash or a dot.
	prefix string
}

// Of returns the paths of a user of an app. The uid -1 stands for the daemon's user.
func Of(app process.App, uid int) Paths {
	uid = posix.EffectiveUID(uid)
	if owner := posix.EffectiveUID(app.UID); owner != uid && owner != 0 {
		// The app's user can replace any file in the path, and so plant code in a HOME or pose as the daemon.
		return Paths{UID: uid, prefix: app.Path() + "."}
	}
	return Paths{UID: uid, prefix: app.Path() + "/"}
}

// userName returns the name of the account, or the ID of a user that has no account.
func (p Paths) userName() string {
	id := strconv.Itoa(p.UID)
	if account, err := user.LookupId(id); err == nil && !strings.Contains(account.Username, "/") {
		return account.Username
	}
	return id
}

// Socket returns the socket of the user's event listeners.
func (p Paths) Socket() string { return p.prefix + SocketPrefix + p.userName() + ".sock" }

// NumberedSocket returns the name that earlier releases gave the socket. Processes that they started still use it.
func (p Paths) NumberedSocket() string {
	return p.prefix + SocketPrefix + strconv.Itoa(p.UID) + ".sock"
}

// Home returns the user's home folder, which may not exist yet. A numbered folder that belongs to the user stays in use
// whatever its number is, because installed files contain its path.
func (p Paths) Home() string {
	named := p.prefix + HomePrefix + p.userName()
	if _, err := os.Lstat(named); err == nil {
		return named
	}
	for _, home := range findHomes(p.prefix) {
		if home.IsNumbered && home.UID == p.UID {
			return home.Path
		}
	}
	return named
}

// A Home is an existing home folder.
type Home struct {
	Path string
	// UID is the folder's owner.
	UID int
	// IsNumbered is true if the name has a user ID, as all home folders of earlier releases do.
	IsNumbered bool
}

// Homes returns the home folders of all present and former users, in and beside the path of an app. It omits links.
func Homes(appPath string) []Home { return append(findHomes(appPath+"/"), findHomes(appPath+".")...) }

func findHomes(prefix string) (homes []Home) {
	parent, start := filepath.Split(prefix + HomePrefix)
	entries, _ := os.ReadDir(parent) // The folder may not exist yet.
	for _, entry := range entries {
		name, isHome := strings.CutPrefix(entry.Name(), start)
		if !isHome {
			continue
		}
		if info, err := entry.Info(); err == nil && info.IsDir() {
			_, err := strconv.ParseUint(name, 10, 32)
			uid := int(info.Sys().(*syscall.Stat_t).Uid)
			homes = append(homes, Home{Path: parent + entry.Name(), UID: uid, IsNumbered: err == nil})
		}
	}
	return homes
}
