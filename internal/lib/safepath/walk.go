package safepath

import (
	"errors"
	"path/filepath"
	"slices"
	"strings"

	"golang.org/x/sys/unix"
)

// maxLinks limits the number of symbolic links in one path. The kernel has the same limit.
const maxLinks = 40

var errReplaced = errors.New("the file was replaced while it was being opened")

// A walker resolves a path one component at a time. Its position is a name in an open directory.
type walker struct {
	dir      int    // dir is an O_PATH descriptor of the current directory, or AT_FDCWD.
	dirPath  string // dirPath is the path of dir with symbolic links resolved.
	name     string
	procLink bool // procLink is true if name is a link in /proc, which only the kernel can follow.
	// user is nil unless the walk is limited to the rights of another user.
	user *account

	links   int           // links counts the symbolic links that were followed.
	foreign []foreignLink // foreign holds the followed links that belong to untrusted users.
	inProc  bool          // inProc is true if a link of an untrusted user has led into /proc.
}

// A foreignLink is a symbolic link of a user who is neither root nor the effective user.
type foreignLink struct {
	path  string
	owner account
	// suffixLen is the length of the part of the path that follows the link, or -1 if the link is the last
	// component.
	suffixLen int
	// blocked is true if the walk has passed a directory after the link that the link's owner may not search.
	blocked bool
}

// walk resolves a path up to its last component, which need not exist. If follow is set and the last component is a
// symbolic link, walk resolves that too. The caller closes the result.
func walk(path string, follow bool) (*walker, error) {
	switch {
	case path == "":
		return nil, unix.ENOENT
	case len(path) >= unix.PathMax:
		return nil, unix.ENAMETOOLONG
	}
	w := &walker{dir: unix.AT_FDCWD}
	if err := w.resolve(path, follow); err != nil {
		// The error must not reveal to a link's owner which files exist in a directory that the owner cannot
		// search.
		for _, link := range w.foreign {
			if link.blocked || w.inProc {
				err = w.refuse(link)
				break
			}
		}
		w.close()
		return nil, err
	}
	return w, nil
}

func (w *walker) resolve(rest string, follow bool) error {
	for {
		if strings.HasPrefix(rest, "/") {
			if err := w.enter("/", 0); err != nil {
				return err
			}
			w.dirPath, rest = "/", strings.TrimLeft(rest, "/")
		}
		if err := w.checkUserMaySearch(); err != nil {
			return err
		}
		if err := w.updateForeignLinks(rest); err != nil {
			return err
		}
		name, after, isDir := strings.Cut(rest, "/")
		w.name, rest = name, strings.TrimLeft(after, "/")
		if name == "" { // The path ends with a slash.
			w.name = "."
		}
		following := -1
		if isDir {
			following = len(rest)
			err := w.enter(name, unix.O_NOFOLLOW)
			if err == nil {
				continue
			}
			if err != unix.ENOTDIR && err != unix.ELOOP {
				return err
			}
		} else if !follow {
			return nil
		}

		target, err := w.readLink(following)
		switch {
		case !isDir && (err == errNotLink || err == unix.ENOENT):
			return nil
		case !isDir && err == errProcLink:
			w.procLink = true
			return nil
		case err == errProcLink:
			err = w.enter(name, 0)
		case err == errNotLink:
			err = unix.ENOTDIR
		case err == nil && isDir:
			rest = target + "/" + rest
		case err == nil:
			rest = target
		}
		if err != nil {
			return err
		}
	}
}

// enter opens the named directory and makes it the walker's current directory.
func (w *walker) enter(name string, flag int) error {
	fd, err := openat(w.dir, name, unix.O_PATH|unix.O_DIRECTORY|flag, 0)
	if err != nil {
		return err
	}
	w.close()
	w.dir, w.dirPath = fd, filepath.Join(w.dirPath, name)
	return nil
}

