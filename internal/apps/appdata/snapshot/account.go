package snapshot

import (
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// An Account is a user that programs of the app run as. Its Name is the same on all nodes, but its IDs may differ.
type Account struct {
	Name     string
	UID, GID int
	Groups   []int // Groups lists the supplementary groups.
}

// mayRead reports whether the account may read the file at path, or list and enter the folder.
func (a Account) mayRead(path string, stat *unix.Stat_t) bool {
	needed := uint32(unix.S_IROTH)
	if stat.Mode&unix.S_IFMT == unix.S_IFDIR {
		needed |= unix.S_IXOTH
	}
	switch {
	case a.UID == int(stat.Uid):
		needed <<= 6
	case a.GID == int(stat.Gid), slices.Contains(a.Groups, int(stat.Gid)):
		needed <<= 3
	}
	if a.UID == 0 || stat.Mode&needed == needed {
		return true
	}
	// An ACL may grant what the mode does not.
	file, err := safepath.OpenAs(a.UID, path)
	if err != nil {
		return false
	}
	defer file.Close()
	var opened unix.Stat_t
	err = unix.Fstat(int(file.Fd()), &opened)
	return err == nil && opened.Dev == stat.Dev && opened.Ino == stat.Ino
}

// nameOwners returns the names of the first accounts that have the file's user and group.
func nameOwners(accounts []Account, stat *unix.Stat_t) (owner, group string) {
	for _, a := range slices.Backward(accounts) {
		if a.UID == int(stat.Uid) {
			owner = a.Name
		}
		if a.GID == int(stat.Gid) {
			group = a.Name
		}
	}
	return owner, group
}

const nobodyUID = 65534

// resolveOwners returns the IDs and the mode that an entry gets on this node. An ID of -1 stands for the daemon's.
// The first account replaces an unknown owner. A file then loses its setuid or setgid bit, as it does in chown(2).
func resolveOwners(accounts []Account, e entry) (uid, gid int, mode uint32) {
	uid, gid = -1, -1
	if len(accounts) > 0 {
		uid, gid = accounts[0].UID, accounts[0].GID
	}
	lost := uint32(unix.S_ISUID | unix.S_ISGID)
	if i := slices.IndexFunc(accounts, func(a Account) bool { return a.Name == e.Owner }); i >= 0 && e.Owner != "" {
		uid, gid = accounts[i].UID, accounts[i].GID
		lost &^= unix.S_ISUID
	} else if uid == 0 && e.Kind == datafile.Symlink { // The daemon follows the links of root.
		uid = nobodyUID
	}
	if i := slices.IndexFunc(accounts, func(a Account) bool { return a.Name == e.Group }); i >= 0 && e.Group != "" {
		gid = accounts[i].GID
		lost &^= unix.S_ISGID
	}
	if e.Kind == datafile.Dir {
		lost = 0
	}
	return uid, gid, e.Mode &^ lost
}
