package safepath

import (
	"os"
	"os/user"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// isTrusted reports whether a user can gain nothing from what this process does.
func isTrusted(uid uint32) bool { return uid == 0 || int(uid) == os.Geteuid() }

// checkDir decides whether names in the current directory may be created, renamed and removed.
func (w *walker) checkDir() error { return w.checkSymlinks(nil, 0) }

// checkName decides whether the file that has the current name may be opened, or created if there is none.
func (w *walker) checkName(access Access) error {
	st, err := w.statName()
	if err != nil {
		return w.checkDir() // The open reports the error, unless it creates the file.
	}
	return w.checkFile(&st, access)
}

// checkOpened decides whether a file that was opened by the current name may be used.
func (w *walker) checkOpened(st *unix.Stat_t, access Access) error {
	if err := w.checkFile(st, access); err != nil || w.procLink {
		return err
	}
	// A user who removes a hard link right after the open makes the file look as if it had only one name.
	named, err := w.statName()
	if err == nil && sameFile(&named, st) {
		return w.checkHardLink(&named, access)
	}
	unlinked := *st
	unlinked.Nlink++
	if w.checkHardLink(&unlinked, access) != nil {
		return errReplaced
	}
	return nil
}

func (w *walker) checkFile(st *unix.Stat_t, access Access) error {
	if err := w.checkSymlinks(st, access); err != nil {
		return err
	}
	return w.checkHardLink(st, access)
}

// checkSymlinks refuses the first foreign link that gives its owner something new. file is nil if there is none, or if
// the directory is to be changed.
func (w *walker) checkSymlinks(file *unix.Stat_t, access Access) error {
	if len(w.foreign) == 0 || file != nil && isSink(file, access) {
		return nil
	}
	dir, err := w.statDir()
	if err != nil {
		return err
	}
	for _, link := range w.foreign {
		if w.inProc || !w.allows(link, &dir, file, access) {
			return w.refuse(link)
		}
	}
	return nil
}

func (w *walker) allows(link foreignLink, dir, file *unix.Stat_t, access Access) bool {
	owner := link.owner
	switch {
	case dir.Uid == owner.uid, file != nil && file.Uid == owner.uid:
		return true
	case link.blocked:
		return false
	case dir.Mode&unix.S_ISVTX == 0 && owner.may(Write, dir, w.dirPath):
		return true
	case file == nil, fileType(file) == unix.S_IFCHR, fileType(file) == unix.S_IFBLK:
		return false // A driver may give root more than the permissions of the device tell.
	}
	return owner.may(access, file, w.path())
}

// isSink reports whether a file is /dev/null, or the pipe or terminal of this process's output and only written to.
// Images of containers link logs to these, and chown -R gives the links to the user of the program.
func isSink(file *unix.Stat_t, access Access) bool {
	if fileType(file) == unix.S_IFCHR && uint64(file.Rdev) == unix.Mkdev(1, 3) {
		return true
	}
	if access != Write || fileType(file) != unix.S_IFIFO && fileType(file) != unix.S_IFCHR {
		return false
	}
	return slices.ContainsFunc([]int{unix.Stdout, unix.Stderr}, func(fd int) bool {
		var output unix.Stat_t
		return fstat(fd, &output) == nil && sameFile(&output, file)
	})
}

// checkHardLink refuses a file with several names if somebody who may not open it can have made the current one. A hard
// link has no owner of its own, so everybody who can write the directory counts.
func (w *walker) checkHardLink(file *unix.Stat_t, access Access) error {
	if file.Nlink < 2 || fileType(file) == unix.S_IFDIR || w.procLink {
		return nil
	}
	dir, err := w.statDir()
	if err != nil {
		return err
	}
	perm := *file
	if fileType(file) == unix.S_IFLNK {
		perm.Mode = 0 // The permissions of a symbolic link mean nothing.
	}
	everybodyMay := Access(perm.Mode)&access == access
	groupMay := everybodyMay || perm.Gid == dir.Gid && Access(perm.Mode>>3)&access == access
	ownerMay := isTrusted(dir.Uid) || account{uid: dir.Uid}.may(access, &perm, w.path())
	// The owner of a directory decides who else may write it, and so who may link that owner's files.
	ownFile := !isTrusted(dir.Uid) && file.Uid == dir.Uid
	if ownFile || ownerMay && (groupMay || dir.Mode&unix.S_IWGRP == 0) && (everybodyMay || dir.Mode&unix.S_IWOTH == 0) {
		return nil
	}
	return &RefusedError{Link: w.path(), Hard: true}
}

func (w *walker) refuse(link foreignLink) error {
	return &RefusedError{Link: link.path, User: link.owner.name()}
}

func sameFile(a, b *unix.Stat_t) bool { return a.Dev == b.Dev && a.Ino == b.Ino }

// An account is a user other than the one of this process.
type account struct{ uid uint32 }

// may reports whether the user is certain to have an access to a file. An owner can always change the permissions.
func (a account) may(access Access, file *unix.Stat_t, path string) bool {
	if file.Uid == a.uid {
		return true
	}
	group := Access(file.Mode>>3)&access == access
	others := Access(file.Mode)&access == access
	switch {
	case !group && !others:
		return false
	case hasACL(path): // The group bits are only a mask then, and an entry may shut this user out.
		return false
	case group == others:
		return true
	case a.inGroup(file.Gid):
		return group
	}
	return others
}

func hasACL(path string) bool {
	size, err := unix.Getxattr(path, "system.posix_acl_access", nil)
	return err == nil && size > 0
}

func (a account) inGroup(gid uint32) bool {
	u, err := user.LookupId(formatID(a.uid))
	if err != nil {
		return false
	}
	groups, _ := u.GroupIds() // After an error, the user is in no further group.
	return u.Gid == formatID(gid) || slices.Contains(groups, formatID(gid))
}

func (a account) name() string {
	if u, err := user.LookupId(formatID(a.uid)); err == nil {
		return u.Username
	}
	return formatID(a.uid)
}

func formatID(id uint32) string { return strconv.FormatUint(uint64(id), 10) }