// updateForeignLinks updates the list of followed symbolic links that untrusted users own. It marks a link as
// blocked if the link's owner may not search the current directory, and drops links that need no more checks.
// It runs before each component of the remaining path is looked up.
func (w *walker) updateForeignLinks(rest string) error {
	if len(w.foreign) == 0 {
		return nil
	}
	dir, err := w.statDir()
	if err != nil {
		return err
	}
	// The content and the effects of a file in /proc depend on the process that opens it, whatever its
	// permissions.
	w.inProc = w.inProc || isProc(w.dir)
	for i := range w.foreign {
		link := &w.foreign[i]
		link.blocked = link.blocked || !link.owner.canAccess(search, &dir, w.dirPath)
	}
	if w.inProc || slices.Contains(strings.Split(rest, "/"), "..") {
		return nil
	}
	// A link that resolves to a directory of the link's owner grants no additional access, so it needs no more
	// checks.
	w.foreign = slices.DeleteFunc(w.foreign, func(link foreignLink) bool {
		return len(rest) <= link.suffixLen && dir.Uid == link.owner.uid
	})
	return nil
}

// readLink returns these errors for a name that has no link target to follow.
var (
	errNotLink  = errors.New("not a symbolic link")
	errProcLink = errors.New("a link in /proc")
)

// readLink returns the target of the symbolic link at the walker's position, and records the link if an
// untrusted user owns it. It reads the owner and the target from one descriptor, so both belong to the same
// link.
func (w *walker) readLink(after int) (string, error) {
	fd, err := openat(w.dir, w.name, unix.O_PATH|unix.O_NOFOLLOW, 0)
	if err != nil {
		return "", err
	}
	defer unix.Close(fd)
	var st unix.Stat_t
	if err := fstat(fd, &st); err != nil {
		return "", err
	}
	if fileType(&st) != unix.S_IFLNK {
		return "", errNotLink
	}
	w.links++
	switch {
	case w.links > maxLinks:
		return "", unix.ELOOP
	case isProc(fd):
		return "", errProcLink
	case !isTrusted(st.Uid):
		w.foreign = append(w.foreign, foreignLink{path: w.path(), owner: account{uid: st.Uid}, suffixLen: after})
	default:
		if err := w.checkHardLink(&st, Write); err != nil {
			return "", err
		}
	}
	var target [unix.PathMax]byte
	var n int
	err = ignoringEINTR(func() (err error) {
		n, err = unix.Readlinkat(fd, "", target[:])
		return err
	})
	if err != nil {
		return "", err
	}
	return string(target[:n]), nil
}

// path returns the full path of the walker's position.
func (w *walker) path() string { return filepath.Join(w.dirPath, w.name) }

func (w *walker) statDir() (st unix.Stat_t, err error) {
	err = ignoringEINTR(func() error { return unix.Fstatat(w.dir, "", &st, unix.AT_EMPTY_PATH) })
	return st, err
}

func (w *walker) statName() (st unix.Stat_t, err error) {
	flag := unix.AT_SYMLINK_NOFOLLOW
	if w.procLink {
		flag = 0
	}
	err = ignoringEINTR(func() error { return unix.Fstatat(w.dir, w.name, &st, flag) })
	return st, err
}

func (w *walker) close() {
	if w.dir != unix.AT_FDCWD {
		unix.Close(w.dir)
	}
}

func isProc(fd int) bool {
	var st unix.Statfs_t
	return ignoringEINTR(func() error { return unix.Fstatfs(fd, &st) }) == nil && st.Type == unix.PROC_SUPER_MAGIC
}

func fileType(st *unix.Stat_t) uint32 { return st.Mode & unix.S_IFMT }

func openat(dir int, name string, flag int, perm uint32) (fd int, err error) {
	err = ignoringEINTR(func() error {
		fd, err = unix.Openat(dir, name, flag|unix.O_CLOEXEC, perm)
		return err
	})
	return fd, err
}

func fstat(fd int, st *unix.Stat_t) error {
	return ignoringEINTR(func() error { return unix.Fstat(fd, st) })
}

// ignoringEINTR repeats a system call that a signal has interrupted, which happens on network file systems.
func ignoringEINTR(call func() error) error {
	for {
		if err := call(); err != unix.EINTR {
			return err
		}
	}
}
