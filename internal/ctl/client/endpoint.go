package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"strings"
	"time"

	"github.com/supvisors/supvisors/rpc"
)

// Endpoint is the address of a server and the credentials for it. An Endpoint holds no connection, and is safe for
// concurrent use.
type Endpoint struct {
	// URL begins with http://, https:// or unix://.
	URL string
	// Username and Password are sent with HTTP basic authentication.
	Username, Password string
	// CACerts is the path of a PEM file with the certificate authorities for https. If it is empty, the authorities
	// of the system are trusted.
	CACerts string
	// UserAgent replaces the default User-Agent header, unless it is empty.
	UserAgent string
}

// ErrInvalidURL means that the URL of an Endpoint is malformed or has an unsupported scheme.
var ErrInvalidURL = errors.New("invalid server URL")

// NewRPCClient returns an XML-RPC client for the server. It does not connect yet.
func (e Endpoint) NewRPCClient() (*rpc.Client, error) {
	trust, err := e.tlsConfig()
	if err != nil {
		return nil, err
	}
	client, err := rpc.NewClient(rpc.ClientConfig{
		URL: e.URL, User: e.Username, Password: e.Password, TLS: trust,
		Prepare: func(r *http.Request, _ []byte) error {
			e.setUserAgent(r)
			return nil
		},
	})
	if err != nil {
		return nil, ErrInvalidURL
	}
	return client, nil
}

func (e Endpoint) setUserAgent(r *http.Request) {
	if e.UserAgent != "" {
		r.Header.Set("User-Agent", e.UserAgent)
	}
}

// CallJSON calls an RPC method through the daemon's JSON route, and stores the result in out, which may be nil.
// Unlike XML, JSON can carry control characters.
func (e Endpoint) CallJSON(ctx context.Context, method string, out any, args ...any) error {
	body, err := rpc.AppendJSON(nil, append([]any{}, args...))
	if err != nil {
		return err
	}
	response, err := e.Fetch(ctx, http.MethodPost, "/rpc/"+method, bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Close()
	data, err := io.ReadAll(response)
	if err != nil {
		return err
	}
	value, err := rpc.ParseJSON(data)
	if err != nil || out == nil {
		return err
	}
	return rpc.Assign(out, value)
}

// send makes a request on a connection of its own. The body of a PUT is a file, and is sent only if the server wants it. Any other body is JSON.
func (e Endpoint) Send(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	trust, err := e.tlsConfig()
	if err != nil {
		return nil, err
	}
	transport, base := streamTransport(e.URL)
	transport.TLSClientConfig = trust
	transport.DisableKeepAlives = true
	request, err := http.NewRequestWithContext(ctx, method, base+path, body)
	if err != nil {
		return nil, err
	}
	if method == http.MethodPut {
		transport.ExpectContinueTimeout = time.Minute
		request.Header.Set("Expect", "100-continue")
		request.ContentLength = remainingSize(body)
		if upload, ok := body.(*ProgressReader); ok {
			request.ContentLength = upload.size
		}
	} else if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	e.setUserAgent(request)
	if e.Password != "" {
		request.SetBasicAuth(e.Username, e.Password)
	}
	return (&http.Client{Transport: transport}).Do(request)
}

// fetch returns the body of an answer. A refusal with a message is that error.
func (e Endpoint) Fetch(ctx context.Context, method, path string, body io.Reader) (io.ReadCloser, error) {
	response, err := e.Open(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// open is fetch with the whole answer.
func (e Endpoint) Open(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	response, err := e.Send(ctx, method, path, body)
	if err != nil || response.StatusCode == http.StatusOK {
		return response, err
	}
	defer response.Body.Close()
	var refusal struct {
		Message string `json:"message"`
		Code    int    `json:"code"`
	}
	switch err := json.NewDecoder(response.Body).Decode(&refusal); {
	case err == nil && refusal.Code != 0:
		return nil, &rpc.Fault{Code: refusal.Code, Text: refusal.Message}
	case err == nil && refusal.Message != "":
		return nil, errors.New(refusal.Message)
	}
	return nil, &rpc.StatusError{Code: response.StatusCode, Status: response.Status}
}

// streamTransport returns a transport that reaches the server, and the URL that its paths are added to.
func streamTransport(serverURL string) (*http.Transport, string) {
	socket, ok := strings.CutPrefix(serverURL, "unix://")
	if !ok {
		return &http.Transport{}, strings.TrimRight(serverURL, "/")
	}
	return &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}, "http://localhost"
}
