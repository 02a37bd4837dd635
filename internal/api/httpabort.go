package api

import (
	"io"
	"net/http"
	"time"
)

// lingerTimeout is how long the daemon discards the rest of a failed request.
const lingerTimeout = 5 * time.Second

// AbortResponse ends the handler and leaves its flushed response incomplete, so that curl fails. It first waits
// for the client to stop sending: closing a socket with unread data resets the connection, and a client or proxy would
// then report the reset instead of the refusal.
func AbortResponse(w http.ResponseWriter) {
	// Hijack fails for HTTP/2, where an abort leaves the connection open.
	if conn, _, err := http.NewResponseController(w).Hijack(); err == nil {
		defer conn.Close()
		// An error below means that the client has gone, or that its time is up.
		_ = conn.SetDeadline(time.Now().Add(lingerTimeout))
		if half, ok := conn.(interface{ CloseWrite() error }); ok {
			_ = half.CloseWrite()
		}
		_, _ = io.Copy(io.Discard, conn)
	}
	panic(http.ErrAbortHandler)
}
