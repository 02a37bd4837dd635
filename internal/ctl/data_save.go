package ctl

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net/http"
	"net/url"
	"os"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/snapshot/datafile"
)

func saveData(ctx context.Context, c *control, in *invocation) error {
	app, path := in.names[0], in.names[1]
	route := dataRoute(app, "save", in.text("nodes"))
	if in.text("from") != "" {
		route += "&from=" + url.QueryEscape(in.text("from"))
	}
	download := func(to io.Writer) (int64, error) { return c.downloadData(ctx, app, route, to) }
	if path == "-" || path == "/dev/stdout" {
		if console.ScreenOf(c.out) != nil {
			return errors.New("the standard output is a terminal: redirect it, or name a file")
		}
		_, err := download(c.out)
		return err
	}
	size, err := downloadToFile(ctx, path, download)
	if failed, ok := errors.AsType[*os.PathError](err); ok && failed.Path != c.caCerts {
		return fmt.Errorf("cannot write %s: %v", path, failed.Err) // The error names a temporary file.
	}
	if err == nil {
		c.printf("%s: saved, %s", console.Sanitize(path), client.FormatMegabytes(size))
	}
	return err
}

// downloadData downloads and verifies a snapshot, and prints the daemon's warnings.
func (c *control) downloadData(ctx context.Context, app, route string, to io.Writer) (int64, error) {
	size, trailer, err := c.receiveSnapshot(ctx, route, to)
	if err != nil {
		return 0, err
	}
	var result ops.DataResult
	encoded, _ := url.QueryUnescape(trailer.Get(ops.DataResultTrailer)) // An invalid trailer counts as none.
	if err := json.Unmarshal([]byte(encoded), &result); err != nil {
		list, err := fetch[[]ops.Data](ctx, c, "ops.data", appOption(app))
		if err != nil {
			result.Warnings = []string{"it is unknown whether the archive lacks a database: " + errorReason(err)}
		}
		for _, data := range list {
			result.Warnings = append(result.Warnings, data.Warnings...)
		}
	}
	c.printDataWarnings(result.Warnings)
	return size, nil
}

func (c *control) receiveSnapshot(ctx context.Context, route string, to io.Writer) (int64, http.Header, error) {
	status := newDataStatus(c.errOut)
	defer status.hide()
	status.latest.Store(&ops.DataProgress{Step: "taking a snapshot"})
	response, err := c.endpoint().Open(ctx, http.MethodPost, route, nil)
	if err != nil {
		return 0, nil, routeError(err)
	}
	defer response.Body.Close()
	received := &countingReader{from: response.Body}
	written := &countingReader{from: io.TeeReader(received, io.MultiWriter(to, status))}
	_, err = datafile.Verify(written)
	switch {
	case ctx.Err() != nil:
		err = ctx.Err()
	case received.err != nil:
		err = errors.New("the download broke off, so the archive is incomplete: supervisorctl history may have the reason")
	case written.err != nil:
		err = written.err
	case err != nil:
		err = errors.New("the download is not an intact archive: check the URL and any proxy, and try again")
	}
	return written.size, response.Trailer, err
}

// Write counts the bytes of a download.
func (s *dataStatus) Write(p []byte) (int, error) {
	s.latest.Store(&ops.DataProgress{Step: "receiving the archive", Done: s.latest.Load().Done + int64(len(p))})
	return len(p), nil
}
