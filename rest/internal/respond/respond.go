package respond

import (
	"bytes"
	"cmp"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"net/http"
	"os"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener/loglimit"
)

// bodyTimeout is the default time limit for reading a request body.
const bodyTimeout = 30 * time.Second

// writeTimeout limits how long a client may take to receive a response, or one chunk of a long response. The
// data stays in memory for that time.
const writeTimeout = 5 * time.Minute

// A Reader reads request bodies within limits, and protects against cross-site request forgery.
type Reader struct {
	guard   *http.CrossOriginProtection
	timeout time.Duration // timeout limits the time to read a whole body.
	log     *slog.Logger

	warnings loglimit.Limiter
}

// NewReader returns a Reader that trusts the given web origins. A zero timeout means 30 seconds. NewReader
// returns an error if an origin is invalid.
func NewReader(origins []string, timeout time.Duration, log *slog.Logger) (*Reader, error) {
	guard := http.NewCrossOriginProtection()
	for _, origin := range origins {
		if err := guard.AddTrustedOrigin(origin); err != nil {
			return nil, err
		}
	}
	return &Reader{guard: guard, timeout: cmp.Or(timeout, bodyTimeout), log: log}, nil
}

// Refuses reports whether r is a state-changing request from an untrusted web origin, and logs a warning if so.
func (in *Reader) Refuses(r *http.Request) bool {
	if in.guard.Check(r) == nil {
		return false
	}
	in.warnings.Warn(in.log, "cross-site request refused",
		"remote", r.RemoteAddr, "origin", r.Header.Get("Origin"), "path", r.URL.Path)
	return true
}

// Body reads a request body of up to limit bytes. The status is 0 on success, 413 if the body is too large, 408
// on a timeout, and 400 for any other read error.
func (in *Reader) Body(w http.ResponseWriter, r *http.Request, limit int64) (data []byte, status int) {
	// Deadline errors are ignored, because in-memory ResponseWriters do not support deadlines.
	deadline := http.NewResponseController(w)
	deadline.SetReadDeadline(time.Now().Add(in.timeout))
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	_, tooLarge := errors.AsType[*http.MaxBytesError](err)
	switch {
	case err == nil:
		deadline.SetReadDeadline(time.Time{}) // The timeout must not cancel the operation that follows.
		return data, 0
	case tooLarge:
		return nil, http.StatusRequestEntityTooLarge
	case errors.Is(err, os.ErrDeadlineExceeded):
		w.Header().Set("Connection", "close")
		return nil, http.StatusRequestTimeout
	}
	return nil, http.StatusBadRequest
}

// These are the media types of responses.
const (
	Text = "text/plain; charset=utf-8"
	JSON = "application/json"
)

// Send writes a complete response with the given status, media type and body. An empty media type omits the
// Content-Type header.
func Send(w http.ResponseWriter, status int, mediaType string, data []byte) {
	w.Header().Set("Content-Type", mediaType)
	if mediaType == "" {
		w.Header()["Content-Type"] = nil // A nil value stops net/http from guessing the type.
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(data)))
	// Deadline errors are ignored, because in-memory ResponseWriters do not support deadlines.
	deadline := http.NewResponseController(w)
	deadline.SetWriteDeadline(time.Now().Add(writeTimeout))
	w.WriteHeader(status)
	w.Write(data) // A write error only means that the client disconnected.
	deadline.SetWriteDeadline(time.Time{})
}

// Options sets the Allow header. For an OPTIONS request, it also completes the response and returns true.
func Options(w http.ResponseWriter, r *http.Request, allow string) bool {
	w.Header().Set("Allow", allow)
	if r.Method != http.MethodOptions {
		return false
	}
	w.WriteHeader(http.StatusOK)
	return true
}

// SendJSON writes a response with value encoded by [Compact].
func SendJSON(w http.ResponseWriter, status int, value any) { Send(w, status, JSON, Compact(value)) }

// Write sends one chunk of a streamed response, with a write deadline.
func Write(w http.ResponseWriter, data []byte) error {
	deadline := http.NewResponseController(w)
	deadline.SetWriteDeadline(time.Now().Add(writeTimeout))
	_, err := w.Write(data)
	deadline.SetWriteDeadline(time.Time{})
	return err
}

// Compact encodes value as JSON, without HTML escaping or a final newline. It panics if value cannot be
// encoded.
func Compact(value any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		panic(err) // net/http recovers and closes the connection.
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// Challenge sets the WWW-Authenticate header (RFC 6750) for a client without a valid key. The text has the form
// "word: reason". The reason goes into the header. The word is returned for use as the response body, which
// scripts compare.
func Challenge(w http.ResponseWriter, realm, text string) string {
	word, reason, _ := strings.Cut(text, ": ")
	w.Header().Set("WWW-Authenticate", fmt.Sprintf(`Bearer realm=%q, error_description=%+q`, realm, reason))
	return word
}

// Is reports whether err or an error that it wraps has type E.
func Is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
