package ctl

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/gitrepo"
	"github.com/supvisors/supvisors/internal/lib/git"
	"github.com/supvisors/supvisors/rpc"
)

// packError says why local files could not be read during an upload.
type packError struct{ error }

// unnamedFile is the file name that is sent for an upload from a pipe. The daemon accepts this name only for an
// archive.
const unnamedFile = "archive"

// upload is the content of a new version of an app or a release.
type upload struct {
	// subject is the name of the app or the release, and route is the URL path that precedes it.
	subject, route string
	// name is the file name that the daemon records.
	name string
	// commit is the Git commit that the daemon records.
	commit git.Commit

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
	// shouldRepack is true if file is converted for a daemon that knows deltas.
	shouldRepack bool
	// sentBytes is the size of the latest request's body, and wasDelta is true if that body was a delta.
	sentBytes int64
	wasDelta  bool
	// waited is how long this upload waited for other roll-outs and uploads to finish.
	waited time.Duration

	// warnings concern the choice of files, which only the client knows.
	warnings []string
	ignored  ignoredPaths
	// isPlan is true if the daemon only says what the upload would change.
	isPlan bool

	cleanups []func() error
}

// openUpload opens a folder, an archive or a single file. The path "-" is the standard input.
func (c *control) openUpload(path string) (*upload, error) {
	if path == "-" {
		if c.interactive || c.console.InputIsTerminal() {
			return nil, errors.New("- reads the standard input: pipe an archive into supervisorctl deploy")
		}
		return &upload{name: unnamedFile, stream: c.console.Input()}, nil
	}
	path, err := filepath.Abs(path)
	if err != nil {
		return nil, err
	}
	file, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	u := &upload{name: filepath.Base(path), cleanups: []func() error{file.Close}}
	if path == "/dev/stdin" || filepath.Dir(path) == "/dev/fd" {
		u.name = unnamedFile
	}
	switch info, err := file.Stat(); {
	case err != nil:
		u.close()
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

func (u *upload) urlPath() string { return u.route + url.PathEscape(u.subject) }

func (u *upload) close() {
	for _, cleanup := range u.cleanups {
		_ = cleanup() // The files were only read, or are temporary.
	}
}

// spool copies a stream to a temporary file, so that the upload can be read more than once.
func (u *upload) spool() error {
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
func (u *upload) setPacker(pack func(io.Writer) error) {
	u.pack = pack
	u.name = archive.PackedName(u.name)
}

// prepareRelease makes the upload a version of a [release:x] section.
func (u *upload) prepareRelease(ctx context.Context, name string, mayRepeat bool) error {
	u.subject, u.route = name, "/ops/releases/"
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
		u.warnOfEmptySubmodules(repository.EmptySubmodules)
		u.warnOfMissingFiles(repository.FindMissing(), nil)
		pointers := repository.OmitPlainFiles(ctx, folder.FindLFSPointers())
		if err := refuseLFSPointers(pointers, "pack an archive and exclude them from it"); err != nil {
			return err
		}
	}
	if mayRepeat {
		return u.spool()
	}
	return nil
}

// sendUpload sends a version to the daemon, and returns the roll-out that has begun, or the plan. With a context, it
// begins again if the node fails before it has the whole upload.
func (c *control) sendUpload(ctx context.Context, u *upload, options rpc.Map) (any, error) {
	const maxAttempts = 3
	c.beginChange(ops.Traits{})
	if c.cluster() != nil {
		if err := u.spool(); err != nil {
			return nil, &packError{err}
		}
	}
	for attempt := 1; ; attempt++ {
		r, err := c.sendDeltaOrWhole(ctx, u, options)
		if !errors.Is(err, client.ErrInterrupted) || attempt == maxAttempts {
			return r, err
		}
		c.notef("%s; sending %s again", err, u.name)
	}
}

func (c *control) sendUploadOnce(ctx context.Context, u *upload, base uploadBase, options rpc.Map) (any, error) {
	query := url.Values{"file": {u.name}, "follow": {"false"}}
	encode, err := u.chooseEncoder(ctx, base, query)
	if err != nil {
		return nil, &packError{err}
	}
	content := u.stream
	switch {
	case encode != nil:
		from, to := io.Pipe()
		defer from.Close()
		go func() {
			if err := encode(to); err != nil {
				to.CloseWithError(&packError{err})
			}
			to.Close()
		}()
		content = from
	case u.file != nil:
		size, err := u.file.Seek(0, io.SeekEnd)
		if err != nil {
			return nil, &packError{err}
		}
		// A refused request may still be reading the file, so each attempt needs an offset of its own.
		content = io.NewSectionReader(u.file, 0, size)
	}
	for _, o := range options {
		query.Set(o.Name, fmt.Sprint(o.Value))
	}
	header := http.Header{}
	if !u.commit.IsZero() {
		header.Set(ops.CommitHeader, u.commit.EncodeHeader())
	}
	if len(u.ignored.names) > 0 {
		header.Set(ops.IgnoredHeader, u.ignored.sum())
	}
	progress := client.NewProgressReader(content, u.name, c.errOut)
	r, err := c.put(ctx, u.urlPath()+"?"+query.Encode(), header, progress)
	u.sentBytes = progress.Finish()
	u.wasDelta = base.signature != nil
	return r, err
}

// printSentSize prints, on a terminal, how much of an upload has crossed the network.
func (c *control) printSentSize(u *upload) {
	if console.ScreenOf(c.out) == nil {
		return
	}
	content := "the whole version"
	switch {
	case u.wasDelta:
		content = "only the differences from an earlier version"
	case u.pack != nil:
		content += ", compressed"
	}
	c.printf("sent:    %s (%s)", formatSize(float64(u.sentBytes)), content)
}

// put makes a PUT request, and returns the raw result; see decodeResult.
func (c *control) put(ctx context.Context, path string, header http.Header, body io.Reader) (any, error) {
	response, err := c.endpoint().Put(ctx, path, header, body)
	if err != nil {
		return nil, routeError(err)
	}
	defer response.Close()
	data, err := io.ReadAll(response)
	if err != nil {
		return nil, err
	}
	return rpc.ParseJSON(data)
}
