package transit

import (
	"bytes"
	"context"
	"io"
	"net/http/httptrace"
	"testing"
	"testing/synctest"
	"time"
)

func TestTimeoutFollowsTheLink(t *testing.T) {
	const timeout = time.Second
	connect := func(delay time.Duration, err error) func(context.Context) {
		return func(ctx context.Context) {
			trace := httptrace.ContextClientTrace(ctx)
			trace.ConnectStart("tcp", "peer")
			time.Sleep(delay)
			trace.ConnectDone("tcp", "peer", err)
		}
	}
	receive := func(size int) func(context.Context) {
		return func(ctx context.Context) {
			for range 100 {
				time.Sleep(timeout / 2)
				io.Copy(io.Discard, WatchBody(ctx, io.NopCloser(bytes.NewReader(make([]byte, size)))))
			}
		}
	}
	reuse := func(ctx context.Context) { NoteRoundTrip(ctx, 300*time.Millisecond) }
	for name, tt := range map[string]struct {
		request func(context.Context)
		want    time.Duration
	}{
		"frozen daemon":   {request: connect(0, nil), want: timeout},
		"dead host":       {request: connect(time.Minute, io.EOF), want: connectGrace},
		"distant host":    {request: connect(600*time.Millisecond, nil), want: 13 * time.Second},
		"full link":       {request: connect(2*time.Second, nil), want: timeout + MaxExtension},
		"kept connection": {request: reuse, want: 7 * time.Second},
		"transfer":        {request: receive(progressBytes), want: 51 * timeout},
		"short responses": {request: receive(1000), want: timeout},
	} {
		t.Run(name, func(t *testing.T) {
			synctest.Test(t, func(t *testing.T) {
				began := time.Now()
				outer, cancelOuter := WithTimeout(t.Context(), timeout)
				defer cancelOuter()
				ctx, cancel := WithTimeout(outer, time.Hour)
				defer cancel()
				go tt.request(ctx)
				<-ctx.Done()
				if got := time.Since(began); got != tt.want || ctx.Err() != context.DeadlineExceeded {
					t.Errorf("the context ended after %v with %v, want a timeout after %v", got, ctx.Err(), tt.want)
				}
				time.Sleep(time.Hour) // The request must end inside the bubble.
			})
		})
	}
}
