package rest

import (
	"bytes"
	"compress/gzip"
	"crypto/sha256"
	_ "embed" // The go:embed directive below requires this import.
	"encoding/hex"
	"io"
	"net/http"
	"strings"
	"time"

	"github.com/swaggest/swgui/v5/static"

	"github.com/supvisors/supvisors/internal/access/listener/acceptencoding"
)

// swaggerPage is the HTML page of Swagger UI. The swgui module's own page would link html/template into the
// binary.
//
//go:embed swagger.html
var swaggerPage []byte

// serveUI serves the Swagger UI page and its static files, most of which are stored gzip-compressed.
func serveUI(w http.ResponseWriter, r *http.Request) {
	h := w.Header()
	h.Set("Content-Security-Policy",
		"default-src 'self'; style-src 'self' 'unsafe-inline'; script-src 'self' 'unsafe-inline'; img-src 'self' data:")
	h.Set("X-Frame-Options", "DENY")
	name := strings.TrimPrefix(r.URL.Path, uiPath)
	if name == "" {
		h.Set("Content-Type", "text/html; charset=utf-8")
		w.Write(swaggerPage) // A write error only means that the browser disconnected.
		return
	}
	data, err := static.FS.ReadFile(name)
	if err != nil {
		data, err = static.FS.ReadFile(name + ".gz")
		if err != nil {
			http.NotFound(w, r)
			return
		}
		h.Set("Vary", "Accept-Encoding")
		if acceptencoding.Gzip(r.Header) {
			h.Set("Content-Encoding", "gzip")
		} else {
			data, err = gunzip(data)
			if err != nil {
				http.Error(w, http.StatusText(http.StatusInternalServerError), http.StatusInternalServerError)
				return
			}
		}
	}
	sum := sha256.Sum256(data)
	h.Set("ETag", `"`+hex.EncodeToString(sum[:8])+`"`)
	http.ServeContent(w, r, name, time.Time{}, bytes.NewReader(data))
}

func gunzip(data []byte) ([]byte, error) {
	unpacked, err := gzip.NewReader(bytes.NewReader(data))
	if err != nil {
		return nil, err
	}
	return io.ReadAll(unpacked)
}
