package safepath

import (
	"os"
	"os/user"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// isTrusted reports whether uid is root or the effective user. Neither can gain privileges through this
// process.
func isTrusted(uid uint32) bool { return uid == 0 || int(uid) == os.Geteuid() }

// checkDir returns an error unless names in the walker's directory may be created, renamed and removed.
func (w *walker) checkDir() error { return w.checkSymlinks(nil, 0) }

// checkName returns an error unless the file at the walker's position may be opened, or created if it is
// missing.
func (w *walker) checkName(access Access) error {
	st, err := w.statName()
	if err != nil {
		return w.checkDir() // The later open call reports the error, unless it creates the file.
	}
	return w.checkFile(&st, access)
}

// checkOpened repeats the link checks for the file that was actually opened, which st describes.
func (w *walker) checkOpened(st *unix.Stat_t, access Access) error {
	if err := w.checkFile(st, access); err != nil || w.procLink {
		return err
	}
	// An attacker could remove a hard link just after the file was opened through it, so that st shows only one
	// link. To detect this, look up the name again. If the name no longer leads to the same file, count the
	// removed link in the check.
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

// checkSymlinks refuses the first symbolic link of another user that would give its owner additional access.
// file is nil if the target does not exist, or if the caller will change the directory.
func (w *walker) checkSymlinks(file *unix.Stat_t, access Access) error {
	if len(w.foreign) == 0 || file != nil && isOutputSink(file, access) {
		return nil
	}
	dir, err := w.statDir()
	if err != nil {
		return err
	}
	for _, link := range w.foreign {
		if w.inProc || !w.allowsLink(link, &dir, file, access) {
			return w.refuse(link)
		}
	}
	return nil
}

func (w *walker) allowsLink(link foreignLink, dir, file *unix.Stat_t, access Access) bool {
	owner := link.owner
	switch {
	case dir.Uid == owner.uid, file != nil && file.Uid == owner.uid:
		return true
	case link.blocked:
		return false
	case dir.Mode&unix.S_ISVTX == 0 && owner.canAccess(Write, dir, w.dirPath):
		return true
	case file == nil, fileType(file) == unix.S_IFCHR, fileType(file) == unix.S_IFBLK:
		return false // A device driver may allow root more than the permission bits show.
	}
	return owner.canAccess(access, file, w.path())
}

// isOutputSink reports whether one of the following is true:
//
//   - The file is /dev/null.
//   - The access is write-only, and the file is the pipe or terminal of this process's stdout or stderr.
//
// Container images often link log files to these, and chown -R makes the program's user the owner of the links.
func isOutputSink(file *unix.Stat_t, access Access) bool {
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

// checkHardLink refuses a file with several hard links if a user who may not open the file could have created
// this link. A hard link has no owner of its own, so every user who can write the directory is considered.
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
	ownerMay := isTrusted(dir.Uid) || account{uid: dir.Uid}.canAccess(access, &perm, w.path())
	// The owner of a directory controls who else may write to it, so links to that owner's own files are
	// allowed.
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

// canAccess reports whether the user certainly has the given access to a file. The file's owner always has,
// because an owner can change the permissions.
func (a account) canAccess(access Access, file *unix.Stat_t, path string) bool {
	if file.Uid == a.uid {
		return true
	}
	group := Access(file.Mode>>3)&access == access
	others := Access(file.Mode)&access == access
	switch {
	case !group && !others:
		return false
	// With an ACL, the group bits are only a mask, and an ACL entry may deny this user.
	case hasACL(path):
		return group && a.isNamedInACL(access, file, path)
	case group == others:
		return true
	case a.inGroup(file.Gid):
		return group
	}
	return others
}

func hasACL(path string) bool {
	size, err := unix.Getxattr(path, aclAttribute, nil)
	return err == nil && size > 0
}

func (a account) inGroup(gid uint32) bool {
	u, err := user.LookupId(formatID(a.uid))
	if err != nil {
		return false
	}
	groups, _ := u.GroupIds() // If the lookup fails, only the primary group counts.
	return u.Gid == formatID(gid) || slices.Contains(groups, formatID(gid))
}

func (a account) name() string {
	if u, err := user.LookupId(formatID(a.uid)); err == nil {
		return u.Username
	}
	return formatID(a.uid)
}

func formatID(id uint32) string { return strconv.FormatUint(uint64(id), 10) }
