package client

import (
	"net/netip"
	"net/url"
	"strings"
)

// IsPrivate reports whether requests to the server use TLS or stay on this host. It resolves no names, because the
// answer could change before the request.
func (e Endpoint) IsPrivate() bool {
	if e.Cluster != nil {
		return e.Cluster.isPrivate()
	}
	if IsHTTPS(e.URL) || strings.HasPrefix(e.URL, "unix://") {
		return true
	}
	parsed, err := url.Parse(e.URL)
	if err != nil {
		return false
	}
	ip, _ := netip.ParseAddr(parsed.Hostname()) // A name yields the zero Addr, which passes neither test.
	return ip.IsLoopback() || ip.IsUnspecified() || strings.EqualFold(parsed.Hostname(), "localhost")
}
