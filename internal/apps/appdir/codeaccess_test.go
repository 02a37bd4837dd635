package appdir

import (
	"encoding/binary"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
)

// listReaders returns the users that the ACL of a folder names.
func listReaders(d Dir, folder string) (uids []int) {
	const headerBytes, entryBytes, namedUserTag = 4, 8, 2
	acl := make([]byte, 1024)
	size, err := unix.Getxattr(filepath.Join(d.Path, folder), "system.posix_acl_access", acl)
	if err != nil {
		return nil
	}
	for entry := range slices.Chunk(acl[headerBytes:size], entryBytes) {
		if binary.LittleEndian.Uint16(entry) == namedUserTag {
			uids = append(uids, int(binary.LittleEndian.Uint32(entry[4:])))
		}
	}
	return uids
}

// openWithCode returns the path of an app of formerUID, which has an open VersionsFolder.
func openWithCode(t *testing.T) Dir {
	if os.Geteuid() != 0 {
		t.Skip("needs root")
	}
	dir, err := Open(config.Release{Path: t.TempDir(), UID: formerUID, GID: formerUID}, Records(t.TempDir()))
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { dir.Close() })
	dir.skipsSync = true
	dir.App = &config.App{Release: dir.Release, Users: []int{formerUID}}
	if err := errors.Join(dir.CreateLayout(true), dir.EnableSafeModes(), dir.makeFolder(VersionsFolder)); err != nil {
		t.Fatal(err)
	}
	return dir
}

func TestClosedCodeAdmitsTheUsersOfLaterVersions(t *testing.T) {
	const workerUID = 54323
	dir := openWithCode(t)
	err := dir.CloseCode()
	dir.App.Users = append(dir.App.Users, workerUID)
	if err := errors.Join(err, dir.AdmitUsers()); err != nil {
		t.Fatal(err)
	}
	readers := listReaders(dir, VersionsFolder)
	if !dir.isClosed(VersionsFolder) || !slices.Contains(readers, workerUID) || !slices.Contains(readers, 0) {
		t.Errorf("closed: %t, readers: %v; want a closed folder that admits root and %d",
			dir.isClosed(VersionsFolder), readers, workerUID)
	}
}

func TestOpenCodeStaysOpen(t *testing.T) {
	dir := openWithCode(t)
	dir.UID, dir.GID = presentUID, presentUID
	dir.App.Users = []int{presentUID}
	if err := errors.Join(dir.BeginUserChange(Owner{UID: formerUID}, false), dir.EndUserChange()); err != nil {
		t.Fatal(err)
	}
	if readers := listReaders(dir, VersionsFolder); dir.isClosed(VersionsFolder) || readers != nil {
		t.Errorf("closed: %t, readers: %v; want an unchanged folder", dir.isClosed(VersionsFolder), readers)
	}
}

func TestFormerUserReadsCodeUntilDismissed(t *testing.T) {
	dir := openWithCode(t)
	err := dir.CloseCode()
	dir.UID, dir.GID = presentUID, presentUID
	dir.App.Users = []int{presentUID}
	if err := errors.Join(err, dir.BeginUserChange(Owner{UID: formerUID}, false), dir.EndUserChange()); err != nil {
		t.Fatal(err)
	}
	owner, _ := ownerOf(dir.root, VersionsFolder)
	if readers := listReaders(dir, VersionsFolder); owner != presentUID || !slices.Contains(readers, formerUID) {
		t.Errorf("after the switch, the owner is %d and the readers are %v; want %d, and %d among them",
			owner, readers, presentUID, formerUID)
	}
	if err := dir.DismissFormerUsers(); err != nil {
		t.Fatal(err)
	}
	if readers := listReaders(dir, VersionsFolder); slices.Contains(readers, formerUID) || !slices.Contains(readers, 0) {
		t.Errorf("after the roll-out, the readers are %v; want root, but not %d", readers, formerUID)
	}
}

func TestOnlyClosedDataAdmitsTheUsersOfLaterVersions(t *testing.T) {
	const workerUID = 54323
	for _, isOpenedByAdmin := range []bool{false, true} {
		dir := openWithCode(t)
		if isOpenedByAdmin {
			if err := dir.root.Chmod(sharedFolder, 0o755); err != nil {
				t.Fatal(err)
			}
		}
		dir.App.Users = append(dir.App.Users, workerUID)
		if err := dir.AdmitUsers(); err != nil {
			t.Fatal(err)
		}
		isClosed, readers := dir.isClosed(sharedFolder), listReaders(dir, sharedFolder)
		if isClosed == isOpenedByAdmin || slices.Contains(readers, workerUID) != isClosed {
			t.Errorf("opened by an admin: %t, closed: %t, readers: %v", isOpenedByAdmin, isClosed, readers)
		}
	}
}
