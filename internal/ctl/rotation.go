package ctl

import (
	"context"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
	"github.com/supvisors/supvisors/internal/ctl/contexts"
	"github.com/supvisors/supvisors/rpc"
)

var leaveOutAbsentFlag = flag{
	long:        "force",
	kind:        rpc.Boolean,
	description: "skip unreachable nodes, which must then join again",
}

// rotateAuthority makes two calls, so that the client trusts the new authority before any node uses it.
func rotateAuthority(ctx context.Context, c *control, in *invocation) error {
	const method = "ops.rotate_authority"
	confirmed, err := c.confirm(ctx, "Really replace the certificate authority, which invalidates all other logins y/N? ")
	if err != nil || !confirmed {
		return err
	}
	var rotation ops.Rotation
	options := rpc.Map{{Name: "prepare", Value: true}, {Name: "force", Value: in.isSet("force")}}
	if err := c.call(ctx, method, &rotation, options); err != nil {
		return err
	}
	logins := c.describeLogins(ctx) // A client with --cacert cannot ask later.
	if err := c.expectAuthority(rotation); err != nil {
		c.failOnStderr(exitGeneric, "%s: nothing was changed, because the context cannot be saved: %s", in.name, err)
		return nil
	}
	var result ops.Rotation
	if err := c.call(ctx, method, &result, rpc.Map{{Name: "authority", Value: rotation.Authority}}); err != nil {
		if _, isFault := asFault(err); !isFault {
			c.notef("the rotation may be unfinished: run rotate-authority again to resume it")
		}
		return err
	}
	if c.cluster() != nil {
		c.cluster().SettleAuthority(rotation.Authority)
	}
	c.printRotation(rotation, logins)
	c.printDomainKeys(result)
	return nil
}

func (c *control) printDomainKeys(rotation ops.Rotation) {
	list := func(names []string) string { return console.Sanitize(strings.Join(names, ", ")) }
	if len(rotation.OrderedDomains) > 0 {
		c.printf("The cluster now replaces the ACME account and the keys of %s, and revokes the old certificates. "+
			"doctor lists what is left.", list(rotation.OrderedDomains))
	}
	if len(rotation.OwnDomains) > 0 {
		c.printf("These domains keep a certificate of your own: %s. Install one with a new key "+
			"(secret set APP %s), and have the old one revoked.", list(rotation.OwnDomains), ownCertificateSecret)
	}
}

// expectAuthority keeps the user from being locked out by the new authority, even if the command is interrupted.
func (c *control) expectAuthority(rotation ops.Rotation) error {
	if c.cluster() == nil {
		if c.caCerts != "" {
			c.printf("Add the new authority to %s, and remove the old one when the rotation has finished:", c.caCerts)
			for line := range strings.Lines(rotation.Certificate) {
				c.printf("%s", console.Sanitize(strings.TrimSpace(line)))
			}
		}
		return nil
	}
	c.cluster().ExpectAuthority(rotation.Authority)
	if c.target.context == "" {
		c.notef("warning: the login in %s stops working after this command: "+
			"run token create NAME --login on a node for a new login", loginVariable)
		return nil
	}
	store, err := contexts.UserStore()
	if err != nil {
		return err
	}
	return store.Save(c.target.context, c.cluster().Context())
}

// describeLogins names the tokens that may be part of a login string.
func (c *control) describeLogins(ctx context.Context) string {
	tokens, err := fetch[[]ops.TokenInfo](ctx, c, "ops.token_list")
	if err != nil {
		return "see token list"
	}
	var names []string
	for _, token := range tokens {
		names = append(names, token.Name)
	}
	if len(names) == 0 {
		return "there are none"
	}
	return "check the tokens " + strings.Join(names, ", ")
}

func (c *control) printRotation(rotation ops.Rotation, logins string) {
	list := func(nicks []string) string { return console.Sanitize(strings.Join(nicks, ", ")) }
	c.printf("The authority is replaced. These nodes have new certificates: %s.", list(rotation.Renewed))
	c.printf("The new ca.key is on %s. Make new backups of all nodes.", list(rotation.Holders))
	if c.target.context != "" {
		c.printf("The context %s on this machine keeps working.", c.target.context)
	}
	c.printf("Renew these, because they know only the old authority:")
	if len(rotation.Absent) > 0 {
		c.printf("- absent nodes (%s): run supvisors join TOKEN there before the daemon starts, which keeps the node's data",
			list(rotation.Absent))
	}
	if len(rotation.Removed) > 0 {
		c.printf("- removed nodes (%s), only if they are to return: run supvisors join TOKEN there", list(rotation.Removed))
	}
	c.printf("- login strings and their contexts (%s): token revoke NAME, then token create NAME --login",
		console.Sanitize(logins))
	c.printf("- join tokens: join-token creates new ones")
	c.printf("- copies of ca.crt, as for curl, Prometheus, proxies and browsers: copy it again from a node's state folder")
}
