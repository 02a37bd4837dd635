package appdir

import (
	"errors"
	"io/fs"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// userChangeFile is the record that holds a userChange.
const userChangeFile = "user-change"

// A userChange lasts from the preparation of a version with another user until one of the two users has all the data.
type userChange struct {
	From Owner `json:"from"`
	To   Owner `json:"to"`
	// HasWriters is true if the files in sharedFolder may have ACL entries for both users.
	HasWriters bool `json:"has_writers"`
}

func (c userChange) users() []int { return []int{c.From.UID, c.To.UID} }

// BeginUserChange records that the directory's user is about to replace another. With sharesData, both can write
// sharedFolder until EndUserChange; the error is [errors.ErrUnsupported] if the file system has no ACLs.
func (d Dir) BeginUserChange(from Owner, sharesData bool) error {
	var c userChange
	_ = d.Records.read(userChangeFile, &c) // Only a repeated call finds a record.
	sharesData = sharesData && d.UID != 0
	c = userChange{From: from, To: Owner{UID: d.UID, GID: d.GID}, HasWriters: c.HasWriters || sharesData}
	if err := d.Records.write(userChangeFile, c); err != nil {
		return err
	}
	if err := errors.Join(d.shareCode(c), d.repairVersionAndHomes()); err != nil || !sharesData {
		return err
	}
	return fileChange(func(fd int, info *unix.Stat_t) error {
		if !slices.Contains(c.users(), int(info.Uid)) || isSymlink(info) || isHardLink(info) {
			return nil
		}
		return safepath.AddWriters(fd, c.users())
	}).applyIn(d, maxOwnerDepth, sharedFolder)
}

// HasUserChange reports whether EndUserChange has work to do.
func (r Records) HasUserChange() bool { return r.has(userChangeFile) }

// EndUserChange leaves the data to the directory's user alone, which completes or undoes a change that has begun.
func (d Dir) EndUserChange() error {
	var c userChange
	err := d.Records.read(userChangeFile, &c)
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil
	case err != nil:
		return errors.Join(err, disk.Remove(d.Records.path(userChangeFile)))
	case d.UID == c.To.UID:
		err = d.TransferFrom(c.From)
	case d.UID == c.From.UID && c.To.UID != 0 && !slices.Contains(d.App.Users, c.To.UID):
		err = d.TransferFrom(c.To)
	}
	if c.HasWriters {
		remove := fileChange(func(fd int, info *unix.Stat_t) error {
			// Hard links that belong to either user are not skipped, because the link may have been created after the
			// file got its ACL entries.
			if isSymlink(info) || isHardLink(info) && !slices.Contains(c.users(), int(info.Uid)) {
				return nil
			}
			return safepath.RemoveWriters(fd, c.users())
		})
		err = errors.Join(err, remove.applyIn(d, maxOwnerDepth, sharedFolder, UnsharedFolder))
	}
	if err := errors.Join(err, d.AdmitUsers(), d.sync(unix.Syncfs)); err != nil {
		return err
	}
	return disk.Remove(d.Records.path(userChangeFile))
}
