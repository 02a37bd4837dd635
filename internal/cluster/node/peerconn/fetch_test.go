package peerconn

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/url"
	"strings"
	"testing"
)

// A cannedPeer returns the same response or error to every request, and records the last request.
type cannedPeer struct {
	status  int
	body    string
	err     error
	request string
}

func (p *cannedPeer) Request(_ context.Context, method, node, path string, body []byte) (*http.Response, error) {
	p.request = strings.TrimSpace(method + " " + node + path + " " + string(body))
	if p.err != nil {
		return nil, p.err
	}
	return &http.Response{StatusCode: p.status, Body: io.NopCloser(strings.NewReader(p.body))}, nil
}

func TestFetchJSONPostsOnlyQueries(t *testing.T) {
	for want, query := range map[string]any{"GET n2/counts": nil, `POST n2/counts "web"`: "web"} {
		peer := &cannedPeer{status: http.StatusOK, body: "7"}
		got, err := FetchJSON[int](t.Context(), peer, "n2", "/counts", query, 10)
		if got != 7 || err != nil || peer.request != want {
			t.Errorf("the request %q returned %d, %v; want the request %q and 7", peer.request, got, err, want)
		}
	}
}

func TestFetchJSONReportsStatus(t *testing.T) {
	_, err := FetchJSON[int](t.Context(), &cannedPeer{status: http.StatusNotFound}, "n2", "/counts", nil, 10)
	if !HasStatus(err, http.StatusNotFound) || HasStatus(err, http.StatusConflict) {
		t.Errorf("got the error %#v, want one with the status 404", err)
	}
}

func TestErrorNamesNodeAndRequestOnce(t *testing.T) {
	timeout := &url.Error{Op: "Get", URL: "http://n2/counts", Err: context.DeadlineExceeded}
	for name, tt := range map[string]struct {
		peer              cannedPeer
		cause             error
		want, withoutNode string
	}{
		"response beyond the limit": {
			peer:        cannedPeer{status: http.StatusOK, body: "[1, 2, 3, 4, 5]"},
			cause:       io.ErrUnexpectedEOF,
			want:        "request /counts from n2: unexpected EOF",
			withoutNode: "request /counts: unexpected EOF",
		},
		"timeout": {
			peer:        cannedPeer{err: timeout},
			cause:       timeout,
			want:        "request /counts from n2: context deadline exceeded",
			withoutNode: timeout.Error(),
		},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := FetchJSON[[]int](t.Context(), &tt.peer, "n2", "/counts", nil, 10)
			if !errors.Is(err, tt.cause) || err.Error() != tt.want {
				t.Fatalf("got the error %q, want %q, which wraps its cause", err, tt.want)
			}
			if got := WithoutNode(err); got.Error() != tt.withoutNode || !errors.Is(got, tt.cause) {
				t.Errorf("WithoutNode returned %q, want %q, which wraps its cause", got, tt.withoutNode)
			}
			if got := Cause(err); got.Error() != tt.cause.Error() {
				t.Errorf("Cause returned %q, want %q", got, tt.cause)
			}
		})
	}
}
