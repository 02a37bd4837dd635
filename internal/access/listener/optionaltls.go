package listener

import (
	"crypto/tls"
	"net"
	"net/http"
)

// ClientTLSOptions returns the options of a port that shows the certificate of server to HTTP clients, and that no
// peer uses. It returns nil if server is nil.
func ClientTLSOptions(server *tls.Config) *TLSOptions {
	if server == nil {
		return nil
	}
	server = server.Clone()
	server.ClientAuth = tls.NoClientCert
	server.NextProtos = []string{"http/1.1"} // WebSockets and the limits on connections need HTTP/1.1.
	return &TLSOptions{TLS: server}
}

// HTTPListener returns the HTTP outlet as a listener whose Close method closes the whole Split.
func (s *Split) HTTPListener() net.Listener { return httpListener{Listener: s.HTTP, split: s} }

type httpListener struct {
	net.Listener
	split *Split
}

func (l httpListener) Close() error { return l.split.Close() }

// RequireTLSForRemote rejects requests from other hosts that do not use TLS.
func RequireTLSForRemote(h http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.TLS == nil && !isLocalRequest(r) {
			http.Error(w,
				"this port requires TLS: use https://, or set plain_http=true in its [inet_http_server] section",
				http.StatusForbidden)
			return
		}
		h.ServeHTTP(w, r)
	})
}

// isLocalRequest reports whether a request comes from this host.
func isLocalRequest(r *http.Request) bool {
	host, _, err := net.SplitHostPort(r.RemoteAddr)
	ip := net.ParseIP(host)
	if err != nil || ip == nil {
		return false
	}
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(*net.TCPAddr); ip.IsLoopback() ||
		ok && local.IP.Equal(ip) {
		return true
	}
	own, err := net.InterfaceAddrs()
	if err != nil {
		return false
	}
	for _, a := range own {
		if network, ok := a.(*net.IPNet); ok && network.IP.Equal(ip) {
			return true
		}
	}
	return false
}
