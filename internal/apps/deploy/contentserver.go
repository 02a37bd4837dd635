package deploy

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strconv"
	"time"

	"github.com/supvisors/supvisors/internal/apps/archive"
	"github.com/supvisors/supvisors/internal/apps/archive/delta"
	"github.com/supvisors/supvisors/internal/apps/rollout"
)

// presence says whether a node can send some content. Its text is the response of presencePath.
type presence string

const (
	contentPresent  presence = "present"
	contentArriving presence = "arriving"
	contentAbsent   presence = "absent"
)

// contentServer sends the content of versions to other nodes.
type contentServer struct {
	ctx      context.Context // ctx is canceled when the daemon stops.
	open     func(contentID) (io.ReadCloser, error)
	arrivals *arrivals
}

func (d *driver) contentServer() contentServer {
	open := func(id contentID) (io.ReadCloser, error) {
		if d.kinds[id.subject.Kind()] == nil {
			return nil, errors.New("unknown kind")
		}
		return d.openAnyContent(id.subject, id.sum)
	}
	return contentServer{ctx: d.ctx, open: open, arrivals: &d.fetcher.arrivals}
}

func requestedContent(r *http.Request) contentID {
	query := r.URL.Query()
	return contentID{subject: rollout.Subject(query.Get("subject")), sum: query.Get("sum")}
}

func (s contentServer) sendPresence(w http.ResponseWriter, r *http.Request) {
	id, answer := requestedContent(r), contentAbsent
	if a, isKnown := s.arrivals.find(id); isKnown && !a.isComplete {
		answer = contentArriving
	}
	if content, err := s.open(id); err == nil {
		content.Close()
		answer = contentPresent
	}
	_, _ = io.WriteString(w, string(answer)) // An error means that the caller has disconnected.
}

// sendIsPacked responds with the result of archive.IsPacked in JSON.
func (s contentServer) sendIsPacked(w http.ResponseWriter, r *http.Request) {
	s.send(w, r, func(to io.Writer, content io.Reader) error {
		return json.NewEncoder(to).Encode(archive.IsPacked(content))
	})
}

func (s contentServer) sendWhole(w http.ResponseWriter, r *http.Request) {
	s.send(w, r, func(to io.Writer, content io.Reader) error {
		_, err := io.Copy(to, content)
		return err
	})
}

// sendDelta sends the content from an offset on, as a delta for the signature in the request's body.
func (s contentServer) sendDelta(w http.ResponseWriter, r *http.Request) {
	offset, offsetErr := strconv.ParseInt(r.URL.Query().Get("offset"), 10, 64)
	signature, err := delta.ReadSignature(r.Body)
	if err := errors.Join(offsetErr, err); err != nil {
		http.Error(w, err.Error(), http.StatusBadRequest)
		return
	}
	s.send(w, r, func(to io.Writer, content io.Reader) error {
		// The header must not wait for the disk, because the caller has a short timeout for it.
		if err := http.NewResponseController(w).Flush(); err != nil {
			return err
		}
		if _, err := io.CopyN(io.Discard, content, offset); err != nil {
			return err
		}
		encoder := delta.NewWriter(to, signature)
		if _, err := io.Copy(encoder, content); err != nil {
			return err
		}
		return encoder.Close()
	})
}

// send opens the requested content, and lets encode write the response.
func (s contentServer) send(w http.ResponseWriter, r *http.Request, encode func(io.Writer, io.Reader) error) {
	content, err := s.open(requestedContent(r))
	if err != nil {
		http.Error(w, err.Error(), http.StatusGone)
		return
	}
	defer content.Close()
	// An error means that the connection has no deadline to clear.
	_ = http.NewResponseController(w).SetReadDeadline(time.Time{})
	if encode(streamWriter{ctx: s.ctx, to: w}, content) != nil {
		// Abort the connection, so that the receiver notices that the content is incomplete.
		panic(http.ErrAbortHandler)
	}
}

// streamWriter sends each write at once. It fails if that takes stallTimeout, or when its context has ended.
type streamWriter struct {
	ctx context.Context
	to  http.ResponseWriter
}

// Write implements io.Writer.
func (w streamWriter) Write(p []byte) (int, error) {
	rc := http.NewResponseController(w.to)
	_ = rc.SetWriteDeadline(time.Now().Add(stallTimeout)) // An error means that the connection has no deadlines.
	n, err := w.to.Write(p)
	return n, errors.Join(err, rc.Flush(), w.ctx.Err())
}
