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
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/apps/appdata/snapshot/datafile"
	"github.com/supvisors/supvisors/internal/ctl/client"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

func saveData(ctx context.Context, c *control, in *invocation) error {
	app, path := in.names[0], in.names[1]
	route := dataRoute(app, "save", in.text("nodes"))
	if in.text("from") != "" {
		route += "&from=" + url.QueryEscape(in.text("from"))
	}
	var archive receivedArchive
	download := func(to io.Writer) (_ int64, err error) {
		archive, err = c.receiveSnapshot(ctx, route, to)
		return archive.size, err
	}
	if err := c.storeArchive(ctx, path, download); err != nil {
		return err
	}
	c.printSaveWarnings(ctx, app, archive.trailer)
	if archive.needsConfirmation {
		c.confirmSave(ctx, app, archive.header)
	}
	return nil
}

// A receivedArchive describes the response to a save.
type receivedArchive struct {
	size              int64
	header            datafile.Header
	trailer           http.Header
	needsConfirmation bool
}

func (c *control) storeArchive(ctx context.Context, path string, download func(io.Writer) (int64, error)) error {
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

// confirmSave makes a stored archive count as an export. A failure is only a warning, because the archive is good.
func (c *control) confirmSave(ctx context.Context, app string, h datafile.Header) {
	route := dataRoute(app, "saved", h.Node) + "&time=" + url.QueryEscape(h.Time.Format(time.RFC3339Nano))
	body, err := c.endpoint().Fetch(ctx, http.MethodPost, route, nil)
	if err != nil {
		c.printDataWarnings([]string{"the archive is complete, but data may not show this export: " + errorReason(err)})
		return
	}
	body.Close()
}

func (c *control) printSaveWarnings(ctx context.Context, app string, trailer http.Header) {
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
}

// receiveSnapshot downloads and verifies an archive.
func (c *control) receiveSnapshot(ctx context.Context, route string, to io.Writer) (receivedArchive, error) {
	status := newDataStatus(c.errOut)
	defer status.hide()
	status.latest.Store(&ops.DataProgress{Step: "taking a snapshot"})
	willConfirm := http.Header{ops.DataConfirmHeader: {"true"}}
	response, err := c.endpoint().OpenWithHeader(ctx, http.MethodPost, route, willConfirm, nil)
	if err != nil {
		return receivedArchive{}, routeError(err)
	}
	defer response.Body.Close()
	received := &countingReader{from: response.Body}
	written := &countingReader{from: io.TeeReader(received, io.MultiWriter(to, status))}
	header, err := datafile.Verify(written)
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
	return receivedArchive{
		size: written.size, header: header, trailer: response.Trailer,
		needsConfirmation: response.Header.Get(ops.DataConfirmHeader) == "true",
	}, err
}

// Write counts the bytes of a download.
func (s *dataStatus) Write(p []byte) (int, error) {
	s.latest.Store(&ops.DataProgress{Step: "receiving the archive", Done: s.latest.Load().Done + int64(len(p))})
	return len(p), nil
}
