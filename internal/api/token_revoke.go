package api

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/access/auth"
	"github.com/supvisors/supvisors/internal/access/login"
	"github.com/supvisors/supvisors/internal/api/ops"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/transit"
	"github.com/supvisors/supvisors/internal/lib/wakeup"
	"github.com/supvisors/supvisors/rpc"
)

// descendants lists what a credential has made, and what is still valid of that.
type descendants struct {
	// joinIDs identifies the join tokens that are revoked together with the credential.
	joinIDs []string
	// tokens and nodes name the descendants that stay. uncertain names the join tokens whose maker is unknown.
	tokens, nodes, uncertain []string
}

// revokeCredential implements ops.token_revoke.
func (o *operations) revokeCredential(ctx context.Context, a rpc.Args) (any, error) {
	given := strings.TrimSpace(a.String(0))
	if l, err := login.Parse(given); err == nil {
		given = l.Token // Its name may belong to another token by now.
	} else if t, err := certs.ParseToken(given); err == nil {
		given = certs.JoinTokenName(t.ID())
	}
	found, err := o.revokeToken(given)
	if errors.Is(err, auth.ErrNoToken) {
		found, err = o.findJoinToken(given)
	}
	if err != nil {
		return nil, err
	}
	var unconfirmed []string
	if len(found.joinIDs) > 0 {
		// The context has ended if the caller has revoked its own token.
		unconfirmed = o.members.RevokeJoinTokens(context.WithoutCancel(ctx), found.joinIDs)
	}
	report := found.report(unconfirmed)
	if o.hasNoStoredTokens(context.WithoutCancel(ctx)) {
		sentences := append([]string{ops.DescribeUnsaved(o.history.Node())}, report.Warnings...)
		return nil, rpc.NewFault(rpc.Failed, strings.Join(sentences, "; "))
	}
	if wantsReport, _ := a.Struct(1).Get("report"); wantsReport == true {
		return report, nil
	}
	return true, nil
}

// hasNoStoredTokens reports whether the last change to the tokens is only in memory, on every node that responds.
func (o *operations) hasNoStoredTokens(ctx context.Context) bool {
	if !o.unsaved.hasTokens() || o.cluster == nil {
		return o.unsaved.hasTokens()
	}
	ctx, cancel := transit.WithTimeout(ctx, ops.SurveyTimeout)
	defer cancel()
	wakeup.Sleep(ctx, peerWriteTimeout/2) // A peer cannot report a failure before it has tried to write.
	// The daemon asks in its own name, because the caller may have revoked its own token.
	ctx = caller.With(ctx, caller.Caller{})
	targets, _ := o.nodes.ResolveTargets([]any{"all"})
	return !slices.ContainsFunc(o.nodes.CallNodes(ctx, targets, "ops.host"), func(answer ops.NodeAnswer) bool {
		var host ops.HostInfo
		return answer.Error == "" && rpc.Assign(&host, answer.Value) == nil && !host.HasUnsavedTokens
	})
}

// revokeToken revokes the token with this name or secret. An expired token counts only while doctor reports it, or
// while it has descendants.
func (o *operations) revokeToken(nameOrSecret string) (descendants, error) {
	token, ok := o.tokens.Lookup(nameOrSecret)
	if !ok {
		return descendants{}, auth.ErrNoToken
	}
	before := o.descendantsOf(token)
	if !token.MayBeInUse(time.Now()) && len(before.joinIDs)+len(before.tokens)+len(before.nodes) == 0 {
		return descendants{}, auth.ErrNoToken
	}
	err := o.tokens.Revoke(token.ID())
	// The token may have created more credentials before the revocation took effect.
	after := o.descendantsOf(token)
	after.joinIDs = before.joinIDs
	return after, err
}

// findJoinToken returns the named join token, and the nodes that it has admitted.
func (o *operations) findJoinToken(name string) (descendants, error) {
	shared := o.sharedState()
	for id, r := range shared.JoinTokens {
		if certs.JoinTokenName(id) == name && !r.Revoked {
			return descendants{joinIDs: []string{id}, nodes: admittedNicks(shared, r)}, nil
		}
	}
	return descendants{}, rpc.NewFault(rpc.BadName, name)
}

func (o *operations) descendantsOf(root auth.Token) (found descendants) {
	now := time.Now()
	family := map[caller.TokenID]bool{root.ID(): true}
	for _, token := range o.tokens.Descendants(root) {
		family[token.ID()] = true
		if token.Valid(now) {
			found.tokens = append(found.tokens, token.Name)
		}
	}
	shared := o.sharedState()
	for id, r := range shared.JoinTokens {
		isDescendant := slices.ContainsFunc(r.Origin.Lineage, func(maker caller.TokenID) bool { return family[maker] })
		if isDescendant {
			found.nodes = append(found.nodes, admittedNicks(shared, r)...)
		}
		switch {
		case !r.IsValid(now):
		case isDescendant && r.Origin.Lineage[0] == root.ID():
			found.joinIDs = append(found.joinIDs, id)
		case isDescendant:
			found.tokens = append(found.tokens, certs.JoinTokenName(id))
		case r.Origin.Created == 0 && root.Role == rpc.Admin.Role():
			found.uncertain = append(found.uncertain, certs.JoinTokenName(id))
		}
	}
	return found
}

// admittedNicks returns the nodes that have joined with a token, and are not revoked.
func admittedNicks(shared certs.Shared, r certs.JoinRecord) (nicks []string) {
	for _, key := range r.Admitted {
		if member, exists := shared.Nodes[key]; exists {
			nicks = append(nicks, member.Nick)
		}
	}
	return nicks
}

// report describes a revocation. unconfirmed is the result of [Members.RevokeJoinTokens].
func (d descendants) report(unconfirmed []string) ops.Revocation {
	report := ops.Revocation{JoinTokens: joinTokenNames(d.joinIDs)}
	warn := func(text string, names []string) {
		if len(names) > 0 {
			report.Warnings = append(report.Warnings, text+": "+strings.Join(slices.Sorted(slices.Values(names)), ", "))
		}
	}
	warn("these tokens were created through the revoked token, and stay valid until you run token revoke", d.tokens)
	warn("these nodes have joined through the revoked token, and stay members until you run revoke NODE", d.nodes)
	warn("these join tokens have no known creator, and stay valid until you run token revoke", d.uncertain)
	warn("the node that issued these join tokens is absent; that node accepts the tokens until it reaches another node",
		joinTokenNames(unconfirmed))
	return report
}

func joinTokenNames(ids []string) (names []string) {
	for _, id := range ids {
		names = append(names, certs.JoinTokenName(id))
	}
	slices.Sort(names)
	return names
}
