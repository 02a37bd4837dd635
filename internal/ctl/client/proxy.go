package client

import (
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/ctl/contexts"
)

// ParseProxy parses the URL of an HTTP proxy. Its error does not repeat the text, which may have a password.
func ParseProxy(text string) (*url.URL, error) {
	proxy, err := parseBaseURL(text)
	if err != nil || proxy.socket != "" || proxy.RequestURI() != "/" {
		return nil, errors.New("write the proxy as http://HOST:PORT or https://HOST:PORT, " +
			"with USER:PASSWORD@ before the host if it needs a login")
	}
	return &proxy.URL, nil
}

// CheckAddress returns an error unless address has the form "host:port", or is the URL of a reverse proxy.
func CheckAddress(address string) error {
	if !contexts.IsURL(address) {
		return login.CheckAddress(address)
	}
	if base, err := parseBaseURL(address); err != nil || base.socket != "" || base.User != nil || base.RawQuery != "" {
		return errors.New("write a reverse proxy as https://HOST or https://HOST/PREFIX, without a user or a query")
	}
	return nil
}

// destinationOf returns how to reach an address of the context.
func (c *Cluster) destinationOf(address string) (to destination, err error) {
	known := c.Context()
	to.base.URL = url.URL{Scheme: "https", Host: address}
	if contexts.IsURL(address) {
		to.base, err = parseBaseURL(address)
	} else if known.Login.Trust.PlainHTTP {
		to.base.Scheme = "http"
	}
	if err == nil && known.Proxy != "" {
		to.proxy, err = ParseProxy(known.Proxy)
	}
	host := to.base.Hostname()
	to.tlsConfig = func() (*tls.Config, error) { return c.tlsConfig(host, contexts.IsURL(address)), nil }
	return to, err
}

// isPrivate reports whether requests use TLS or stay on this host.
func (d destination) isPrivate() bool {
	isLocal := func(u *url.URL) bool {
		return login.Trust{PlainHTTP: true}.Allows(net.JoinHostPort(u.Hostname(), u.Port()))
	}
	return d.base.Scheme == "https" || isLocal(&d.base.URL) && (d.proxy == nil || isLocal(d.proxy))
}

// isProxied reports whether requests to an address pass an HTTP proxy or a reverse proxy.
func (c *Cluster) isProxied(address string) bool {
	return c.config.Context.Proxy != "" || contexts.IsURL(address)
}

// isGatewayFailure reports whether a proxy says that it has lost the node. The node's own errors are JSON.
func isGatewayFailure(response *http.Response) bool {
	return (response.StatusCode == http.StatusBadGateway || response.StatusCode == http.StatusGatewayTimeout) &&
		mediaType(response) != "application/json"
}
