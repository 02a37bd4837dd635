package sandbox

import (
	"errors"
	"io/fs"
	"os"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// webServerUsers are the accounts of the distributions' web servers.
var webServerUsers = []string{"www-data", "nginx", "apache", "caddy", "haproxy", "http", "lighttpd", "wwwrun"}

// FindWebServers returns the users of this host's web servers, which reach uploads and sockets in the data of apps.
func FindWebServers() (uids []int) {
	for _, name := range webServerUsers {
		if uid, err := ini.UID(name); err == nil {
			uids = append(uids, uid)
		}
	}
	return uids
}

// Readers are the users who may read a state_directory of an app, besides its owner, its group and the web servers.
type Readers struct {
	UIDs []int
	// TakeTurns is true if several of them own the folder in turn, because their programs all name it.
	TakeTurns bool
}

// Admit adds the readers to the ACL of a folder, and keeps its mode.
func (r Readers) Admit(dir *os.File) error { return r.apply(dir, 0) }

// CloseToOthers limits a folder to the readers. If the file system has no ACLs, all users can still pass through it.
func (r Readers) CloseToOthers(dir *os.File) error { return r.apply(dir, 0o007) }

func (r Readers) apply(dir *os.File, revoked fs.FileMode) error {
	info, err := dir.Stat()
	if err != nil {
		return err
	}
	addReaders := safepath.AddReaders
	if r.TakeTurns {
		addReaders = safepath.AddLastingReaders
	}
	if info.Mode()&0o050 != 0 { // Readers get the rights of the group.
		err = addReaders(dir, append(FindWebServers(), r.UIDs...))
	}
	if errors.Is(err, errors.ErrUnsupported) {
		err = nil
		revoked &^= 0o001
	}
	if err == nil && info.Mode()&revoked != 0 {
		err = dir.Chmod(info.Mode() &^ revoked)
	}
	if errors.Is(err, fs.ErrPermission) { // The daemon may not change an admin's volume.
		return nil
	}
	return err
}
