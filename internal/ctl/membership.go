package ctl

import (
	"context"
	"fmt"
	"strings"

	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

func joinToken(ctx context.Context, c *control, in *invocation) error {
	var token string
	if err := c.call(ctx, "ops.join_token", &token, in.rpcOptions); err != nil {
		return err
	}
	c.printf("%s", token)
	return nil
}

func revoke(ctx context.Context, c *control, in *invocation) error {
	node := in.names[0]
	confirmed, err := c.confirm(ctx, "Really shut "+console.Sanitize(node)+" out of the cluster y/N? ")
	if err != nil || !confirmed {
		return err
	}
	if c.serverNode != "" { // A node cannot revoke itself, so a client with a context asks another one.
		c.cluster().Exclude(c.nickOf(ctx, node))
		defer c.cluster().Exclude("")
	}
	if err := c.call(ctx, "ops.revoke", nil, node); err != nil {
		return err
	}
	c.printf("%s: revoked", console.Sanitize(node))
	if c.cluster() != nil {
		_, _ = c.cluster().Connect(ctx) // This saves the revoked key. After an error, the next command does that.
	}
	c.warnOfKeptSecrets(ctx, node)
	c.warnOfTokens(ctx, node)
	return nil
}

// isRevokedNode reports whether an entry of supvisors.get_all_instances_info describes a revoked node.
func isRevokedNode(info record) bool { return info.boolean("revoked") }

// nickOf returns the nick of the node with this identifier. It returns any other name as it is.
func (c *control) nickOf(ctx context.Context, name string) string {
	nodes, _ := c.callRecords(ctx, "supvisors.get_all_instances_info") // After an error, name is assumed to be a nick.
	for _, node := range nodes {
		if node.text("identifier") == name {
			return node.text("nick_identifier")
		}
	}
	return name
}

// warnOfTokens lists the API tokens that a revoked node has created, or may have created, because those tokens
// stay valid.
func (c *control) warnOfTokens(ctx context.Context, node string) {
	tokens, err := fetch[[]ops.TokenInfo](ctx, c, "ops.token_list")
	if err != nil {
		fmt.Fprintln(c.errOut, console.Sanitize("warning: run token list to see which tokens "+node+" created, "+
			"because the automatic check failed: "+
			err.Error()))
		return
	}
	if len(tokens) == 0 {
		return
	}
	nick := c.nickOf(ctx, node)
	byNode := map[string][]string{}
	for _, token := range tokens {
		// The tokens that earlier releases have stored name no node.
		byNode[token.Node] = append(byNode[token.Node], token.Name)
	}
	warn := func(names []string, origin string) {
		if len(names) > 0 {
			text := fmt.Sprintf("warning: these tokens %s, and stay valid until you run token revoke: %s",
				origin, strings.Join(names, ", "))
			fmt.Fprintln(c.errOut, console.Sanitize(text))
		}
	}
	warn(byNode[nick], "were made on "+nick)
	warn(byNode[""], "may have been made on "+nick)
}

func rotateSecret(ctx context.Context, c *control, in *invocation) error {
	if err := c.call(ctx, "ops.rotate_secret", nil); err != nil {
		return err
	}
	c.printf("rotated")
	return nil
}
