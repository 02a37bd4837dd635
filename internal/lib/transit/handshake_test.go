package transit

import (
	"context"
	"errors"
	"net/http"
	"net/http/httptest"
	"net/http/httptrace"
	"testing"
)

func TestDoRecognizesStalledHandshake(t *testing.T) {
	// The kernel accepts the connections of a server that is not started.
	stalled := httptest.NewUnstartedServer(nil)
	defer stalled.Close()
	slow := httptest.NewTLSServer(http.HandlerFunc(func(_ http.ResponseWriter, r *http.Request) { <-r.Context().Done() }))
	defer slow.Close()
	for name, tc := range map[string]struct {
		server      *httptest.Server
		cause, want error
	}{
		"stalled handshake":  {server: stalled, cause: context.DeadlineExceeded, want: ErrHandshakeStalled},
		"canceled handshake": {server: stalled, cause: context.Canceled, want: context.Canceled},
		"slow response":      {server: slow, cause: context.DeadlineExceeded, want: context.DeadlineExceeded},
	} {
		t.Run(name, func(t *testing.T) {
			ctx, cancel := context.WithCancelCause(t.Context())
			defer cancel(nil)
			trace := &httptrace.ClientTrace{WroteHeaders: func() { cancel(tc.cause) }}
			if tc.server == stalled {
				trace.TLSHandshakeStart = trace.WroteHeaders
			}
			url := "https://" + tc.server.Listener.Addr().String()
			r, _ := http.NewRequestWithContext(httptrace.WithClientTrace(ctx, trace), http.MethodGet, url, nil)
			if _, err := Do(slow.Client(), r); !errors.Is(err, tc.want) {
				t.Errorf("got %v, want %v", err, tc.want)
			}
		})
	}
}
