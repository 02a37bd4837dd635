package static

import (
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/staticargs"
)

const (
	// sharedFolder is the folder in the app's path to which the links of the option shared lead.
	sharedFolder = "shared"

	buildAdvice = "build it before the deploy or in prepare, and check that neither exclude nor .gitignore leaves it out"
)

var (
	errMissing  = errors.New("does not exist")
	errIsFolder = errors.New("is a folder")
	// errRefused is wrapped by the errors for files that exist, and that visitors must not get.
	errRefused = errors.New("is not served")
)

// A site opens the files that visitors may get.
//
// It lets the kernel follow links, and then judges the real path of the file that it has found, so a link that changes
// in the meantime cannot mislead it. An os.Root would refuse the absolute links of the option shared, and would not
// notice a link to a private file inside the app's path.
type site struct {
	folder string
	// These paths contain no links.
	realFolder, realAppPath string
	realPrivateFiles        []string
}

// openSite returns an error for users unless the folder and the fallback page can be served.
func openSite(o staticargs.Options) (*site, error) {
	s := &site{folder: o.Folder}
	var err error
	s.realAppPath, err = findRealPath(o.AppPath)
	if err != nil {
		return nil, fmt.Errorf("static: cannot open the app's path %s: %w", o.AppPath, err)
	}
	s.realFolder, err = findRealPath(o.Folder + "/.")
	switch {
	case errors.Is(err, fs.ErrNotExist):
		return nil, fmt.Errorf("static: the folder %s does not exist: %s", o.Folder, buildAdvice)
	case err != nil:
		return nil, fmt.Errorf("static: cannot open %s: %w: name a folder that the app's user can read", o.Folder, err)
	case !strings.HasPrefix(s.realFolder, s.realAppPath+"/"):
		return nil, fmt.Errorf("static: a link leads from %s out of the app's path: name a folder of the app", o.Folder)
	case !s.isShared(s.realFolder) && isEmpty(s.realFolder):
		return nil, fmt.Errorf("static: the folder %s has no files: %s; if the app fills it while it runs, "+
			"list it in shared", o.Folder, buildAdvice)
	}
	for _, name := range o.PrivateFiles {
		if real, err := findRealPath(name); err == nil { // A file of env_files may be optional.
			s.realPrivateFiles = append(s.realPrivateFiles, real)
		}
	}
	if o.Fallback == "" {
		return s, nil
	}
	page, err := s.open("/" + o.Fallback)
	if err != nil {
		return nil, fmt.Errorf("fallback: %s %w: name a file in the folder of static", path.Join(o.Folder, o.Fallback), err)
	}
	return s, page.Close()
}

// isShared reports whether a real path is in the app's shared data, which visitors may have uploaded.
func (s *site) isShared(real string) bool {
	return strings.HasPrefix(real+"/", path.Join(s.realAppPath, sharedFolder)+"/")
}

// isEmpty reports whether a folder holds nothing but dot files, such as .gitkeep, and empty folders. It returns false
// for a folder that cannot be listed, because its files may still be readable.
func isEmpty(folder string) bool {
	entries, err := os.ReadDir(folder)
	return err == nil && !slices.ContainsFunc(entries, func(e fs.DirEntry) bool {
		return !staticargs.IsDotName(e.Name()) && (!e.IsDir() || !isEmpty(path.Join(folder, e.Name())))
	})
}

// A file is an open regular file of a site.
type file struct {
	*os.File
	// name is the path in the site under which the file was opened.
	name     string
	id       contentID
	modified time.Time
}

// open opens a clean path in the site, which begins with a slash.
func (s *site) open(name string) (*file, error) {
	if staticargs.IsPrivate(name) {
		return nil, fmt.Errorf("%w, because its name is private", errRefused)
	}
	// Unlike an ordinary open, O_PATH neither waits for a FIFO nor starts a device.
	fd, err := openDescriptor(s.folder+name, unix.O_PATH)
	if err != nil {
		return nil, classifyError(err)
	}
	defer unix.Close(fd)
	real, err := readRealPath(fd)
	if err != nil {
		return nil, fmt.Errorf("cannot be located: %w", err)
	}
	var stat unix.Stat_t
	switch err := unix.Fstat(fd, &stat); {
	case err != nil:
		return nil, classifyError(err)
	case !s.isPublic(real):
		return nil, fmt.Errorf("%w, because it is private or outside the app's path", errRefused)
	case stat.Mode&unix.S_IFMT == unix.S_IFDIR:
		return nil, errIsFolder
	case stat.Mode&unix.S_IFMT != unix.S_IFREG:
		return nil, fmt.Errorf("%w, because it is not a regular file", errRefused)
	case staticargs.IsScript(real):
		return nil, fmt.Errorf("%w, because visitors would get the source of a PHP script", errRefused)
	}
	readable, err := openDescriptor(descriptorPath(fd), unix.O_RDONLY)
	if err != nil {
		return nil, classifyError(err)
	}
	f := &file{
		File:     os.NewFile(uintptr(readable), real),
		name:     name,
		id:       newContentID(&stat),
		modified: time.Unix(stat.Mtim.Unix()),
	}
	if staticargs.IsOverlay(real, f.id.size, func() ([]byte, error) { return io.ReadAll(f.newReader()) }) {
		f.Close()
		return nil, fmt.Errorf("%w, because it configures an app", errRefused)
	}
	return f, nil
}

// isPublic judges the real path of a file. The folder of the site may itself have a dot, as .output/public has.
func (s *site) isPublic(real string) bool {
	for _, top := range []string{s.realFolder, s.realAppPath} {
		if rest, isInside := strings.CutPrefix(real+"/", top+"/"); isInside {
			return !staticargs.IsPrivate(rest) && !slices.Contains(s.realPrivateFiles, real)
		}
	}
	return false
}

// newReader returns a reader with its own offset, which ends at the size that the file had when it was opened.
func (f *file) newReader() *io.SectionReader { return io.NewSectionReader(f.File, 0, f.id.size) }

// classifyError maps the errors that a request's path can cause to errMissing and errRefused. Any other error, such as
// too many open files, is a failure of the host.
func classifyError(err error) error {
	switch err {
	case unix.ENOENT, unix.ENOTDIR, unix.ENAMETOOLONG:
		return errMissing
	case unix.EACCES, unix.EPERM, unix.ELOOP, unix.EINVAL: // A name with a zero byte gives EINVAL.
		return fmt.Errorf("%w: %w", errRefused, err)
	}
	return fmt.Errorf("cannot be opened: %w", err)
}

func openDescriptor(name string, flags int) (int, error) {
	for {
		fd, err := unix.Open(name, flags|unix.O_CLOEXEC, 0)
		if err != unix.EINTR {
			return fd, err
		}
	}
}

func descriptorPath(fd int) string { return "/proc/self/fd/" + strconv.Itoa(fd) }

func readRealPath(fd int) (string, error) {
	real, err := os.Readlink(descriptorPath(fd))
	return strings.TrimSuffix(real, " (deleted)"), err
}

func findRealPath(name string) (string, error) {
	fd, err := openDescriptor(name, unix.O_PATH)
	if err != nil {
		return "", err
	}
	defer unix.Close(fd)
	return readRealPath(fd)
}
