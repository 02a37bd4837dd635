package join

import (
	"context"
	"fmt"
	"slices"
)

// nextSteps replaces the invitations when "cluster init" creates none.
const nextSteps = `For other hosts:  supervisorctl join-token
For your laptop:  supervisorctl token create NAME --role admin --login
`

// printInvitations creates a join token and an admin's login, and prints the commands that use them.
func (c *command) printInvitations(h *host) error {
	ctx := context.Background()
	var joinToken, login string
	if err := call(ctx, h.next, "ops.join_token", &joinToken, map[string]any{"uses": 10, "expires": "1h"}); err != nil {
		return fmt.Errorf("cannot create a join token: %w", err)
	}
	name, err := h.unusedTokenName(ctx)
	if err != nil {
		return err
	}
	options := map[string]any{"role": "admin", "expires": "90d"}
	if err := call(ctx, h.next, "ops.login_create", &login, name, options); err != nil {
		return fmt.Errorf("cannot create a login for the admin: %w", err)
	}
	_, err = fmt.Fprintf(c.out, `
Run this on up to ten other hosts, within one hour:

    sudo supvisors join %s --yes --restart

Run this on your laptop. Its token %q has the role admin, expires in 90 days, and is not shown again:

    supervisorctl login %s
`, joinToken, name, login)
	return err
}

// unusedTokenName returns "admin", with a number if the daemon has a token of that name.
func (h *host) unusedTokenName(ctx context.Context) (string, error) {
	type token struct {
		Name string `xmlrpc:"name"`
	}
	var tokens []token
	if err := call(ctx, h.next, "ops.token_list", &tokens); err != nil {
		return "", fmt.Errorf("cannot list the tokens to choose a name for the new login: %w", err)
	}
	name := "admin"
	for n := 2; slices.Contains(tokens, token{Name: name}); n++ {
		name = fmt.Sprint("admin-", n)
	}
	return name, nil
}
