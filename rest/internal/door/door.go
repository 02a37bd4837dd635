package door

import (
	"net/http"
	"time"
)

// Door is the authentication policy of an API. The zero value admits clients with a valid key. On a Unix socket
// it also admits root and the user that runs this process.
type Door struct {
	// Login reports whether a user name and password are valid. A client that logs in this way has full access.
	// If Login is nil, no password is accepted.
	Login func(user, password string) bool
	// Known reports whether an outer handler has already authenticated the request, and whether that client has
	// read-only access. If Known is nil, no request counts as authenticated.
	Known func(r *http.Request) (known, readOnly bool)
	// TrustLoopback admits root and the user that runs this process without a key when they connect over the
	// loopback interface (option trust_loopback). To prevent DNS rebinding, the Host header must be an IP
	// address, localhost or one of Hosts.
	//
	// Other local users are not trusted. That includes a proxy that runs as its own user, and a proxy that runs
	// as root and sends a forwarding header.
	TrustLoopback bool
	// Asks reports whether TrustLoopback is currently suspended, so that local clients need credentials too. If
	// Asks is nil, it is never suspended.
	Asks func() bool
	// Hosts lists the additional host names, in lower case, that TrustLoopback accepts (option allowed_hosts).
	Hosts []string
	// Origins lists the other web origins that may send state-changing requests, such as
	// https://ops.example.com (option cors_origins).
	Origins []string
	// BodyTimeout limits the time to read a request body. Slower clients get status 408. Zero means 30 seconds.
	BodyTimeout time.Duration
}
