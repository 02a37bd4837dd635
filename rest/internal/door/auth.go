// Package door has the common code of the APIs that use keys: it authenticates the client and finds the route.
package door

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
	"time"

	"github.com/supvisors/supvisors/internal/listener/loglimit"
	"github.com/supvisors/supvisors/internal/listener/peercred"
	"github.com/supvisors/supvisors/rest/internal/respond"
)

// Door says which clients are admitted. The zero value admits clients with a key. Through a Unix socket, it also admits root and the user of this process.
type Door struct {
	// Login reports whether a user and a password are right. A client with such a login may do everything. If Login is nil, no password is accepted.
	Login func(user, password string) bool
	// Known reports whether the client was already authenticated for this request, and whether it may only read. If Known is nil, no client is known.
	Known func(r *http.Request) (known, looks bool)
	// TrustLoopback lets root and the user of this process in without a key when they call within this machine (trust_loopback). They must call it by an
	// address, as localhost or by one of Hosts: another name may be one that the page of a stranger has made point here. No other local user is trusted.
	// That includes a proxy under its own user, and a proxy of root that names its client in a header.
	TrustLoopback bool
	// Asks reports whether TrustLoopback does not hold for now. nil is never.
	Asks  func() bool
	Hosts []string
	// Origins are those of other sites whose pages may send more than GET and HEAD, such as https://ops.example.com (cors_origins).
	Origins []string
	// BodyTimeout is for the whole body of a request, longer is 408; 0 is 30 s.
	BodyTimeout time.Duration
}

// Authenticator identifies the clients of an API with keys.
type Authenticator struct {
	*respond.Reader
	door Door
	log  *slog.Logger

	warnings loglimit.Limiter
}

// New returns the Authenticator of a door. The error is an origin that is none.
func New(d Door, log *slog.Logger) (*Authenticator, error) {
	reader, err := respond.NewReader(d.Origins, d.BodyTimeout, log)
	return &Authenticator{Reader: reader, door: d, log: log}, err
}

// KeyParam is the key in a query.
const KeyParam = "apikey"

// keyOf returns the key of a request, from the query or the header: "?apikey=KEY", "Authorization: ApiKey KEY", "Authorization: Bearer KEY",
// or whether it has other credentials. An empty key is none: scripts send it where the variable that they take it from is not set.
func keyOf(r *http.Request) (key string, others bool) {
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

// Caller returns the permissions of the client: those of its key, all for a right password, reader for a known user that may only read, local for a trusted
// address. The error names the cause and the cure. Wrong credentials are refused even where none are needed.
func Caller[S any](
	a *Authenticator, r *http.Request, open func(key string) (S, bool), all, reader, local S,
) (who S, err error) {
	if a.door.Known != nil {
		switch known, looks := a.door.Known(r); {
		case known && looks:
			return reader, nil
		case known:
			return all, nil
		}
	}
	key, others := keyOf(r)
	if key != "" {
		who, known := open(key)
		if !known {
			err = errors.New("this key opens nothing here; " + howKeys)
		}
		return who, err
	}
	if others {
		if user, password, given := r.BasicAuth(); given && a.door.Login != nil && a.door.Login(user, password) {
			return all, nil
		}
		return who, errors.New("these credentials are not known here; " + howKeys)
	}
	if why := a.distrust(r); why != "" {
		return who, errors.New(howKeys + why)
	}
	return local, nil
}

// howKeys tells a client how to come in.
const howKeys = "send a key as ?apikey=KEY or Authorization: Bearer KEY; the files global.key and read.key in the state directory have one"

// distrust returns why a request without credentials cannot do without a key, "" when it can: the other end of its connection belongs to
// root or the user of the daemon, by a Unix socket or, as TrustLoopback has it, within this machine. Where none is trusted there is nothing
// to explain.
func (a *Authenticator) distrust(r *http.Request) string {
	if local, ok := r.Context().Value(http.LocalAddrContextKey).(net.Addr); !ok || local.Network() != "unix" {
		remote, err := netip.ParseAddrPort(r.RemoteAddr)
		switch {
		case !a.door.TrustLoopback || a.door.Asks != nil && a.door.Asks() || err != nil ||
			!remote.Addr().Unmap().IsLoopback():
			return "."
		case !isOurs(r.Host, a.door.Hosts):
			return ". Without one, the host must be called by its address, localhost or one of allowed_hosts."
		}
	}
	if Forwarded(r) {
		return ". Calls through a proxy need one."
	}
	uid, err := peercred.User(r)
	switch {
	case err != nil:
		a.warnings.Warn(a.log, "caller is not trusted", "error", err)
		return ". It is not certain which user has called without one."
	case uid != 0 && uid != os.Geteuid():
		return fmt.Sprintf(". On this machine, only root and the user of the daemon can do without one, and user %d has called.", uid)
	}
	return ""
}

// forwarding are headers by which a proxy tells for whom it asks, beside X-Forwarded-….
var forwarding = []string{"Forwarded", "Via", "X-Real-Ip", "X-Client-Ip", "X-Cluster-Client-Ip",
	"X-Original-Forwarded-For", "X-Original-Host",
	"X-Envoy-External-Address", "X-Proxyuser-Ip", "Client-Ip", "True-Client-Ip", "Cf-Connecting-Ip", "Fastly-Client-Ip"}

// Forwarded reports whether a request tells that it came through a proxy.
func Forwarded(r *http.Request) bool {
	for name := range r.Header {
		if strings.HasPrefix(name, "X-Forwarded") || slices.Contains(forwarding, name) {
			return true
		}
	}
	return false
}

// isOurs reports whether a Host header cannot be a name of somebody else's. No browser sends none.
func isOurs(hostport string, hosts []string) bool {
	host, _, err := net.SplitHostPort(hostport)
	if err != nil {
		host = strings.Trim(hostport, "[]")
	}
	host = strings.ToLower(strings.TrimSuffix(host, "."))
	return host == "" || host == "localhost" || net.ParseIP(host) != nil || slices.Contains(hosts, host)
}
