package safepath

import (
	"cmp"
	"encoding/binary"
	"errors"
	"os"
	"slices"
	"strconv"

	"golang.org/x/sys/unix"
)

// The extended attribute aclAttribute holds a file's access control list: aclHeader, followed by aclEntry values in
// little-endian byte order. See linux/posix_acl_xattr.h.
const aclAttribute, aclHeader = "system.posix_acl_access", "\x02\x00\x00\x00"

// defaultACLAttribute holds the list that the new files of a folder inherit.
const defaultACLAttribute = "system.posix_acl_default"

// These are the tags of entries, in the order that the kernel requires.
const (
	aclOwner      = 0x01
	aclUser       = 0x02
	aclGroup      = 0x04
	aclNamedGroup = 0x08
	aclMask       = 0x10
	aclOthers     = 0x20
)

type aclEntry struct {
	Tag, Perm uint16
	ID        uint32
}

// readACL returns the entries of an open file, or nil if it has no readable ACL. fd may have O_PATH.
func readACL(fd int, attribute string) []aclEntry {
	const maxAttributeBytes = 64 << 10
	data := make([]byte, maxAttributeBytes)
	size, err := unix.Getxattr("/proc/self/fd/"+strconv.Itoa(fd), attribute, data)
	if err != nil || size <= len(aclHeader) {
		return nil
	}
	data = data[len(aclHeader):size]
	entries := make([]aclEntry, len(data)/binary.Size(aclEntry{}))
	_, _ = binary.Decode(data, binary.LittleEndian, entries) // The data is long enough for the entries.
	return entries
}

// isNamedInACL reports whether the ACL of a file has an entry that gives the user access. It ignores the mask.
func (a account) isNamedInACL(access Access, file *unix.Stat_t, path string) bool {
	fd, err := openat(unix.AT_FDCWD, path, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return false
	}
	defer unix.Close(fd)
	var opened unix.Stat_t
	if fstat(fd, &opened) != nil || !sameFile(&opened, file) {
		return false
	}
	return slices.ContainsFunc(readACL(fd, aclAttribute), func(e aclEntry) bool {
		return e.Tag == aclUser && e.ID == a.uid && Access(e.Perm)&access == access
	})
}

// AddReaders gives users the same read and search rights as the group of an open file or folder. It keeps the
// other ACL entries, but removes a named entry for the owner, so that a chown ends the owner's access. The error is
// [errors.ErrUnsupported] if the file cannot have such an ACL.
func AddReaders(f *os.File, uids []int) error { return addReaders(f, uids, false) }

// AddLastingReaders is like AddReaders, but an owner who is among the users can still read after a chown.
func AddLastingReaders(f *os.File, uids []int) error { return addReaders(f, uids, true) }

func addReaders(f *os.File, uids []int, namesOwner bool) error {
	fd := int(f.Fd())
	var file unix.Stat_t
	if err := fstat(fd, &file); err != nil {
		return err
	}
	mode := uint16(file.Mode)
	before := readACL(fd, aclAttribute)
	if before == nil {
		before = aclOfMode(mode)
	}
	entries := slices.Clone(before)
	for _, uid := range uids {
		if !slices.ContainsFunc(entries, func(e aclEntry) bool { return e.Tag == aclUser && e.ID == uint32(uid) }) {
			entries = append(entries, aclEntry{Tag: aclUser, Perm: mode >> 3 & uint16(Read|search), ID: uint32(uid)})
		}
	}
	if !namesOwner {
		entries = slices.DeleteFunc(entries, func(e aclEntry) bool { return e.Tag == aclUser && e.ID == file.Uid })
	}
	slices.SortFunc(entries, compareACLEntries)
	if slices.Equal(entries, before) {
		return nil
	}
	return writeACL(fd, aclAttribute, entries)
}

func aclOfMode(mode uint16) []aclEntry {
	return []aclEntry{
		{Tag: aclOwner, Perm: mode >> 6 & 7},
		{Tag: aclGroup, Perm: mode >> 3 & 7},
		{Tag: aclMask, Perm: mode >> 3 & 7},
		{Tag: aclOthers, Perm: mode & 7},
	}
}

func compareACLEntries(a, b aclEntry) int {
	return cmp.Or(cmp.Compare(a.Tag, b.Tag), cmp.Compare(a.ID, b.ID))
}

// writeACL replaces a list by sorted entries, or removes it if there are none. fd may have O_PATH.
func writeACL(fd int, attribute string, entries []aclEntry) error {
	data, _ := binary.Append([]byte(aclHeader), binary.LittleEndian, entries) // The entries have a fixed size.
	err := unix.Fsetxattr(fd, attribute, data, 0)
	if errors.Is(err, unix.EBADF) {
		err = unix.Setxattr("/proc/self/fd/"+strconv.Itoa(fd), attribute, data, 0)
	}
	if errors.Is(err, unix.EINVAL) { // A user namespace does not map one of the users.
		return errors.ErrUnsupported
	}
	return err
}
