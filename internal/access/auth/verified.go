package auth

import (
	"context"
	"net/http"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/access/listener/peercred"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// RequireVerified returns a FORBIDDEN fault unless the caller is verified; see [caller.IsVerified].
//
// A caller on a port without a login is an admin, as in Supervisor. But Supervisor has no call that reveals the files
// of the host, runs a binary of the caller's choice or issues credentials, so those calls need more.
func RequireVerified(ctx context.Context) error {
	if caller.IsVerified(ctx) {
		return nil
	}
	return forbiddenFault("this call needs a login, or a caller on the daemon's host that is root or the daemon's user. " +
		"Run it there with sudo, or add a section [user:NAME] and log in")
}

// isVerifiedLogin reports whether a login makes its caller verified. login is nil if the caller has not logged
// in. A token does not count while the node accepts tokens from unauthenticated peers, because any host could
// have added it.
func (g *Gate) isVerifiedLogin(login *principal) bool {
	if login == nil {
		return false
	}
	return !login.isToken() || g.peersAreAuthenticated() || g.DistrustsPeers()
}

// proxyHeaders are the HTTP headers that show that a request was relayed by a proxy.
var proxyHeaders = []string{"Forwarded", "X-Forwarded-For", "X-Forwarded-Host", "X-Real-Ip", "Via"}

// isFromOwner reports whether the request comes directly from a local process of root or of the daemon's user.
func isFromOwner(r *http.Request) bool {
	if slices.ContainsFunc(proxyHeaders, func(name string) bool { return r.Header.Get(name) != "" }) {
		return false
	}
	uid, err := peercred.User(r)
	return err == nil && (uid == 0 || uid == os.Geteuid())
}
