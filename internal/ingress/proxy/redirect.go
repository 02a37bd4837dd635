package proxy

import (
	"cmp"
	"net"
	"net/http"
	"strconv"
)

// redirectToName answers a request for a name of the option redirect_from. A request over HTTP goes straight to HTTPS
// if its target requires that.
func (x *exchange) redirectToName(routes *routes, from *location) {
	scheme, host := x.origin.scheme, from.redirectTo
	to := cmp.Or(routes.find(resource{name: host, path: x.resource.path}), from)
	if scheme == "http" && x.proxy.config.HasHTTPS && !to.isPlain {
		scheme = "https"
	} else if port := portOf(x.in.Host); port != "" {
		host += ":" + port
	}
	target := *x.in.URL
	keepRawPath(&target)
	x.w.Header().Set("Location", scheme+"://"+host+target.RequestURI())
	// Browsers would otherwise keep the redirect forever, even after a rollback.
	x.w.Header().Set("Cache-Control", "max-age=3600")
	x.answerStatus(http.StatusPermanentRedirect)
}

// portOf returns the port in a Host header, or "".
func portOf(host string) string {
	_, port, _ := net.SplitHostPort(host) // After an error, port is empty.
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return ""
	}
	return port
}
