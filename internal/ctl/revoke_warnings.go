package ctl

import (
	"context"
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

// warnOfKeptSecrets says what a revoked node still has on its disk, and what to do about it.
func (c *control) warnOfKeptSecrets(ctx context.Context, node string) {
	warn := func(text string) { fmt.Fprintln(c.errOut, console.Sanitize("warning: "+node+" "+text)) }
	warn("keeps the secrets of the cluster and its apps on its disk: erase its state folder, or change them")
	var directory login.Directory
	err := c.call(ctx, "ops.directory", &directory)
	if directory.HasDomainKeys {
		warn("has the private keys of all domains and of the ACME account, with which it can pose as your sites: " +
			"run supervisorctl rotate-authority, and replace the certificates of your own that it names")
	}
	switch {
	case err != nil, len(directory.Holders)+len(directory.RevokedHolders) == 0: // The holders are unknown.
		warn("may have the key of the authority, ca.key: if so, run supervisorctl rotate-authority")
	case len(directory.RevokedHolders) == 0, !slices.Contains(directory.RevokedHolders, c.nickOf(ctx, node)):
	case len(directory.Holders) == 0:
		warn("had the only key of the authority, ca.key, so no certificate is renewed and no host can join: " +
			"run supervisorctl rotate-authority now")
	default:
		warn("has had the key of the authority, ca.key, with which it can pose as a node to clients: " +
			"run supervisorctl rotate-authority")
	}
}
