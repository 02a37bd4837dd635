package rpc

import (
	"bufio"
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"strings"
	"time"
)

// DefaultMaxReply is the default of ClientConfig.MaxReply, in bytes.
const DefaultMaxReply = 256 << 20

// maxPreallocation limits the bytes that are allocated in advance on the basis of a response's Content-Length.
const maxPreallocation = 4 << 20

// dialTimeout limits the time to connect, and separately the time for the TLS handshake.
const dialTimeout = 10 * time.Second

// ErrReplyTooLarge is wrapped by the error of a call whose response is larger than ClientConfig.MaxReply.
var ErrReplyTooLarge = errors.New("reply is too large")

// A StatusError reports that the server responded with an HTTP status other than 200.
type StatusError struct {
	// Code is the HTTP status code.
	Code int
	// Status is the status as the server sent it, such as "401 Unauthorized".
	Status string
	// Message is the first line of the response body if the body is plain text, and "" otherwise.
	Message string
}

// maxStatusMessage limits StatusError.Message, in bytes.
const maxStatusMessage = 512

// readStatusMessage returns the first line of a plain-text error response, or "" for other content types.
func readStatusMessage(response *http.Response) string {
	if !strings.HasPrefix(response.Header.Get("Content-Type"), "text/plain") {
		return ""
	}
	// The error is ignored because an incomplete line is still useful.
	line, _ := bufio.NewReader(io.LimitReader(response.Body, maxStatusMessage)).ReadString('\n')
	return strings.TrimSpace(line)
}

// Error implements error.
func (e *StatusError) Error() string { return "http status " + e.Status }

// ClientConfig holds the address, the credentials and the options of a [Client]. Only URL is required.
type ClientConfig struct {
	// URL is the server's address, written like serverurl in supervisord.conf: http://host:port,
	// https://host:port or unix:///path/of/the.sock. It may contain user:password@ before the host or the
	// socket path. Requests go to [Path] unless an http or https URL has its own path.
	URL string
	// User and Password are sent with HTTP basic authentication. Credentials in the URL take precedence.
	User     string
	Password string
	// TLS configures https connections. If it is nil, Go's default configuration is used.
	TLS *tls.Config
	// MaxReply limits the size of a response, in bytes. Zero means [DefaultMaxReply].
	MaxReply int64
	// Reserve, if not nil, is called with the memory in bytes that a large response will need, before the
	// response is read. If it returns an error, the call fails. A proxy can set it to [Table.Reserve].
	Reserve func(ctx context.Context, n int64) error
	// Prepare, if not nil, is called before each request is sent. It may add headers, such as a signature of
	// the body.
	Prepare func(r *http.Request, body []byte) error
	// Dial, if not nil, opens the connections to an http or https server instead of a [net.Dialer].
	Dial func(ctx context.Context, network, address string) (net.Conn, error)
}

// A Client calls the XML-RPC methods of one server. [Client.Call] calls any method by name, and methods such as
// [Client.GetProcessInfo] wrap the common calls with typed results.
//
// A Client is safe for concurrent use, and reuses its connections.
type Client struct {
	config ClientConfig
	// url is the http or https URL of the requests, without credentials. For a Unix socket its host is
	// localhost.
	url  string
	http *http.Client
}

// NewClient returns a client for the server at config.URL. It does not connect until the first call.
func NewClient(config ClientConfig) (*Client, error) {
	dialer := &net.Dialer{Timeout: dialTimeout}
	transport := &http.Transport{
		DialContext:         dialer.DialContext,
		TLSClientConfig:     config.TLS,
		TLSHandshakeTimeout: dialTimeout,
		DisableCompression:  true,
		MaxIdleConnsPerHost: 4,
		IdleConnTimeout:     90 * time.Second,
	}
	if config.Dial != nil {
		transport.DialContext = config.Dial
	}
	c := &Client{config: config, http: &http.Client{Transport: transport, CheckRedirect: noRedirect}}
	if c.config.MaxReply == 0 {
		c.config.MaxReply = DefaultMaxReply
	}
	address, socket, err := splitURL(config.URL)
	if err != nil {
		return nil, fmt.Errorf("server url: %w", err)
	}
	if socket != "" {
		transport.DialContext = func(ctx context.Context, _, _ string) (net.Conn, error) {
			return dialer.DialContext(ctx, "unix", socket)
		}
	}
	if address.User != nil {
		c.config.User = address.User.Username()
		c.config.Password, _ = address.User.Password()
		address.User = nil
	}
	c.url = address.String()
	return c, nil
}

