package upload

import (
	"context"
	"io"
	"net/url"
	"os"
	"path/filepath"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/ctl/gitrepo"
	"github.com/supvisors/supvisors/internal/lib/git"
)

// unnamedFile is the file name that is sent for an upload from a pipe. The daemon accepts this name only for an
// archive.
const unnamedFile = "archive"

// An Upload is the content of a new version of an app or a release.
type Upload struct {
	// Subject is the name of the app or the release. PrepareApp or PrepareRelease sets it.
	Subject string
	// Name is the file name that the daemon records.
	Name string
	// Warnings concern the choice of files, which only the client knows.
	Warnings []string
	Ignored  IgnoredPaths

	// route is the URL path that precedes Subject.
	route string
	// Exactly one of folder, file and stream is the source. file is a regular file. stream can be sent only once.
	folder string
	file   *os.File
	stream io.Reader
	// pack writes the archive. It is nil if file or stream is sent as it is.
	pack func(io.Writer) error
	// archiveSize is the unpacked size of the file of an app.
	archiveSize archive.Size
	// archivePointers lists the Git LFS pointers in that file.
	archivePointers []string
	// shouldRepack is true if file is converted once the node has named a base.
	shouldRepack bool

	cleanups []func() error
}

// FromStream returns an upload of the archive that r delivers. The caller must close the upload.
func FromStream(r io.Reader) *Upload { return &Upload{Name: unnamedFile, stream: r} }

// Open opens a folder, an archive or a single file. The caller must close the upload.
func Open(path string) (*Upload, error) {
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	u := &Upload{Name: filepath.Base(path), cleanups: []func() error{file.Close}}
	if path == "/dev/stdin" || filepath.Dir(path) == "/dev/fd" {
		u.Name = unnamedFile
	}
	switch info, err := file.Stat(); {
	case err != nil:
		u.Close()
		return nil, err
	case info.IsDir():
		u.folder = path
	case info.Mode().IsRegular():
		u.file = file
	default:
		u.stream = file
	}
	return u, nil
}

// URLPath returns the path to which a prepared upload is sent.
func (u *Upload) URLPath() string { return u.route + url.PathEscape(u.Subject) }

// IsStream reports whether the upload can be sent only once. See [Upload.Spool].
func (u *Upload) IsStream() bool { return u.stream != nil }

// IsPacked reports whether the client writes the archive, instead of sending a file as it is.
func (u *Upload) IsPacked() bool { return u.pack != nil }

// ShouldRepack reports whether the user's archive is converted once the node has named a base.
func (u *Upload) ShouldRepack() bool { return u.shouldRepack }

// FindCommit returns the Git commit of the content, or the zero value if there is none.
func (u *Upload) FindCommit(ctx context.Context) (git.Commit, error) {
	gitCtx, cancel := context.WithTimeoutCause(ctx, gitrepo.Timeout, gitrepo.ErrTimeout)
	defer cancel()
	switch {
	case u.stream != nil: // A stream can be read only once, so the daemon looks for its hash.
		return git.Commit{}, nil
	case u.file != nil:
		return gitrepo.AddSubject(gitCtx, ".", archive.ReadCommit(ctx, u.file)), nil
	}
	return gitrepo.ReadHead(gitCtx, u.folder)
}

// Close closes the files of the upload, and removes the temporary ones.
func (u *Upload) Close() {
	for _, cleanup := range u.cleanups {
		_ = cleanup() // The files were only read, or are temporary.
	}
}

// Spool copies a stream to a temporary file, so that the upload can be read more than once.
func (u *Upload) Spool() error {
	if u.stream == nil {
		return nil
	}
	file, err := os.CreateTemp("", "supervisorctl-deploy-")
	if err != nil {
		return err
	}
	u.cleanups = append(u.cleanups, file.Close)
	// A file without a name disappears even if the client is killed. Windows cannot remove an open file.
	remove := func() error { return os.Remove(file.Name()) }
	if err := remove(); err != nil {
		u.cleanups = append(u.cleanups, remove)
	}
	_, err = io.Copy(file, u.stream)
	u.file, u.stream = file, nil
	return err
}

// setPacker makes the upload a gzipped tar archive that is written while it is sent.
func (u *Upload) setPacker(pack func(io.Writer) error) {
	u.pack = pack
	u.Name = archive.PackedName(u.Name)
}

// PrepareRelease makes the upload a version of a [release:x] section.
func (u *Upload) PrepareRelease(ctx context.Context, name string, mayRepeat bool) error {
	u.Subject, u.route = name, "/ops/releases/"
	if u.folder != "" {
		folder, err := archive.ScanFolder(ctx, u.folder, nil)
		if err != nil {
			return err
		}
		repository := gitrepo.ListFiles(ctx, u.folder)
		if err := folder.UndoConversions(u.findConversions(ctx, repository)); err != nil {
			return err
		}
		u.setPacker(func(to io.Writer) error { return folder.Pack(to) })
		err = refuseIncompleteCheckout(ctx, folder, repository, nil, "pack an archive and exclude them from it")
		if err != nil {
			return err
		}
	}
	if mayRepeat {
		return u.Spool()
	}
	return nil
}
