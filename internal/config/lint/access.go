package lint

import (
	"io/fs"
	"os/user"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// account is a user of this machine.
type account struct {
	name string
	uid  int
	gids []int
	home string
}

// findAccount returns nil if the user does not exist. Loading the configuration reports that.
func findAccount(name string) *account {
	uid, err := ini.UID(name)
	if err != nil {
		return nil
	}
	a := &account{name: name, uid: uid}
	if u, err := user.LookupId(strconv.Itoa(uid)); err == nil {
		a.home = u.HomeDir
		groups, _ := u.GroupIds()
		for _, group := range groups {
			if gid, err := strconv.Atoi(group); err == nil {
				a.gids = append(a.gids, gid)
			}
		}
	}
	return a
}

// findInaccessible returns the first prefix of an absolute path for which the program's user lacks execute
// permission. It follows symbolic links. It returns "" if access is allowed or cannot be determined.
func (p *program) findInaccessible(path string) string {
	if p.user == nil || p.user.uid == 0 || !filepath.IsAbs(path) {
		return ""
	}
	paths := []string{path}
	if target, err := filepath.EvalSymlinks(path); err == nil && target != path {
		paths = append(paths, target)
	}
	for _, path := range paths {
		for i := 1; i <= len(path); i++ {
			if i < len(path) && path[i] != '/' {
				continue
			}
			if part := path[:i]; !p.mayExecute(part) {
				return part
			}
		}
	}
	return ""
}

func (p *program) mayExecute(path string) bool {
	a := p.user
	info, err := p.stat(path)
	if err != nil {
		return true // The permissions are unknown, so report no problem.
	}
	owner, ok := info.Sys().(*syscall.Stat_t)
	if !ok {
		return true
	}
	bit := fs.FileMode(0o001)
	switch {
	case int(owner.Uid) == a.uid:
		bit = 0o100
	case slices.Contains(a.gids, int(owner.Gid)):
		bit = 0o010
	}
	if info.Mode()&bit != 0 {
		return true
	}
	size, err := unix.Getxattr(path, "system.posix_acl_access", nil)
	return err == nil && size > 0 // An ACL may grant access despite the mode bits.
}

// searchPath returns the directories in which the daemon looks for the command: the program's PATH, or else the
// daemon's PATH.
func (p *program) searchPath() []string {
	path, set := p.getenv("PATH")
	if path == "" && !set {
		path = "/bin:/usr/bin:/usr/local/bin" // Supervisor uses the same default.
	}
	return strings.Split(path, ":")
}

// lookPath resolves a command name through the search path. The first existing entry wins, even if it is not
// executable.
func (p *program) lookPath(name string) (string, fs.FileInfo) {
	path := p.searchPath()
	if strings.Contains(name, "/") {
		path = []string{""}
	}
	for _, dir := range path {
		file := name
		if dir != "" {
			file = strings.TrimSuffix(dir, "/") + "/" + name
		}
		if info, err := p.stat(file); err == nil {
			return file, info
		}
	}
	return "", nil
}
