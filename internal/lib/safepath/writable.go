package safepath

import (
	"errors"
	"os"
	"path/filepath"

	"golang.org/x/sys/unix"
)

// IsWritableFolder reports whether path is the absolute path of a folder in which a user can create files. It follows
// all links, so the result must not decide what the daemon does there with its own rights.
func IsWritableFolder(uid int, path string) bool {
	path, err := filepath.EvalSymlinks(path)
	if err != nil || !filepath.IsAbs(path) {
		return false
	}
	err = unix.Access(path+"/.", unix.W_OK)
	if uid == os.Getuid() || errors.Is(err, unix.EROFS) || errors.Is(err, unix.ENOTDIR) {
		return err == nil
	}
	user := &account{uid: uint32(uid)}
	for access := Write | search; ; access = search {
		var info unix.Stat_t
		if unix.Stat(path, &info) != nil || !user.canAccess(access, &info, path) {
			return false
		}
		// canAccess ignores the mode for the owner, who could change it.
		if info.Uid == user.uid && Access(info.Mode>>6)&access != access {
			return false
		}
		if path == "/" {
			return true
		}
		path = filepath.Dir(path)
	}
}
