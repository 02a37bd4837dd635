package client

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	"github.com/supvisors/supvisors/rpc"
)

// dialTimeout limits the time to connect to a server, and separately the time for the TLS handshake.
const dialTimeout = 10 * time.Second

// Endpoint is the address of a server and the credentials for it. It is safe for concurrent use.
type Endpoint struct {
	// URL begins with http://, https:// or unix://. Its path prefixes all routes. Its credentials take precedence.
	URL string
	// Username and Password are sent with HTTP basic authentication.
	Username, Password string
	// CACerts is the path of a PEM file with the certificate authorities for https. If it is empty, the authorities
	// of the system are trusted.
	CACerts string
	// UserAgent replaces the default User-Agent header, unless it is empty.
	UserAgent string
	// Transport carries the requests to URL. Endpoints that share it must have the same CACerts.
	Transport *Transport
	// Cluster, unless it is nil, carries the requests. URL, the credentials, CACerts and Transport are then unused.
	Cluster *Cluster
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
	data, err := readReply(response)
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
	header := http.Header{"Content-Type": {"text/xml"}, "Accept": {"text/xml"}}
	response, err := e.send(ctx, http.MethodPost, rpc.Path, header, bytes.NewReader(body))
	if err == nil && response.StatusCode == http.StatusNotFound && e.mayNameRPCRoute() {
		response.Body.Close()
		response, err = e.send(ctx, http.MethodPost, "", header, bytes.NewReader(body))
	}
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return readXMLError(response)
	}
	data, err := readReply(response.Body)
	if err != nil {
		return err
	}
	value, err := rpc.DecodeReply(data)
	if _, isFault := errors.AsType[*rpc.Fault](err); err != nil && !isFault {
		return fmt.Errorf("%w: %w", errNotXMLRPC, err)
	}
	if e.Cluster == nil {
		e.Transport.verified.Store(e.URL, true)
	}
	if err != nil || out == nil {
		return err
	}
	return rpc.Assign(out, value)
}

// Send makes an HTTP request. The body of a PUT is a file, which is sent only after the server has responded with
// "100 Continue". Any other body must be JSON. A redirect or another server's page yields ErrForeignResponse.
func (e Endpoint) Send(ctx context.Context, method, path string, body io.Reader) (*http.Response, error) {
	return e.sendVerified(ctx, method, path, nil, body)
}

// Put is like Fetch for the upload of a file, with further headers.
func (e Endpoint) Put(ctx context.Context, path string, header http.Header, body io.Reader) (io.ReadCloser, error) {
	response, err := e.OpenWithHeader(ctx, http.MethodPut, path, header, body)
	if err != nil {
		return nil, err
	}
	return response.Body, nil
}

func (e Endpoint) sendVerified(
	ctx context.Context, method, path string, header http.Header, body io.Reader,
) (*http.Response, error) {
	response, err := e.send(ctx, method, path, header, body)
	if err != nil || response.StatusCode != http.StatusOK {
		return response, err
	}
	if err := e.verifyServer(ctx); err != nil {
		response.Body.Close()
		return nil, err
	}
	return response, nil
}

// RequestUpgrade sends a GET request whose headers ask for another protocol. After status 101, the body of the response
// is the connection.
func (e Endpoint) RequestUpgrade(ctx context.Context, path string, header http.Header) (*http.Response, error) {
	return e.send(ctx, http.MethodGet, path, header, nil)
}

func (e Endpoint) send(ctx context.Context, method, path string, h http.Header, body io.Reader) (*http.Response, error) {
	request, err := http.NewRequestWithContext(ctx, method, path, body)
	if err != nil {
		return nil, err
	}
	if method == http.MethodPut {
		request.Header.Set("Expect", "100-continue")
		request.ContentLength = remainingSize(body)
		if upload, ok := body.(*ProgressReader); ok {
			request.ContentLength = upload.size
		}
	} else if body != nil {
		request.Header.Set("Content-Type", "application/json")
	}
	maps.Copy(request.Header, h)
	if e.UserAgent != "" {
		request.Header.Set("User-Agent", e.UserAgent)
	}
	route := request.URL.Path
	response, err := e.roundTrip(request)
	if err != nil {
		return nil, err
	}
	if err := checkResponse(route, response); err != nil {
		response.Body.Close()
		return nil, err
	}
	return response, nil
}

// roundTrip adds the address and the credentials to a request, and sends it.
func (e Endpoint) roundTrip(r *http.Request) (*http.Response, error) {
	if e.Cluster != nil {
		return e.Cluster.RoundTrip(r)
	}
	base, err := parseBaseURL(e.URL)
	if err != nil {
		return nil, err
	}
	if base.User != nil {
		e.Username = base.User.Username()
		e.Password, _ = base.User.Password()
	}
	if e.Username != "" || e.Password != "" {
		r.SetBasicAuth(e.Username, e.Password)
	}
	// Supervisor holds a log stream back if the request has "Connection: close". On routes that it lacks, it does not
	// read the body, which would spoil the connection.
	mayReuse := r.URL.Path == rpc.Path || r.URL.Path == "/mainlogtail" || strings.HasPrefix(r.URL.Path, "/logtail/")
	response, err := e.Transport.send(destination{base: base, tlsConfig: e.tlsConfig}, r, mayReuse)
	if err != nil {
		return nil, &url.Error{Op: r.Method, URL: r.URL.String(), Err: err}
	}
	return response, nil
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
	return e.OpenWithHeader(ctx, method, path, nil, body)
}

// OpenWithHeader is like Open, with further headers.
func (e Endpoint) OpenWithHeader(
	ctx context.Context, method, path string, header http.Header, body io.Reader,
) (*http.Response, error) {
	response, err := e.sendVerified(ctx, method, path, header, body)
	if err != nil || response.StatusCode == http.StatusOK {
		return response, err
	}
	defer response.Body.Close()
	return nil, readError(response)
}
