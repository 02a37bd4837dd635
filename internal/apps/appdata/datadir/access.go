package datadir

import (
	"errors"
	"os"

	"golang.org/x/sys/unix"
)

// openMode is the mode of a folder that openData has created, and closedMode the usual one of a state directory.
const openMode, closedMode = 0o755, 0o750

// adoptAccess gives a state directory the owner of its staged data. The mode of that data can narrow the directory's
// mode, but never widens it. An admin's grants stay, unless the data must be private.
func adoptAccess(staged, data *os.File) (err error) {
	var from, to unix.Stat_t
	if err := errors.Join(unix.Fstat(fd(staged), &from), unix.Fstat(fd(data), &to)); err != nil {
		return err
	}
	mode := to.Mode & 0o777
	isOwnAndOpen := mode == openMode && int(to.Uid) == os.Geteuid()
	isAsCreated := mode == closedMode || isOwnAndOpen
	if isAsCreated && os.Geteuid() == 0 { // Other daemons keep the directory in their private state folder.
		mode = closedMode
	}
	mustBePrivate := from.Mode&0o077 == 0 || exists(staged, postgresFile) // PostgreSQL insists on its mode.
	if isAsCreated || mustBePrivate {
		mode &= from.Mode
	}
	if os.Geteuid() == 0 {
		err = data.Chown(int(from.Uid), int(from.Gid))
	}
	flags := (from.Mode | to.Mode) & (unix.S_ISGID | unix.S_ISVTX)
	return errors.Join(err, unix.Fchmod(fd(data), mode|flags))
}
