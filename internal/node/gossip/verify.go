package gossip

import (
	"context"
	"log/slog"
	"net/http"
)

type peerKey struct{}

// PeerOf returns the identifier of the node that has sent a request which [Trust.Verified] let through.
func PeerOf(ctx context.Context) string {
	name, _ := ctx.Value(peerKey{}).(string)
	return name
}

// Verified lets through the requests of peers, whose signatures are right. Others are refused with the reason, which is logged.
func (t *Trust) Verified(h http.Handler, logger *slog.Logger) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		from, err := t.Verify(w, r)
		if err != nil {
			t.refuse(w, r, http.StatusUnauthorized, err, logger)
			return
		}
		ctx, done := t.callers.enter(r.Context(), from)
		defer done()
		h.ServeHTTP(w, r.WithContext(context.WithValue(ctx, peerKey{}, from)))
	})
}

// refuse answers with the reason, which is a warning the first time that somebody gets it.
func (t *Trust) refuse(w http.ResponseWriter, r *http.Request, status int, err error, logger *slog.Logger) {
	const message = "request of a peer refused"
	attrs := []any{"path", r.URL.Path, "address", r.RemoteAddr, "from", r.Header.Get(headerFrom), "error", err.Error()}
	if t.warned.first(r.RemoteAddr, err.Error()) {
		t.warnings.Warn(logger, message, attrs...)
	} else {
		logger.Debug(message, attrs...)
	}
	http.Error(w, err.Error(), status)
}
