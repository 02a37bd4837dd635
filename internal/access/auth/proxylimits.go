package auth

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
)

// admitProxyUser limits a user of the proxy by the [user:NAME] section of the same name. The principal serves one
// request, after which the caller must call its release function.
func (g *Gate) admitProxyUser(p *trustedProxy, client caller.Caller) (caller.Caller, *principal, error) {
	login := &principal{User: config.User{Name: client.User}}
	login.ctx, login.cancel = context.WithCancel(p.ctx)
	login.release = func() {
		g.proxyLogins.Delete(login)
		login.cancel()
	}
	// The login is registered before the sections are read, so that it misses no change.
	g.proxyLogins.Store(login, nil)
	client, err := g.Admit(client)
	if err != nil {
		login.release()
		return client, nil, err
	}
	if local := g.users.Load().byName[client.User]; local != nil {
		client.Nodes = strings.Join(local.Nodes, ",")
	}
	login.Role = client.Role
	return client, login, nil
}

// endProxyLogins ends the open requests of the proxy's users whose sections were added, changed or removed.
func (g *Gate) endProxyLogins(before, after *userTable) {
	for key := range g.proxyLogins.Range {
		login := key.(*principal)
		if before.byName[login.Name] != after.byName[login.Name] || after.onOtherNodes[login.Name] {
			login.cancel()
		}
	}
}
