package peercall

import (
	"context"
	"errors"
	"io"
	"strings"
	"testing"
)

// A cannedClient returns the same body or error for every node.
type cannedClient struct {
	body string
	err  error
}

func (cannedClient) IsSelf(string) bool { return false }

func (c cannedClient) RequestPeer(context.Context, string, string, string, []byte) (io.ReadCloser, error) {
	if c.err != nil {
		return nil, c.err
	}
	return io.NopCloser(strings.NewReader(c.body)), nil
}

func TestErrorNamesNodeAndRequest(t *testing.T) {
	for name, tt := range map[string]struct {
		client cannedClient
		cause  error
	}{
		"truncated response": {client: cannedClient{body: "[1,"}, cause: io.ErrUnexpectedEOF},
		"failed request":     {client: cannedClient{err: io.ErrClosedPipe}, cause: io.ErrClosedPipe},
	} {
		t.Run(name, func(t *testing.T) {
			_, err := Call[string, []int](t.Context(), tt.client, "n2", "/counts", nil, "web")
			want := "request /counts from n2: " + tt.cause.Error()
			if !errors.Is(err, tt.cause) || err.Error() != want {
				t.Errorf("got the error %q, want %q, which wraps its cause", err, want)
			}
		})
	}
}
