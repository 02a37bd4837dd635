package proxy

import (
	"cmp"
	"net"
	"net/http"
	"slices"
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

// isRedirectHeld reports whether the ingress must serve the request instead of redirecting it, because the redirect's
// target has no certificate yet. l may be nil. A proxy that terminates TLS has its own certificates, so requests from
// such a proxy are always redirected.
func (x *exchange) isRedirectHeld(routes *routes, l *location) bool {
	switch config := x.proxy.config; {
	case l == nil || l.redirectTo == "" || !slices.Contains(routes.held, x.resource.name):
		return false
	case x.isHop, x.in.TLS != nil: // For a hop, the visitor's node has decided.
		return true
	default:
		return config.HasHTTPS && x.origin.scheme == "http" && (!l.isPlain || len(config.TrustedProxies) == 0)
	}
}

// forwardInPlaceOf routes the request as if it were for another name. The program gets the visitor's Host.
func (x *exchange) forwardInPlaceOf(routes *routes, name string) {
	x.resource.name = name
	l := routes.find(x.resource)
	if l == nil {
		x.answerStatus(http.StatusNotFound)
		return
	}
	x.program = l.program
	x.forward(routes.appCount)
}

// portOf returns the port in a Host header, or "".
func portOf(host string) string {
	_, port, _ := net.SplitHostPort(host) // After an error, port is empty.
	if _, err := strconv.ParseUint(port, 10, 16); err != nil {
		return ""
	}
	return port
}
