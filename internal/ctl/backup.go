package ctl

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"time"

	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/state/backupfile"
)

func saveBackup(ctx context.Context, c *control, in *invocation) error {
	path := in.names[0]
	if path == "-" {
		_, err := c.copyBackup(ctx, c.out)
		return err
	}
	size, err := downloadToFile(ctx, path, func(to io.Writer) (int64, error) { return c.copyBackup(ctx, to) })
	if err != nil {
		return err
	}
	c.printf("%s: saved, %s; it holds keys of the node", console.Sanitize(path), client.FormatMegabytes(size))
	return nil
}

// downloadToFile writes a download to path. It replaces a regular file atomically, and only if download succeeds.
func downloadToFile(ctx context.Context, path string, download func(io.Writer) (int64, error)) (size int64, err error) {
	if info, err := os.Stat(path); err == nil && !info.Mode().IsRegular() {
		to, err := os.OpenFile(path, os.O_WRONLY, 0) // The target is a pipe or a device, such as a tape.
		if err != nil {
			return 0, err
		}
		defer to.Close()
		return download(to)
	}
	// CreateTemp makes the file readable only by its owner, which protects the keys and the data in it.
	to, err := os.CreateTemp(filepath.Dir(path), "."+filepath.Base(path)+".*")
	if err != nil {
		return 0, err
	}
	// This removes the temporary file after a failure. After the rename it has no effect.
	defer os.Remove(to.Name())
	for end := time.Now().Add(upgradeTimeout); ; pause(ctx) {
		size, err = download(to)
		wasInterrupted := errors.Is(err, io.ErrUnexpectedEOF) || isUpgrading(err)
		if !wasInterrupted || time.Now().After(end) || ctx.Err() != nil {
			break
		}
		// An upgrade of the daemon interrupted the download, so the download starts again with an empty file.
		if err := errors.Join(to.Truncate(0), rewind(to)); err != nil {
			return 0, err
		}
	}
	err = errors.Join(err, to.Sync(), to.Close())
	if err != nil {
		return 0, err
	}
	return size, os.Rename(to.Name(), path)
}

func rewind(f *os.File) error {
	_, err := f.Seek(0, io.SeekStart)
	return err
}

// copyBackup downloads a backup, and verifies its checksums on the way. A backup that lacks a file is still worth
// saving, so it causes no error, but a failing exit status.
func (c *control) copyBackup(ctx context.Context, to io.Writer) (int64, error) {
	response, err := c.endpoint().Open(ctx, http.MethodPost, "/ops/backup", nil)
	if err != nil {
		return 0, routeError(err)
	}
	defer response.Body.Close()
	download := &countingReader{from: io.TeeReader(response.Body, to)}
	err = backupfile.Walk(download, func(string, io.Reader) error { return nil })
	switch {
	case download.err != nil:
		return 0, download.err
	case err != nil:
		return 0, errors.New("the download is not an intact backup: check the URL and any proxy, and try again")
	}
	for _, encoded := range response.Header.Values("Supvisors-Missing") {
		if file, err := url.QueryUnescape(encoded); err == nil {
			c.failOnStderr(exitGeneric, "warning: the backup lacks %s", console.Sanitize(file))
		}
	}
	return download.size, nil
}

// countingReader records the size and the error of a transfer, which distinguishes a failed transfer from bad content.
type countingReader struct {
	from io.Reader
	size int64
	err  error
}

func (r *countingReader) Read(p []byte) (int, error) {
	n, err := r.from.Read(p)
	r.size += int64(n)
	if r.err == nil && err != io.EOF {
		r.err = err
	}
	return n, err
}
