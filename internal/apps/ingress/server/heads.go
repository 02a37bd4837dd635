package server

import (
	"net/http"
	"sync/atomic"
)

const (
	// fieldOverhead estimates the memory that a header field needs beyond its text.
	fieldOverhead = 128
	// usualHead is a size in bytes. limitLargeHeads ignores request heads that need at most this much memory.
	usualHead = 16 << 10
)

// limitLargeHeads aborts a request with an unusually large head while such heads occupy budget bytes of memory. It
// never affects other requests.
func limitLargeHeads(next http.Handler, budget int64) http.Handler {
	var used atomic.Int64
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		size := estimateHead(r)
		if size <= usualHead {
			next.ServeHTTP(w, r)
			return
		}
		total := used.Add(size)
		defer used.Add(-size)
		if total > budget {
			// Unlike a response, this frees the head at once: the server would first wait for the body.
			panic(http.ErrAbortHandler)
		}
		next.ServeHTTP(w, r)
		if r.ProtoMajor == 1 && r.ContentLength != 0 {
			// The server would wait for the rest of the body outside the budget. An error means that the client is gone.
			_ = http.NewResponseController(w).Flush()
			r.Body.Close()
		}
	})
}

func estimateHead(r *http.Request) int64 {
	size := len(r.Method) + len(r.RequestURI) + len(r.Host) + len(r.Trailer)*fieldOverhead
	for name, values := range r.Header {
		for _, value := range values {
			size += len(name) + len(value) + fieldOverhead
		}
	}
	return int64(size)
}
