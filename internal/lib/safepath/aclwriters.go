package safepath

import (
	"errors"
	"slices"

	"golang.org/x/sys/unix"
)

// AddWriters gives users the rights that the owner has to a file or folder. New files in a folder inherit them. fd may
// have O_PATH. The error is [errors.ErrUnsupported] if the file cannot have such an ACL.
func AddWriters(fd int, uids []int) error {
	var file unix.Stat_t
	if err := fstat(fd, &file); err != nil {
		return err
	}
	attributes := []string{aclAttribute}
	if fileType(&file) == unix.S_IFDIR {
		attributes = append(attributes, defaultACLAttribute)
	}
	for _, attribute := range attributes {
		entries := readACL(fd, attribute)
		if entries == nil && attribute == defaultACLAttribute {
			entries = aclOfMode(uint16(file.Mode) &^ 0o022) // A default ACL takes the place of the umask.
		} else if entries == nil {
			entries = aclOfMode(uint16(file.Mode))
		}
		entries = withoutUsers(withoutMask(entries), uids)
		for _, uid := range uids {
			entries = append(entries, aclEntry{Tag: aclUser, Perm: uint16(file.Mode) >> 6 & 7, ID: uint32(uid)})
		}
		if err := writeACL(fd, attribute, withMask(entries)); err != nil {
			return err
		}
	}
	return nil
}

// RemoveWriters undoes AddWriters, also for a file that has inherited the rights.
func RemoveWriters(fd int, uids []int) (err error) {
	for _, attribute := range []string{aclAttribute, defaultACLAttribute} {
		before := withoutMask(readACL(fd, attribute))
		switch entries := withoutUsers(before, uids); {
		case len(entries) == len(before):
		case slices.ContainsFunc(entries, aclEntry.isNamed):
			err = errors.Join(err, writeACL(fd, attribute, withMask(entries)))
		case attribute == defaultACLAttribute:
			err = errors.Join(err, writeACL(fd, attribute, nil))
		default: // The kernel turns these entries into a plain mode.
			err = errors.Join(err, writeACL(fd, attribute, entries))
		}
	}
	return err
}

func (e aclEntry) isNamed() bool { return e.Tag == aclUser || e.Tag == aclNamedGroup }

func (e aclEntry) isMasked() bool { return e.isNamed() || e.Tag == aclGroup }

func withoutUsers(entries []aclEntry, uids []int) []aclEntry {
	return slices.DeleteFunc(slices.Clone(entries), func(e aclEntry) bool {
		return e.Tag == aclUser && slices.Contains(uids, int(e.ID))
	})
}

// withoutMask returns the effective rights of the entries, so that a wider mask adds nothing to them.
func withoutMask(entries []aclEntry) (effective []aclEntry) {
	mask := slices.IndexFunc(entries, func(e aclEntry) bool { return e.Tag == aclMask })
	for i, e := range entries {
		if mask >= 0 && e.isMasked() {
			e.Perm &= entries[mask].Perm
		}
		if i != mask {
			effective = append(effective, e)
		}
	}
	return effective
}

// withMask adds the narrowest mask that limits no entry.
func withMask(entries []aclEntry) []aclEntry {
	mask := aclEntry{Tag: aclMask}
	for _, e := range entries {
		if e.isMasked() {
			mask.Perm |= e.Perm
		}
	}
	return slices.SortedFunc(slices.Values(append(entries, mask)), compareACLEntries)
}
