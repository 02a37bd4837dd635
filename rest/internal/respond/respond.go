// Package respond is how the REST interfaces read requests and write answers.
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

	"github.com/supvisors/supvisors/internal/listener/loglimit"
)

// bodyTimeout is how long the body of a request may take when a Reader does not say.
const bodyTimeout = 30 * time.Second

// timeout is how long a client may take to read an answer, or a chunk of a long one: it lies in memory until then.
const timeout = 5 * time.Minute

// Reader reads requests, and refuses those that a page of another site must not send.
type Reader struct {
	guard   *http.CrossOriginProtection
	timeout time.Duration // for a whole body
	log     *slog.Logger

	warnings loglimit.Limiter
}

// NewReader returns a Reader that trusts the pages of some origins. A timeout of 0 is 30 s. The error is an origin that is none.
func NewReader(origins []string, timeout time.Duration, log *slog.Logger) (*Reader, error) {
	guard := http.NewCrossOriginProtection()
	for _, origin := range origins {
		if err := guard.AddTrustedOrigin(origin); err != nil {
			return nil, err
		}
	}
	return &Reader{guard: guard, timeout: cmp.Or(timeout, bodyTimeout), log: log}, nil
}

// Refuses reports whether a page of another site sends what it must not, and logs it.
func (in *Reader) Refuses(r *http.Request) bool {
	if in.guard.Check(r) == nil {
		return false
	}
	in.warnings.Warn(in.log, "request of another site refused",
		"remote", r.RemoteAddr, "origin", r.Header.Get("Origin"), "path", r.URL.Path)
	return true
}

// Body reads a body of up to limit bytes, or returns the HTTP status that refuses it: 413, 408, or 400 when it cannot be read.
func (in *Reader) Body(w http.ResponseWriter, r *http.Request, limit int64) (data []byte, status int) {
	// a writer that knows no deadlines has none to set: a request that lies in memory
	deadline := http.NewResponseController(w)
	deadline.SetReadDeadline(time.Now().Add(in.timeout))
	data, err := io.ReadAll(http.MaxBytesReader(w, r.Body, limit))
	_, tooLarge := errors.AsType[*http.MaxBytesError](err)
	switch {
	case err == nil:
		deadline.SetReadDeadline(time.Time{}) // the operation may take its time
		return data, 0
	case tooLarge:
		return nil, http.StatusRequestEntityTooLarge
	case errors.Is(err, os.ErrDeadlineExceeded):
		w.Header().Set("Connection", "close")
		return nil, http.StatusRequestTimeout
	}
	return nil, http.StatusBadRequest
}

// The media types of answers.
const (
	Text = "text/plain; charset=utf-8"
	JSON = "application/json"
)

// Send writes a document that is complete.
func Send(w http.ResponseWriter, status int, kind string, data []byte) {
	w.Header().Set("Content-Type", kind)
	if kind == "" {
		w.Header()["Content-Type"] = nil // net/http would find one
	}
	w.Header().Set("Content-Length", strconv.Itoa(len(data)))
	deadline := http.NewResponseController(w) // one that lies in memory knows none
	deadline.SetWriteDeadline(time.Now().Add(timeout))
	w.WriteHeader(status)
	w.Write(data) // an error means that the client has gone
	deadline.SetWriteDeadline(time.Time{})
}

// Options tells which verbs a path takes, and reports whether that is all the answer: OPTIONS asks for it.
func Options(w http.ResponseWriter, r *http.Request, allow string) bool {
	w.Header().Set("Allow", allow)
	if r.Method != http.MethodOptions {
		return false
	}
	w.WriteHeader(http.StatusOK)
	return true
}

// SendJSON writes a value as Compact does.
func SendJSON(w http.ResponseWriter, status int, value any) { Send(w, status, JSON, Compact(value)) }

// Write sends a part of an answer that has begun.
func Write(w http.ResponseWriter, data []byte) error {
	deadline := http.NewResponseController(w)
	deadline.SetWriteDeadline(time.Now().Add(timeout))
	_, err := w.Write(data)
	deadline.SetWriteDeadline(time.Time{})
	return err
}

// Compact returns the JSON of a value that has one. Texts stay as they are: nothing here is read as HTML.
func Compact(value any) []byte {
	var b bytes.Buffer
	e := json.NewEncoder(&b)
	e.SetEscapeHTML(false)
	if err := e.Encode(value); err != nil {
		panic(err) // net/http ends the connection
	}
	return bytes.TrimSuffix(b.Bytes(), []byte("\n"))
}

// Challenge tells a client without a valid key why, in the header of RFC 6750. It returns the text of the answer: the word before the colon, which scripts
// compare.
func Challenge(w http.ResponseWriter, realm, text string) string {
	word, why, _ := strings.Cut(text, ": ")
	w.Header().Set("WWW-Authenticate", fmt.Sprintf(`Bearer realm=%q, error_description=%+q`, realm, why))
	return word
}

// Is reports whether an error is of a type.
func Is[E error](err error) bool {
	_, ok := errors.AsType[E](err)
	return ok
}
