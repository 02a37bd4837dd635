package appdir

import (
	"os"
	"slices"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// closedFoldersFile is the record that lists each state_directory that CloseStateFolder has handled.
const closedFoldersFile = "closed-state-folders"

// CloseStateFolder restricts access to a user's state_directory to the given readers. To preserve the access that an
// admin grants, it changes the mode only once, and only if the folder has the mode that the daemon gives new folders.
func (r Records) CloseStateFolder(name string, f Folder, uid int, readers sandbox.Readers) error {
	var closed []string
	_ = r.read(closedFoldersFile, &closed) // The first call finds no record.
	isKnown := slices.Contains(closed, name)
	return f.change("restrict access to", func(folder *os.File, info *unix.Stat_t) error {
		apply := readers.Admit
		isUnused := info.Uid == 0 && uid != 0 // A start would have changed the owner.
		isOpenToOthers := info.Mode&0o007 == 0o005
		if isOpenToOthers && (!isKnown || isUnused) {
			apply = readers.CloseToOthers
		}
		if err := apply(folder); err != nil || isKnown {
			return err
		}
		return r.write(closedFoldersFile, append(closed, name))
	})
}

// An Occupant describes the owner of a Folder, and whether the folder has files.
type Occupant struct {
	// UID is the owner, or the former owner of a locked folder.
	UID int
	// IsLocked is true if an undeployed app has left the folder.
	IsLocked bool
	HasFiles bool
}

// Occupant returns the folder's Occupant, or the zero value if the folder is missing or cannot be read.
func (f Folder) Occupant() (found Occupant) {
	_ = f.change("read", func(folder *os.File, info *unix.Stat_t) error {
		found.UID = int(info.Uid)
		if marker, isLocked := findLockMarker(folder, info); isLocked {
			found = Occupant{UID: int(marker.Uid), IsLocked: true}
		}
		names, err := folder.Readdirnames(2)
		found.HasFiles = slices.ContainsFunc(names, func(name string) bool { return name != lockMarker })
		return err
	})
	return found
}
