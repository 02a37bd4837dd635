package server

import (
	"container/list"
	"context"
	"io"
	"net/http"
	"sync"
)

// limitWaitingUploads limits the memory of HTTP/2 bodies that the handler is not reading, for example because their
// replica is busy. The server buffers up to streamWindow bytes of each body. It cannot leave these bytes in the socket,
// because other requests share the connection.
//
// When the total exceeds budget bytes, the request that has waited longest is aborted. An upload that makes progress
// therefore continues. An upload that waits for data from its client does not count against the budget.
func limitWaitingUploads(next http.Handler, budget int64) http.Handler {
	set := &uploadSet{budget: budget}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.ProtoMajor == 1 || r.ContentLength == 0 {
			next.ServeHTTP(w, r)
			return
		}
		ctx, cancel := context.WithCancel(r.Context())
		defer cancel()
		u := &upload{ReadCloser: r.Body, set: set, cancel: cancel, unread: r.ContentLength}
		defer set.finish(u)
		set.beginWait(u)
		r = r.WithContext(ctx)
		r.Body = u
		next.ServeHTTP(w, r)
	})
}

// An uploadSet has the uploads that wait for their next read.
type uploadSet struct {
	budget int64

	mu sync.Mutex
	// waiting lists the uploads, with the longest wait first.
	waiting list.List
	// bytes is the sum of recordedBytes over waiting.
	bytes int64
}

// An upload is the body of an HTTP/2 request.
type upload struct {
	io.ReadCloser
	set    *uploadSet
	cancel context.CancelFunc
	// unread is the rest of the declared length. It is negative if there is no such length.
	unread int64

	// set.mu guards the fields below. element is nil unless the upload is waiting.
	element       *list.Element
	recordedBytes int64
	isFinished    bool
}

func (u *upload) Read(p []byte) (int, error) {
	u.set.endWait(u)
	n, err := u.ReadCloser.Read(p)
	u.unread -= int64(n)
	if err == nil && u.unread != 0 {
		u.set.beginWait(u)
	}
	return n, err
}

// beginWait records the bytes that the server may now collect for u, and aborts other uploads to make room for them.
func (s *uploadSet) beginWait(u *upload) {
	size := int64(streamWindow)
	if u.unread > 0 {
		size = min(size, u.unread)
	}
	s.mu.Lock()
	if !u.isFinished {
		u.element, u.recordedBytes = s.waiting.PushBack(u), size
		s.bytes += size
	}
	var evicted []*upload
	for s.bytes > s.budget {
		oldest := s.waiting.Front().Value.(*upload)
		oldest.isFinished = true
		s.unlist(oldest)
		evicted = append(evicted, oldest)
	}
	s.mu.Unlock()
	for _, oldest := range evicted {
		oldest.cancel()
		oldest.Close() // This frees the bytes even if the handler is blocked.
	}
}

func (s *uploadSet) endWait(u *upload) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.unlist(u)
}

// finish removes u for good. A read that outlasts the handler does not bring it back.
func (s *uploadSet) finish(u *upload) {
	s.mu.Lock()
	defer s.mu.Unlock()
	u.isFinished = true
	s.unlist(u)
}

// unlist takes u out of the list, if it is there. The caller must hold mu.
func (s *uploadSet) unlist(u *upload) {
	if u.element != nil {
		s.waiting.Remove(u.element)
		s.bytes -= u.recordedBytes
		u.element = nil
	}
}
