package client

import (
	"errors"
	"net/url"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/rpc"
)

// ErrInvalidURL means that the URL of an Endpoint is malformed or has an unsupported scheme.
var ErrInvalidURL = errors.New("invalid server URL")

// baseURL is the URL below which a daemon has its routes.
type baseURL struct {
	url.URL
	// socket is the path of a Unix socket, or "" for TCP.
	socket string
}

// parseBaseURL parses a URL that is written like the option serverurl.
func parseBaseURL(text string) (baseURL, error) {
	var socket string
	if rest, ok := strings.CutPrefix(text, "unix://"); ok {
		// As in Supervisor, the path is used literally. Only the user and the password are percent-decoded.
		start := 0
		if !strings.HasPrefix(rest, "/") {
			start = strings.Index(rest, "@/") + 1
		}
		socket = rest[start:]
		if socket == "" || socket == "/" {
			return baseURL{}, ErrInvalidURL
		}
		text = "http://" + rest[:start] + "localhost"
	}
	parsed, err := url.Parse(text)
	if err != nil || parsed.Host == "" || parsed.Scheme != "http" && parsed.Scheme != "https" {
		return baseURL{}, ErrInvalidURL // The parser's error would reveal the password.
	}
	return baseURL{URL: *parsed, socket: socket}, nil
}

// pathPrefix returns the part of a base URL's path that precedes all routes. The URL may end in /RPC2.
func pathPrefix(path string) string {
	return strings.TrimSuffix(strings.TrimRight(path, "/"), rpc.Path)
}

// resolve returns the URL for the path and the query of a route, without credentials. An empty path means b itself.
func (b baseURL) resolve(route *url.URL) *url.URL {
	resolved := b.URL
	resolved.User = nil
	if route.Path != "" {
		resolved.Path = pathPrefix(b.Path) + route.Path
		resolved.RawPath = pathPrefix(b.EscapedPath()) + route.EscapedPath()
	}
	resolved.RawQuery = strings.Trim(b.RawQuery+"&"+route.RawQuery, "&")
	return &resolved
}

// CheckURL returns ErrInvalidURL if no request can be sent to the endpoint.
func (e Endpoint) CheckURL() error {
	if e.Cluster != nil {
		return nil
	}
	_, err := parseBaseURL(e.URL)
	return err
}

// IsWebSite reports whether the URL has a path prefix or the port of a web server. It then names a reverse proxy, and
// the nodes' own addresses may mean other hosts to the client.
func (e Endpoint) IsWebSite() bool {
	base, err := parseBaseURL(e.URL)
	return err == nil && base.socket == "" &&
		(pathPrefix(base.Path) != "" || slices.Contains([]string{"", "80", "443"}, base.Port()))
}

// mayNameRPCRoute reports whether the path of the URL may be a proxy's own name for /RPC2, instead of a prefix.
func (e Endpoint) mayNameRPCRoute() bool {
	base, err := parseBaseURL(e.URL)
	return err == nil && pathPrefix(base.Path) != "" && !strings.HasSuffix(base.Path, rpc.Path)
}