// splitURL returns the HTTP URL for requests and, for a unix:// URL, the path of the socket.
func splitURL(text string) (address *url.URL, socket string, err error) {
	if rest, ok := strings.CutPrefix(text, "unix://"); ok {
		// As in Supervisor, the socket path is used literally. Only the user and the password are
		// percent-decoded.
		credentials := ""
		if at := strings.Index(rest, "@/"); at >= 0 && rest[0] != '/' {
			credentials = rest[:at+1]
			rest = rest[at+1:]
		}
		if rest == "" || rest == "/" {
			return nil, "", errors.New("unix:// needs the path of a socket")
		}
		socket = rest
		text = "http://" + credentials + "localhost"
	}
	address, err = url.Parse(text)
	if err != nil {
		return nil, "", errors.New("is malformed") // The parser's error would reveal the password.
	}
	if (address.Scheme != "http" && address.Scheme != "https") || address.Host == "" {
		return nil, "", fmt.Errorf("%s must have the form http://host, https://host or unix:///path", address.Redacted())
	}
	if address.Path == "" || address.Path == "/" {
		address.Path = Path
	}
	return address, socket, nil
}

// noRedirect keeps the HTTP client from following redirects, so that a call is never repeated at another
// address.
func noRedirect(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }

// Call calls the named method with args, and stores the result in the variable that out points to, as [Assign]
// does. If out is nil, the result is discarded. The call is abandoned when ctx is canceled.
//
// If the server returns a fault, the error wraps a [*Fault]. If the HTTP status is not 200, the error wraps a
// [*StatusError].
func (c *Client) Call(ctx context.Context, method string, out any, args ...any) error {
	body, err := EncodeCall(method, args...)
	if err != nil {
		return fmt.Errorf("call %s: %w", method, err)
	}
	reply, err := c.post(ctx, body)
	if err != nil {
		return fmt.Errorf("call %s: %w", method, err)
	}
	if err := decodeInto(out, reply); err != nil {
		return fmt.Errorf("call %s: %w", method, err)
	}
	return nil
}

// post sends one request and returns the body of the response.
func (c *Client) post(ctx context.Context, body []byte) ([]byte, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodPost, c.url, bytes.NewReader(body))
	if err != nil {
		return nil, err
	}
	r.Header.Set("Content-Type", "text/xml")
	r.Header.Set("Accept", "text/xml")
	if c.config.User != "" || c.config.Password != "" {
		r.SetBasicAuth(c.config.User, c.config.Password)
	}
	if c.config.Prepare != nil {
		if err := c.config.Prepare(r, body); err != nil {
			return nil, err
		}
	}
	response, err := c.http.Do(r)
	if err != nil {
		return nil, err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return nil, &StatusError{
			Code:    response.StatusCode,
			Status:  response.Status,
			Message: readStatusMessage(response),
		}
	}
	if n := response.ContentLength; c.config.Reserve != nil && (n < 0 || n > maxUncounted) {
		// Twice the length is reserved: once for the response body and once for the decoded value.
		if n < 0 || 2*n > maxReservedForLarge {
			n = maxReservedForLarge / 2
		}
		if err := c.config.Reserve(ctx, 2*n); err != nil {
			return nil, err
		}
	}
	var reply bytes.Buffer
	reply.Grow(int(min(max(response.ContentLength, 0), maxPreallocation)) + bytes.MinRead)
	if _, err := reply.ReadFrom(io.LimitReader(response.Body, c.config.MaxReply+1)); err != nil {
		return nil, err
	}
	if int64(reply.Len()) > c.config.MaxReply {
		return nil, fmt.Errorf("%w: the limit is %s", ErrReplyTooLarge, formatSize(c.config.MaxReply))
	}
	return reply.Bytes(), nil
}

// Close closes the client's idle connections. It does not interrupt calls in progress.
func (c *Client) Close() { c.http.CloseIdleConnections() }
