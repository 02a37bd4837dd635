package archive

import (
	"io/fs"
	"path"
	"strings"
)

// comparedPermissions omits the write permissions of the group and of others, which depend on the umask of a checkout.
const comparedPermissions fs.FileMode = 0o755

// folderRecord describes a folder that an archive lists, or that the path of an entry implies. The name of a folder
// ends with a slash, except that the root is "".
type folderRecord struct {
	nameBelowTop digest
	permissions  fs.FileMode
	hasEntries   bool
}

// parentFolder returns the name of the folder that contains a file or a folder.
func parentFolder(name string) string {
	parent, _ := path.Split(strings.TrimSuffix(name, "/"))
	return parent
}

// nearestFolder returns the name of the entry if it is a folder, and otherwise the name of its parent.
func (e entry) nearestFolder() string {
	name := path.Clean(e.name)
	if e.mode.IsDir() && name != "." {
		return name + "/"
	}
	return parentFolder(name)
}

// addFolders records the folders in the path of an entry, with the permissions that Unpack gives them.
func (c *catalog) addFolders(e entry) {
	name, isListed := e.nearestFolder(), e.mode.IsDir()
	for len(c.folders) <= MaxEntries { // Unpack refuses an archive with more folders.
		key := digestOf(name)
		r, isKnown := c.folders[key]
		if !isKnown {
			_, belowTop, _ := strings.Cut(name, "/")
			r = folderRecord{nameBelowTop: digestOf(belowTop), permissions: 0o755}
		}
		if isListed {
			r.permissions = e.mode&comparedPermissions | 0o700
		} else {
			r.hasEntries = true
		}
		c.folders[key] = r
		if isKnown || name == "" {
			return
		}
		name, isListed = parentFolder(name), false
	}
}
