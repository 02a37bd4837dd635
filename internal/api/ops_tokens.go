package api

import (
	"context"
	"errors"
	"maps"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/api/param"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/lib/timespec"
	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/rpc"
)

var tokenNameParam = rpc.Param{Name: "name", Kind: rpc.String, Doc: "name of the token"}

// newTokenParams returns the parameters that createToken reads, with further options.
func newTokenParams(more ...rpc.Param) []rpc.Param {
	options := []rpc.Param{
		{Name: "role", Kind: rpc.String, Default: config.Roles[0], Values: config.Roles, Doc: "the role of the token"},
		{Name: "programs", Kind: rpc.Array, Doc: "name patterns of the processes that the token can access"},
		{Name: "expires", Kind: rpc.String, Doc: "how long the token is valid (3s, 12h, 30d)"},
	}
	return append([]rpc.Param{tokenNameParam}, param.Options(append(options, more...)...)...)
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
			Params: param.Options(rpc.Param{Name: "join_tokens", Kind: rpc.Boolean, Doc: "also list the join tokens"}),
			Result: rpc.Result{Kind: rpc.Array, Doc: "each token, by name", Type: []ops.TokenInfo(nil)},
			Fn: func(_ context.Context, a rpc.Args) (any, error) {
				if param.Option[bool](a, "join_tokens") {
					return append(o.listTokens(), o.listJoinTokens()...), nil
				}
				return o.listTokens(), nil
			},
		},
		{
			Name:   "ops.token_revoke",
			Doc:    "Revoke a token or a join token immediately, and the join tokens that it has made.",
			Access: rpc.Admin,
			Params: append(
				[]rpc.Param{{Name: "name", Kind: rpc.String, Doc: "a name, or the token, login string or join token itself"}},
				param.Options(rpc.Param{Name: "report", Kind: rpc.Boolean, Doc: "return what descends from the token"})...),
			Result: rpc.Result{
				Kind: rpc.Boolean,
				Type: false,
				Or:   ops.Revocation{},
				Doc:  "true, or a struct if report is set",
			},
			Fn: o.revokeCredential,
		},
	}
}

func (o *operations) listTokens() []ops.TokenInfo {
	all, known := []ops.TokenInfo{}, o.knownProcesses()
	for _, t := range o.tokens.List() {
		requested := t.Requested
		if requested == nil {
			requested = t.Programs
		}
		i := ops.TokenInfo{
			Name:      t.Name,
			Role:      t.Role,
			Programs:  strings.Join(requested, ","),
			Created:   history.FormatTime(t.Created),
			By:        t.By,
			Node:      t.Node,
			Unmatched: strings.Join(known.unmatched(requested, t.Programs), ","),
		}
		if !t.Expires.IsZero() {
			i.Expires = history.FormatTime(t.Expires)
		}
		all = append(all, i)
	}
	return all
}

func (o *operations) listJoinTokens() (all []ops.TokenInfo) {
	records := o.sharedState().JoinTokens
	for _, id := range slices.Sorted(maps.Keys(records)) {
		r := records[id]
		if !r.IsValid(time.Now()) {
			continue
		}
		i := ops.TokenInfo{
			Name:    certs.JoinTokenName(id),
			Role:    "join",
			Expires: history.FormatTime(time.UnixMilli(r.Until)),
			By:      r.Origin.By,
			Node:    r.Origin.Node,
			Uses:    r.Uses,
		}
		if r.Origin.Created != 0 {
			i.Created = history.FormatTime(time.UnixMilli(r.Origin.Created))
		}
		all = append(all, i)
	}
	return all
}

// sharedState returns the members and the join tokens of the cluster. It is empty without certificates.
func (o *operations) sharedState() (shared certs.Shared) {
	if o.members != nil {
		_, shared = o.members.Certificates()
	}
	return shared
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
	if secret.HasCredential(t.Name) {
		return nil, invalid("the name is itself a credential: choose a name such as ci")
	}
	if !slices.Contains(config.Roles, t.Role) {
		return nil, invalid("role: " + t.Role + " is not one of " + strings.Join(config.Roles, ", "))
	}
	for _, p := range option("programs").([]any) {
		text := strings.TrimSpace(param.Text(p))
		// An empty pattern is rejected, because it would grant access to all programs.
		if text == "" {
			return nil, invalid("programs: the value must be a list of strings")
		}
		t.Programs = append(t.Programs, text)
	}
	if t.Programs != nil && t.Role == config.Roles[len(config.Roles)-1] {
		return nil, invalid("programs: a token with the admin role cannot be limited to some programs")
	}
	if text := option("expires").(string); text != "" {
		span, err := timespec.ParseDuration(text)
		if err != nil {
			return nil, invalid("expires: " + text + " is not a duration such as 12h or 30d")
		}
		t.Expires = now.Add(span)
	}
	if expanded := o.knownProcesses().expand(t.Programs); len(expanded) > len(t.Programs) {
		t.Requested, t.Programs = t.Programs, expanded
	}
	lineage, err := o.tokens.LineageFor(caller.From(ctx))
	if err != nil {
		return nil, rpc.NewFault(rpc.Failed, err.Error())
	}
	t.Lineage = lineage
	token, err := o.tokens.Create(t)
	if errors.Is(err, auth.ErrTokenExists) {
		return nil, rpc.NewFault(rpc.AlreadyAdded, t.Name)
	}
	if errors.Is(err, auth.ErrTooManyTokens) {
		return nil, rpc.NewFault(rpc.Failed, err.Error())
	}
	return token, err
}
