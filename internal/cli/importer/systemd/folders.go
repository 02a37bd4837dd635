package systemd

import (
	"os"
	"os/user"
	"path/filepath"
	"strings"

	"github.com/supvisors/supvisors/internal/cli/importer/draft"
	"github.com/supvisors/supvisors/internal/config/ini"
)

// These are the folders in which systemd looks for units, in order of decreasing precedence.
const (
	systemFolders = `/etc/systemd/system /run/systemd/system /usr/local/lib/systemd/system /usr/lib/systemd/system
		/lib/systemd/system`
	homeFolders       = "/.config/systemd/user /.local/share/systemd/user"
	sharedUserFolders = "/etc/systemd/user /usr/local/lib/systemd/user /usr/lib/systemd/user /lib/systemd/user"
)

// searchFolders returns the folders that may hold the files and drop-ins of a unit. For a unit in one of
// systemd's folders, these are all of systemd's folders. The same applies below another root, such as a mounted
// disk.
func searchFolders(path string) []string {
	if root, ok := cutFolder(path, systemFolders); ok {
		return foldersBelow(root, systemFolders)
	}
	if home, ok := cutFolder(path, homeFolders); ok {
		return append(foldersBelow(home, homeFolders), foldersBelow("", sharedUserFolders)...)
	}
	if root, ok := cutFolder(path, sharedUserFolders); ok {
		home := draft.Source{Path: path}.Owner().Account.HomeDir
		return append(foldersBelow(home, homeFolders), foldersBelow(root, sharedUserFolders)...)
	}
	return []string{filepath.Dir(path)}
}

// cutFolder reports whether the folder of a file ends with one of a list, and returns the path before that ending.
func cutFolder(path, list string) (root string, found bool) {
	folder := filepath.Dir(draft.Absolute(path))
	for ending := range strings.FieldsSeq(list) {
		if root, found := strings.CutSuffix(folder, ending); found {
			return root, true
		}
	}
	return "", false
}

func foldersBelow(root, list string) (folders []string) {
	for folder := range strings.FieldsSeq(list) {
		folders = append(folders, filepath.Join(root, folder))
	}
	return folders
}

// isLinkFolder reports whether a name is that of a folder in which systemctl enable puts its links.
func isLinkFolder(name string) bool {
	return draft.Among(filepath.Ext(name), ".wants .requires .upholds")
}

// isPersonal reports whether the unit is a user unit, as managed by systemctl --user.
func (u *unit) isPersonal() bool { return strings.Contains(draft.Absolute(u.path), "/systemd/user/") }

// findManager returns the user whose systemd runs the unit. For a personal unit, that is root only if the unit is in
// the home folder of root.
func (u *unit) findManager() draft.Owner {
	if !u.isPersonal() {
		return draft.Owner{Account: &user.User{Username: "root", Uid: "0", Gid: "0", HomeDir: "/root"}}
	}
	home, isInHome := cutFolder(u.path, homeFolders)
	if fields := findPasswdEntry(passwdHome, home); isInHome && fields != nil {
		if account := draft.LookupUser(fields[passwdName]); account != nil {
			return draft.Owner{Account: account}
		}
	}
	owner := draft.Source{Path: findUnitFile(u.path)}.Owner()
	if owner.Account.Uid == "0" {
		owner.Account = &user.User{Username: "nobody", Uid: "65534", Gid: "65534", HomeDir: "/"}
		owner.Doubt = "the unit of systemctl --user belongs to root, so the program runs as nobody"
	}
	if isInHome {
		owner.Account.HomeDir = home
	}
	return owner
}

// The fields of a line in /etc/passwd.
const (
	passwdName  = 0
	passwdHome  = 5
	passwdShell = 6
)

// findPasswdEntry returns the first line of /etc/passwd in which the given field equals value, split into fields,
// or nil. Package os/user can neither search by home folder nor return the shell.
func findPasswdEntry(field int, value string) []string {
	data, _ := os.ReadFile("/etc/passwd") // Without the file, no account is found.
	for line := range strings.Lines(string(data)) {
		if fields := strings.Split(strings.TrimSpace(line), ":"); len(fields) > passwdShell && fields[field] == value {
			return fields
		}
	}
	return nil
}

// managerDefaults returns the settings in system.conf or user.conf that change a default of all units.
func managerDefaults(folders []string) (changed draft.Settings) {
	// A single folder means that the units are not installed, so no system defaults apply.
	if len(folders) == 1 {
		return nil
	}
	for _, folder := range folders {
		for _, path := range append([]string{folder + ".conf"}, ini.Glob(folder+".conf.d/*.conf")...) {
			f, _ := draft.ReadSource(path) // Most of these files do not exist.
			all, _ := parseUnit(f)
			for _, s := range all {
				if strings.HasPrefix(s.Name, "Default") && !strings.HasSuffix(s.Name, "Accounting") {
					changed = append(changed, s)
				}
			}
		}
	}
	return changed
}

func isSameFile(a, b string) bool {
	infoA, errA := os.Stat(a)
	infoB, errB := os.Stat(b)
	return errA == nil && errB == nil && os.SameFile(infoA, infoB)
}
