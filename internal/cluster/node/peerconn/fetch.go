package peerconn

import (
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"

	"github.com/supvisors/supvisors/rpc"
)

// A Requester sends signed requests to peers.
type Requester interface {
	Request(ctx context.Context, method, identifier, path string, body []byte) (*http.Response, error)
}

// FetchJSON posts a query to a peer, and decodes at most limit bytes of the response. With a nil query, it sends a GET
// request instead. Every error is a [*RequestError], which wraps an [*rpc.StatusError] if the status is not 200.
func FetchJSON[T any](ctx context.Context, r Requester, identifier, path string, query any, limit int64) (T, error) {
	var response T
	if err := fetchInto(ctx, r, identifier, path, query, limit, &response); err != nil {
		var zero T
		return zero, &RequestError{Node: identifier, Path: path, Err: err}
	}
	return response, nil
}

func fetchInto(ctx context.Context, r Requester, identifier, path string, query any, limit int64, response any) error {
	method := http.MethodGet
	var body []byte
	if query != nil {
		encoded, err := json.Marshal(query)
		if err != nil {
			return err
		}
		method, body = http.MethodPost, encoded
	}
	resp, err := r.Request(ctx, method, identifier, path, body)
	if err != nil {
		return err
	}
	defer resp.Body.Close()
	if resp.StatusCode != http.StatusOK {
		return &rpc.StatusError{Code: resp.StatusCode, Status: resp.Status}
	}
	return json.NewDecoder(io.LimitReader(resp.Body, limit)).Decode(response)
}

// HasStatus reports whether a request has failed because the peer responded with the given HTTP status.
func HasStatus(err error, code int) bool {
	status, ok := errors.AsType[*rpc.StatusError](err)
	return ok && status.Code == code
}
