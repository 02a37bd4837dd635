package gossip

import (
	"context"
	"log/slog"
	"net/http"
)

type peerKey struct{}

// PeerOf returns the identifier of the node that sent a request, given the context of a request that has passed
// [Keyring.RequireSignature].
func PeerOf(ctx context.Context) string {
	name, _ := ctx.Value(peerKey{}).(string)
	return name
}

// RequireSignature returns a handler that passes correctly signed peer requests to h. It rejects other requests
// with status 401 and logs the reason.
func (t *Keyring) RequireSignature(h http.Handler, logger *slog.Logger) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		from, err := t.Verify(w, r)
		if err != nil {
			t.rejectRequest(w, r, http.StatusUnauthorized, err, logger)
			return
		}
		ctx, done := t.requests.register(r.Context(), from)
		defer done()
		h.ServeHTTP(w, r.WithContext(context.WithValue(ctx, peerKey{}, from)))
	})
}

// rejectRequest responds with an error and closes the connection. It logs a warning the first time that a host gets
// this error, and a debug message afterwards.
func (t *Keyring) rejectRequest(w http.ResponseWriter, r *http.Request, status int, err error, logger *slog.Logger) {
	const message = "request of a peer refused"
	attrs := []any{"path", r.URL.Path, "address", r.RemoteAddr, "from", r.Header.Get(headerFrom), "error", err.Error()}
	if t.warned.isFirst(r.RemoteAddr, err.Error()) {
		t.warnings.Warn(logger, message, attrs...)
	} else {
		logger.Debug(message, attrs...)
	}
	w.Header().Set("Connection", "close")
	http.Error(w, err.Error(), status)
}
