package client

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"maps"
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
	// Cluster, unless it is nil, carries the requests. URL, the credentials and CACerts are then unused.
	Cluster *Cluster
}

// ErrInvalidURL means that the URL of an Endpoint is malformed or has an unsupported scheme.
var ErrInvalidURL = errors.New("invalid server URL")

// NewRPCClient returns an XML-RPC client for the server. It does not connect yet. With a Cluster, use CallXML.
func (e Endpoint) NewRPCClient() (*rpc.Client, error) {
	tlsConfig, err := e.tlsConfig()
	if err != nil {
		return nil, err
	}
	client, err := rpc.NewClient(rpc.ClientConfig{
		URL: e.URL, User: e.Username, Password: e.Password, TLS: tlsConfig,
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

// CallXML calls an RPC method with XML-RPC, and stores the result in out, which may be nil.
func (e Endpoint) CallXML(ctx context.Context, method string, out any, args ...any) error {
	body, err := rpc.EncodeCall(method, args...)
	if err != nil {
		return err
	}
	response, err := e.send(ctx, http.MethodPost, rpc.Path, http.Header{"Content-Type": {"text/xml"}}, bytes.NewReader(body))
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return readError(response)
	}
	data, err := io.ReadAll(response.Body)
	if err != nil {
		return err
	}
	value, err := rpc.DecodeReply(data)
	if err != nil || out == nil {
		return err
	}
	return rpc.Assign(out, value)
}

// Send makes an HTTP request on a new connection. The body of a PUT is a file, which is sent only after the server
// has responded with "100 Continue". Any other body must be JSON.
func (e Endpoint) Send(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	return e.send(ctx, method, path, nil, body)
}

// RequestUpgrade sends a GET request whose headers ask for another protocol. After status 101, the body of the response
// is the connection.
func (e Endpoint) RequestUpgrade(ctx context.Context, path string, header http.Header) (*http.Response, error) {
	return e.send(ctx, http.MethodGet, path, header, nil)
}

func (e Endpoint) send(ctx context.Context, method, path string, h http.Header, body io.Reader) (*http.Response, error) {
	tlsConfig, err := e.tlsConfig()
	if err != nil {
		return nil, err
	}
	transport, base := streamTransport(e.URL)
	if e.Cluster != nil {
		base = clusterURL
	}
	transport.TLSClientConfig = tlsConfig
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
	maps.Copy(request.Header, h)
	e.setUserAgent(request)
	if e.Cluster != nil {
		return e.Cluster.RoundTrip(request) // Unlike an http.Client, this follows no redirect.
	}
	if e.Password != "" {
		request.SetBasicAuth(e.Username, e.Password)
	}
	return (&http.Client{Transport: transport}).Do(request)
}

// Fetch is like Open, but returns only the body of the response.
func (e Endpoint) Fetch(ctx context.Context, method, path string, body io.Reader) (io.ReadCloser, error) {
	response, err := e.Open(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

// Open is like Send, but converts any status other than 200 into an error: an *rpc.Fault or a plain error if the
// JSON body has a code or a message, and otherwise an *rpc.StatusError.
func (e Endpoint) Open(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	response, err := e.Send(ctx, method, path, body)
	if err != nil || response.StatusCode == http.StatusOK {
		return response, err
	}
	defer response.Body.Close()
	return nil, readError(response)
}

// readError converts a response whose status is not 200 into an error.
func readError(response *http.Response) error {
	var errorBody struct {
		Message string `json:"message"`
		Code    int    `json:"code"`
	}
	switch err := json.NewDecoder(response.Body).Decode(&errorBody); {
	case err == nil && errorBody.Code != 0:
		return &rpc.Fault{Code: errorBody.Code, Text: errorBody.Message}
	case err == nil && errorBody.Message != "":
		return errors.New(errorBody.Message)
	}
	return &rpc.StatusError{Code: response.StatusCode, Status: response.Status}
}

// streamTransport returns an HTTP transport for the server, and the base URL for requests.
func streamTransport(serverURL string) (*http.Transport, string) {
	socket, ok := strings.CutPrefix(serverURL, "unix://")
	if !ok {
		return &http.Transport{}, strings.TrimRight(serverURL, "/")
	}
	return &http.Transport{DialContext: func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}}, "http://localhost"
}
