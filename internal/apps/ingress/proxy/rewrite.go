package proxy

import (
	"iter"
	"net/http"
	"net/http/httputil"
	"net/netip"
	"net/url"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/http/httpguts"
)

const (
	forwardedPrefix = "X-Forwarded-"
	forwardedFor    = "X-Forwarded-For"
	forwardedHost   = "X-Forwarded-Host"
	forwardedProto  = "X-Forwarded-Proto"
)

// origin is the address of a client, and the scheme that it has used.
type origin struct{ address, scheme string }

func originOf(r *http.Request, trusted []netip.Prefix) origin {
	isTrusted := func(addr netip.Addr) bool {
		return slices.ContainsFunc(trusted, func(p netip.Prefix) bool { return p.Contains(addr) })
	}
	client, scheme := parseAddr(r.RemoteAddr), "http"
	if r.TLS != nil {
		scheme = "https"
	}
	if !isTrusted(client) {
		return origin{address: client.String(), scheme: scheme}
	}
	// Each proxy appends to these headers, so only their ends can be believed.
	for item := range itemsBackward(r.Header[forwardedProto]) {
		if lower := strings.ToLower(item); lower == "http" || lower == "https" {
			scheme = lower
			break
		}
	}
	for item := range itemsBackward(r.Header[forwardedFor]) {
		addr := parseAddr(item)
		if !addr.IsValid() || !isTrusted(client) {
			break
		}
		client = addr
	}
	return origin{address: client.String(), scheme: scheme}
}

// itemsBackward yields the comma-separated items of a header's lines, from the last to the first.
func itemsBackward(lines []string) iter.Seq[string] {
	return func(yield func(string) bool) {
		for _, line := range slices.Backward(lines) {
			for end := len(line); end >= 0; {
				comma := strings.LastIndexByte(line[:end], ',')
				if !yield(strings.TrimSpace(line[comma+1 : end])) {
					return
				}
				end = comma
			}
		}
	}
}

// parseAddr parses an IP address with or without a port. It returns the zero Addr for any other text.
func parseAddr(text string) netip.Addr {
	withPort, err := netip.ParseAddrPort(text)
	addr := withPort.Addr()
	if err != nil {
		addr, _ = netip.ParseAddr(text)
	}
	return addr.Unmap().WithZone("")
}

// isForwardable reports whether the request asks for a path, and can be written as HTTP/1.1. The HTTP/2 server admits
// methods, hosts and targets that cannot.
func isForwardable(r *http.Request) bool {
	isMethodToken := httpguts.ValidHeaderFieldName(r.Method)
	return isMethodToken && r.Method != http.MethodConnect && httpguts.ValidHostHeader(r.Host) &&
		r.URL.Opaque == "" && !strings.Contains(r.RequestURI, " ")
}

// rewrite makes the request that replicas get.
func (o *origin) rewrite(r *httputil.ProxyRequest) {
	r.Out.URL.RawQuery = r.In.URL.RawQuery // ReverseProxy has dropped the parts that it cannot parse.
	keepRawPath(r.Out.URL)
	r.Out.Trailer = nil // Some servers merge trailers into the headers.

	header := r.Out.Header
	for name := range header {
		if isMisleadingHeader(name) {
			delete(header, name)
		}
	}
	delete(header, "Expect") // The ingress answers it.
	if strings.Contains(strings.ToLower(header.Get("Upgrade")), "h2c") {
		// Requests inside such a tunnel would bypass the routes, and could forge the headers below.
		delete(header, "Upgrade")
		delete(header, "Connection")
	}
	header[forwardedFor] = []string{o.address}
	header[forwardedHost] = []string{r.In.Host}
	header[forwardedProto] = []string{o.scheme}
}

var (
	// variableHeaders become variables that a program trusts. gunicorn takes the first three from a local proxy, and
	// Proxy becomes HTTP_PROXY. Only these spellings do harm; a login proxy may well send Remote-User.
	variableHeaders = []string{"SCRIPT_NAME", "PATH_INFO", "REMOTE_USER", "Proxy"}
	// proxyHeaders, and those that begin with forwardedPrefix, are for the ingress and its transport to set.
	proxyHeaders = []string{"Forwarded", "X-Real-IP", "Content-Length", "Transfer-Encoding", replicaHeader, waitsHeader}
)

// isMisleadingHeader reports whether a visitor could use a header to forge a value that the program expects from its
// own server or from a proxy.
func isMisleadingHeader(name string) bool {
	return slices.ContainsFunc(variableHeaders, func(h string) bool { return strings.EqualFold(name, h) }) ||
		slices.ContainsFunc(proxyHeaders, func(h string) bool { return isSpellingOf(name, h) }) ||
		isSpellingOf(name[:min(len(name), len(forwardedPrefix))], forwardedPrefix)
}

// isSpellingOf reports whether a CGI-style server may give two headers the same variable. Such servers ignore case,
// and turn hyphens into underscores. PHP does that with dots too, and others with all punctuation.
func isSpellingOf(name, header string) bool {
	return len(name) == len(header) && strings.EqualFold(strings.Map(punctuationToHyphen, name), header)
}

func punctuationToHyphen(r rune) rune {
	if unicode.IsLetter(r) || unicode.IsDigit(r) {
		return r
	}
	return '-'
}

// keepRawPath makes u.RequestURI return the path as the client has written it. Package url encodes a path anew if it
// has a character such as "|", and thereby turns %2F into a slash.
func keepRawPath(u *url.URL) {
	switch {
	case u.RawPath == "" || u.EscapedPath() == u.RawPath:
	case !strings.HasPrefix(u.RawPath, "//"):
		u.Opaque = u.RawPath
	default:
		// Opaque would take the first segment for a host. So escape those characters, but keep the client's escapes.
		escaped := (&url.URL{Path: u.RawPath}).EscapedPath()
		u.RawPath = strings.ReplaceAll(escaped, "%25", "%")
	}
}
