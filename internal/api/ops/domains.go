package ops

import (
	"fmt"
	"net/url"
)

// Domain describes one entry of a program's domain option.
type Domain struct {
	URL string `xmlrpc:"url"`
	// Expires is the Unix time at which the certificate expires, or 0.
	Expires int64 `xmlrpc:"expires"`
	// Problem says why the certificate is missing, about to expire, or to be replaced. It is normally empty.
	Problem string `xmlrpc:"problem"`
	// Port is the port that visitors must add to URL, or 0.
	Port int `xmlrpc:"port,omitempty"`
}

// URLWithPort returns the URL that a visitor opens.
func (d Domain) URLWithPort() string {
	u, err := url.Parse(d.URL)
	if err != nil || d.Port == 0 {
		return d.URL
	}
	u.Host = fmt.Sprintf("%s:%d", u.Host, d.Port)
	return u.String()
}

// AppDomains is the result of ops.await_certificates.
type AppDomains struct {
	Domains []Domain `xmlrpc:"domains"`
	// Terms is the URL of the authority's terms, if the app's last deploy has made the cluster accept them.
	Terms string `xmlrpc:"terms"`
}
