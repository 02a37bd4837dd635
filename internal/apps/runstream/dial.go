package runstream

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"time"

	"github.com/coder/websocket"

	"github.com/supvisors/supvisors/rpc"
)

// HandshakeTimeout limits the opening of a WebSocket, and the wait for its Start frame.
const HandshakeTimeout = 30 * time.Second

// An Opener sends a GET request with the given headers to a node. It adds the address and the credentials.
type Opener func(context.Context, http.Header) (*http.Response, error)

// RoundTrip implements http.RoundTripper.
func (open Opener) RoundTrip(r *http.Request) (*http.Response, error) {
	return open(r.Context(), r.Header)
}

// Dial opens a WebSocket to a node. If the node asks for a login, the error is an *rpc.StatusError.
func Dial(ctx context.Context, open Opener) (*websocket.Conn, *http.Response, error) {
	ctx, cancel := context.WithTimeout(ctx, HandshakeTimeout)
	defer cancel()
	var openErr error // The error of websocket.Dial would name the placeholder URL.
	transport := Opener(func(ctx context.Context, header http.Header) (response *http.Response, _ error) {
		response, openErr = open(ctx, header)
		return response, openErr
	})
	options := &websocket.DialOptions{HTTPClient: &http.Client{Transport: transport}}
	socket, response, err := websocket.Dial(ctx, "ws://placeholder.invalid", options)
	switch {
	case openErr != nil:
		return nil, nil, openErr
	case response != nil && response.StatusCode != http.StatusSwitchingProtocols:
		return nil, nil, explainRefusal(response)
	}
	return socket, response, err
}

func explainRefusal(response *http.Response) error {
	status := &rpc.StatusError{Code: response.StatusCode, Status: response.Status}
	switch response.StatusCode {
	case http.StatusUnauthorized:
		return status
	case http.StatusNotFound:
		return fmt.Errorf("the server does not support the command run (%s): upgrade it", response.Status)
	case http.StatusUpgradeRequired:
		return errors.New("the request did not arrive as a WebSocket: let the proxy pass the header Upgrade")
	}
	var body struct {
		Message string `json:"message"`
	}
	if json.NewDecoder(response.Body).Decode(&body) == nil && body.Message != "" {
		return errors.New(body.Message)
	}
	return status
}
