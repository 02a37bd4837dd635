package api

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/auth"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/history"
	"github.com/supvisors/supvisors/internal/timespec"
	"github.com/supvisors/supvisors/rpc"
)

// TokenInfo describes an API token in the result of ops.token_list. Fields that do not apply are empty.
type TokenInfo struct {
	Name     string `xmlrpc:"name"`
	Role     string `xmlrpc:"role"`
	Programs string `xmlrpc:"programs"`
	Expires  string `xmlrpc:"expires"`
	Created  string `xmlrpc:"created"`
	By       string `xmlrpc:"by"`
	// Node is the node on which the token was created.
	Node string `xmlrpc:"node"`
}

var tokenNameParam = rpc.Param{Name: "name", Kind: rpc.String, Doc: "name of the token"}

// newTokenParams returns the parameters that createToken reads, with further options.
func newTokenParams(more ...rpc.Param) []rpc.Param {
	options := []rpc.Param{
		{Name: "role", Kind: rpc.String, Default: config.Roles[0], Values: config.Roles, Doc: "the role of the token"},
		{Name: "programs", Kind: rpc.Array, Doc: "name patterns of the processes that the token can access"},
		{Name: "expires", Kind: rpc.String, Doc: "how long the token is valid (3s, 12h, 30d)"},
	}
	return append([]rpc.Param{tokenNameParam}, optionsParam(append(options, more...)...)...)
}

func (o *operations) tokenMethods() []rpc.Method {
	return []rpc.Method{
		{
			Name:   "ops.token_create",
			Doc:    "Create and return an API token. The token is not stored, so it cannot be shown again.",
			Access: rpc.Admin,
			Params: newTokenParams(),
			Result: rpc.Result{Kind: rpc.String, Doc: "the token", Type: ""},
			Fn:     o.createToken,
		},
		{
			Name:   "ops.token_list",
			Doc:    "List the API tokens.",
			Access: rpc.Admin,
			Result: rpc.Result{Kind: rpc.Array, Doc: "each token, by name", Type: []TokenInfo(nil)},
			Fn: func(context.Context, rpc.Args) (any, error) {
				all := []TokenInfo{}
				for _, t := range o.tokens.List() {
					i := TokenInfo{
						Name:     t.Name,
						Role:     t.Role,
						Programs: strings.Join(t.Programs, ","),
						Created:  history.FormatTime(t.Created),
						By:       t.By,
						Node:     t.Node,
					}
					if !t.Expires.IsZero() {
						i.Expires = history.FormatTime(t.Expires)
					}
					all = append(all, i)
				}
				return all, nil
			},
		},
		{
			Name:   "ops.token_revoke",
			Doc:    "Revoke an API token immediately.",
			Access: rpc.Admin,
			Params: []rpc.Param{tokenNameParam},
			Result: alwaysTrue,
			Fn: func(_ context.Context, a rpc.Args) (any, error) {
				if err := o.tokens.Revoke(a.String(0)); errors.Is(err, auth.ErrNoToken) {
					return nil, rpc.NewFault(rpc.BadName, a.String(0))
				} else if err != nil {
					return nil, err
				}
				return true, nil
			},
		},
	}
}

func (o *operations) createToken(ctx context.Context, a rpc.Args) (any, error) {
	option := func(name string) any {
		value, _ := a.Struct(1).Get(name)
		return value
	}
	now := time.Now().Round(0)
	t := auth.Token{Name: a.String(0), Role: option("role").(string), Created: now, By: caller.From(ctx).User}
	if o.history != nil {
		t.Node = o.history.Node()
	}
	invalid := func(text string) error { return rpc.NewFault(rpc.IncorrectParameters, text) }
	if err := config.CheckAccount(t.Name); err != nil {
		return nil, invalid(err.Error())
	}
	if !slices.Contains(config.Roles, t.Role) {
		return nil, invalid("role: " + t.Role + " is none of " + strings.Join(config.Roles, ", "))
	}
	for _, p := range option("programs").([]any) {
		text := strings.TrimSpace(asText(p))
		// An empty pattern is rejected, because it would grant access to all programs.
		if text == "" {
			return nil, invalid("programs: they are not all texts")
		}
		t.Programs = append(t.Programs, text)
	}
	if t.Programs != nil && t.Role == config.Roles[len(config.Roles)-1] {
		return nil, invalid("programs: an admin has all of them")
	}
	if text := option("expires").(string); text != "" {
		span, err := timespec.ParseDuration(text)
		if err != nil {
			return nil, invalid("expires: " + text + " is no time such as 12h or 30d")
		}
		t.Expires = now.Add(span)
	}
	secret, err := o.tokens.Create(t)
	if errors.Is(err, auth.ErrTokenExists) {
		return nil, rpc.NewFault(rpc.AlreadyAdded, t.Name)
	}
	if errors.Is(err, auth.ErrTooManyTokens) {
		return nil, rpc.NewFault(rpc.Failed, err.Error())
	}
	return secret, err
}
