package proxy

import (
	"crypto/tls"
	"net/http"
)

// This file holds what only release 0.7 needs. That release uses "Expect: 100-continue" instead of waitsHeader.

// hopProtocols is the ALPN list for connections between ingresses. Release 0.7 has no such list, so a connection
// without a negotiated protocol leads to a peer with that release.
var hopProtocols = []string{"http/1.1"}

// expectFor07 replaces waitsHeader with the Expect header if the peer runs release 0.7.
func expectFor07(c *conn, header http.Header) {
	if c.Conn.(*tls.Conn).ConnectionState().NegotiatedProtocol == "" {
		header.Del(waitsHeader)
		header.Set("Expect", "100-continue")
	}
}

// waitsAs07 reports whether a peer with release 0.7 waits for 100 Continue.
func waitsAs07(r *http.Request) bool { return r.Header.Get("Expect") != "" }
