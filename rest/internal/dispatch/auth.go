package dispatch

import (
	"errors"
	"fmt"
	"log/slog"
	"net"
	"net/http"
	"net/netip"
	"os"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/access/listener/loglimit"
	"github.com/supvisors/supvisors/internal/access/listener/peercred"
	"github.com/supvisors/supvisors/rest/internal/door"
	"github.com/supvisors/supvisors/rest/internal/respond"
)

// An Authenticator identifies the clients of an API by their key, their password or their local user ID.
type Authenticator struct {
	*respond.Reader
	policy door.Door
	log    *slog.Logger

	warnings loglimit.Limiter
}

// New returns an Authenticator that applies policy d. It returns an error if d.Origins contains an invalid
// origin.
func New(d door.Door, log *slog.Logger) (*Authenticator, error) {
	reader, err := respond.NewReader(d.Origins, d.BodyTimeout, log)
	return &Authenticator{Reader: reader, policy: d, log: log}, err
}

// KeyParam is the name of the query parameter that carries the API key.
const KeyParam = "apikey"

// extractKey returns the API key from "?apikey=KEY", "Authorization: ApiKey KEY" or "Authorization: Bearer
// KEY". Without a key, it reports whether the request has other credentials. An empty key counts as no key,
// because scripts send one when their key variable is unset.
func extractKey(r *http.Request) (key string, hasOtherCredentials bool) {
	key = r.URL.Query().Get(KeyParam)
	if key != "" {
		return key, false
	}
	header := strings.TrimSpace(r.Header.Get("Authorization"))
	scheme, key, _ := strings.Cut(header, " ")
	if strings.EqualFold(scheme, "ApiKey") || strings.EqualFold(scheme, "Bearer") {
		return strings.TrimSpace(key), false
	}
	return "", header != ""
}

// Caller authenticates a request and returns the client's permissions:
//
//   - for a request that Door.Known recognizes, reader if the client is read-only, and otherwise all;
//   - for an API key, the result of lookupKey;
//   - for a valid password, all;
//   - for a trusted local client without credentials, local.
//
// The error explains the rejection and how to authenticate. Invalid credentials are rejected even if the client
// would not need any.
func Caller[S any](
	a *Authenticator, r *http.Request, lookupKey func(key string) (S, bool), all, reader, local S,
) (permissions S, err error) {
	if a.policy.Known != nil {
		switch known, readOnly := a.policy.Known(r); {
		case known && readOnly:
			return reader, nil
		case known:
			return all, nil
		}
	}
	key, hasOtherCredentials := extractKey(r)
	if key != "" {
		permissions, known := lookupKey(key)
		if !known {
			err = errors.New("this key is not valid for this API; " + keyHint)
		}
		return permissions, err
	}
	if hasOtherCredentials {
		if user, password, given := r.BasicAuth(); given && a.policy.Login != nil && a.policy.Login(user, password) {
			return all, nil
		}
		return permissions, errors.New("these credentials are not known here; " + keyHint)
	}
	if reason := a.untrustedReason(r); reason != "" {
		return permissions, errors.New(keyHint + reason)
	}
	return local, nil
}

// keyHint is the part of an error message that explains how to send an API key.
const keyHint = "send a key as ?apikey=KEY or Authorization: Bearer KEY; " +
	"the files global.key and read.key in the state directory each contain a key"

// untrustedReason returns "" if a request may proceed without credentials. That requires a connection from root
// or the daemon's user, over a Unix socket or, with TrustLoopback, over loopback. Otherwise it returns the text
// to append to keyHint, which is only a period if there is nothing more to explain.
func (a *Authenticator) untrustedReason(r *http.Request) string {
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr); !ok || local.Network() != "unix" {
		remote, err := netip.ParseAddrPort(r.RemoteAddr)
		switch {
		case !a.policy.TrustLoopback || a.policy.Asks != nil && a.policy.Asks() || err != nil ||
			!remote.Addr().Unmap().IsLoopback():
			return "."
		case !isTrustedHost(r.Host, a.policy.Hosts):
			return ". Without a key, the URL must name the host by its address, localhost or one of allowed_hosts."
		}
	}
	if Forwarded(r) {
		return ". Requests through a proxy need a key."
	}
	uid, err := peercred.User(r)
	switch {
	case err != nil:
		a.warnings.Warn(a.log, "caller is not trusted", "error", err)
		return ". A key is required, because the daemon cannot identify the local user who sent the request."
	case uid != 0 && uid != os.Geteuid():
		return fmt.Sprintf(
			". On this machine, only root and the user of the daemon need no key, but the request came from user %d.",
			uid)
	}
	return ""
}

// proxyHeaders lists the headers, other than X-Forwarded-*, that reveal that a proxy forwarded a request.
var proxyHeaders = []string{"Forwarded", "Via", "X-Real-Ip", "X-Client-Ip", "X-Cluster-Client-Ip",
	"X-Original-Forwarded-For", "X-Original-Host",
	"X-Envoy-External-Address", "X-Proxyuser-Ip", "Client-Ip", "True-Client-Ip", "Cf-Connecting-Ip", "Fastly-Client-Ip"}

// Forwarded reports whether the request has a header that proxies add.
func Forwarded(r *http.Request) bool {
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Forwarded") || slices.Contains(proxyHeaders, name) {
			return true
		}
	}
	return false
}

// isTrustedHost reports whether a Host header is safe from DNS rebinding. An empty header is safe, because
// browsers always send a host.
func isTrustedHost(hostport string, hosts []string) bool {
	host, _, err := net.SplitHostPort(hostport)
	if err != nil {
		host = strings.Trim(hostport, "[]")
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	return host == "" || host == "localhost" || net.ParseIP(host) != nil || slices.Contains(hosts, host)
}
