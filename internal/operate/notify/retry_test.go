package notify

import (
	"context"
	"errors"
	"log/slog"
	"net/http"
	"net/http/httptest"
	"slices"
	"testing"
	"testing/synctest"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// An old message that fails right after a newer one has arrived must be tried again, if the error can pass.
func TestTemporaryErrorDropsNoMessage(t *testing.T) {
	for name, temporary := range map[string]error{
		"408":                  &statusError{code: http.StatusRequestTimeout},
		"429":                  &statusError{code: http.StatusTooManyRequests},
		"500":                  &statusError{code: http.StatusInternalServerError},
		"503":                  &statusError{code: http.StatusServiceUnavailable},
		"403 with Retry-After": &statusError{code: http.StatusForbidden, retryAfter: time.Second},
		"network":              &unreachableError{text: "connection reset"},
		"command":              errors.New("exit status 22"),
	} {
		t.Run(name, func(t *testing.T) {
			internal := &statusError{code: http.StatusInternalServerError}
			outcomes := []error{temporary, internal, nil, temporary, temporary, temporary, temporary, nil}
			var got []string
			b := &backlog{
				deliver: func(b batch) error {
					err := outcomes[0]
					outcomes = outcomes[1:]
					if err == nil {
						got = append(got, b.records[0].Name)
					}
					return err
				},
				drop: func(_ batch, err error) { t.Errorf("a message was dropped after %v", err) },
			}
			b.fresh.add(fatal("old"))
			b.send()
			b.fresh.add(fatal("new"))
			for !b.empty() {
				b.send()
			}
			if want := []string{"new", "old"}; !slices.Equal(got, want) {
				t.Errorf("got %q, want %q", got, want)
			}
		})
	}
}

// newBubblePart returns a part without a supervisor, for a test in a synctest bubble.
func newBubblePart(n *node, section config.Notify) *Part {
	p := NewPart(Deps{State: n.state, History: n.history, Scheduler: noReplicas{}})
	p.log = slog.New(slog.DiscardHandler)
	p.progress.open(p.deps, []config.Notify{section})
	p.receivers.Store(new([]*receiver))
	p.setReceivers([]config.Notify{section})
	return p
}

// runInBubble runs the part, and returns a function that ends it.
func runInBubble(t *testing.T, p *Part) (stop func()) {
	ctx, cancel := context.WithCancel(t.Context())
	go p.Run(ctx)
	return func() {
		cancel()
		synctest.Wait()
	}
}

// handlerTransport answers requests without a socket, which would keep the time of a bubble from advancing.
type handlerTransport http.HandlerFunc

func (h handlerTransport) RoundTrip(r *http.Request) (*http.Response, error) {
	recorder := httptest.NewRecorder()
	h(recorder, r)
	response := recorder.Result()
	response.Request = r
	return response, nil
}

func useTransport(t *testing.T, h handlerTransport) {
	client.Transport = h
	t.Cleanup(func() { client.Transport = nil })
}

func TestRetryAfterIsHonored(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		requests := make(chan time.Time, 10)
		useTransport(t, func(w http.ResponseWriter, _ *http.Request) {
			requests <- time.Now()
			w.Header().Set("Retry-After", "90")
			w.WriteHeader(http.StatusTooManyRequests)
		})
		n := newNode(t, "")
		section := config.Notify{Name: "ops", URL: "http://chat.invalid", When: []string{config.NotifyFatal}}
		defer runInBubble(t, newBubblePart(n, section))()
		n.history.Add(fatal("a"))
		first := <-requests
		n.history.Add(fatal("b"))
		for range 2 {
			next := <-requests
			if got, want := next.Sub(first), 90*time.Second; got != want {
				t.Errorf("got a pause of %v, want %v", got, want)
			}
			first = next
		}
	})
}
