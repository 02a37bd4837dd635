package peercall

import (
	"context"
	"encoding/json"
	"io"
	"net/http"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/peerconn"
)

// maxResponseBytes limits the size of a response from another node.
const maxResponseBytes = 32 << 20

// A Client reaches the nodes of a cluster by their nicknames.
type Client interface {
	// IsSelf reports whether a nickname is that of the local node.
	IsSelf(nick string) bool
	// RequestPeer sends a request to another node, and returns the body of the response.
	RequestPeer(ctx context.Context, method, nick, path string, body []byte) (io.ReadCloser, error)
}

// Handler returns a handler that serves f to other nodes with JSON bodies. It sends the response header
// before it calls f, so that f may run for a long time.
func Handler[Q, A any](f func(context.Context, Q) A) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		var q Q
		if err := json.NewDecoder(r.Body).Decode(&q); err != nil {
			http.Error(w, err.Error(), http.StatusBadRequest)
			return
		}
		rc := http.NewResponseController(w)
		_ = rc.SetReadDeadline(time.Time{}) // An error means that the connection has no deadline to clear.
		_ = rc.SetWriteDeadline(time.Time{})
		if rc.Flush() == nil {
			_ = json.NewEncoder(w).Encode(f(r.Context(), q)) // An error means that the caller has disconnected.
		}
	})
}

// Call sends q to an endpoint of a node and decodes the response. For the local node, it calls here directly. Every
// error is a [*peerconn.RequestError].
func Call[Q, A any](
	ctx context.Context, c Client, node, path string, here func(context.Context, Q) A, q Q,
) (response A, err error) {
	if c.IsSelf(node) {
		return here(ctx, q), nil
	}
	if err := post(ctx, c, node, path, q, &response); err != nil {
		return response, &peerconn.RequestError{Node: node, Path: path, Err: err}
	}
	return response, nil
}

func post(ctx context.Context, c Client, node, path string, q, response any) error {
	body, err := json.Marshal(q)
	if err != nil {
		return err
	}
	resp, err := c.RequestPeer(ctx, http.MethodPost, node, path, body)
	if err != nil {
		return err
	}
	defer resp.Close()
	return json.NewDecoder(io.LimitReader(resp, maxResponseBytes)).Decode(response)
}

// CallAll calls several nodes concurrently. Each node appears either in the responses or in the errors.
func CallAll[Q, A any](
	ctx context.Context, c Client, nodes []string, path string, here func(context.Context, Q) A, q Q,
) (map[string]A, map[string]error) {
	responses := map[string]A{}
	failures := map[string]error{}
	var mu sync.Mutex
	var all sync.WaitGroup
	for _, node := range nodes {
		all.Go(func() {
			response, err := Call(ctx, c, node, path, here, q)
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failures[node] = err
			} else {
				responses[node] = response
			}
		})
	}
	all.Wait()
	return responses, failures
}
