package horizon

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/gossip"
	"github.com/supvisors/supvisors/rest/agent"
)

// joinTimeout limits how long joining or leaving the cluster may take.
const joinTimeout = time.Minute

// Register implements agent.Agent. If the cluster rejects the token, the state of the node does not change.
func (a *Agent) Register(ctx context.Context, r agent.Registration) error {
	return a.runLocked(ctx, a.registrationMu, func(ctx context.Context) error {
		m := a.currentRegistration()
		switch {
		case m.state == agent.Unconfiguring:
			return &agent.BadInput{Input: "node", Text: "the node is being unregistered"}
		case m.state != agent.Unconfigured:
			return &agent.Conflict{Text: "the node is already registered"}
		case r.ID != a.nick():
			return &agent.BadInput{Input: "device.id", Text: "this is not the id of the node, which is " + a.nick()}
		}
		if err := a.checkJoinPeers(r.Join); err != nil {
			return err
		}
		m = registration{
			state: agent.Configuring,
			record: record{
				Name:         r.Name,
				Pattern:      r.Pattern,
				HA:           r.HA,
				Join:         slices.DeleteFunc(slices.Clone(r.Join), a.isConfigured),
				Unregistered: m.Unregistered,
			},
		}
		m.Token = a.tokenToSave(r.Token, m.Join)
		if err := a.join(ctx, &m, m.Token == ""); err != nil {
			return err
		}
		if err := a.saveRegistration(m); err != nil {
			return errors.Join(err, a.withdraw(ctx, false))
		}
		return nil
	})
}

// checkJoinPeers rejects peers that are not in the configuration, unless allow_join is set.
func (a *Agent) checkJoinPeers(peers []string) error {
	for _, peer := range peers {
		if !a.options.AllowJoin && !a.isConfigured(peer) {
			return &agent.Forbidden{
				Input: "device.join",
				Text:  "the node may only join the peers of its configuration; allow_join in [agent] allows others",
			}
		}
	}
	return nil
}

func (a *Agent) isConfigured(peer string) bool {
	return slices.ContainsFunc(a.cfg.Peers, func(known string) bool { return samePeer(known, peer) })
}

// samePeer reports whether two host:port addresses are equal, ignoring the case of the host.
func samePeer(a, b string) bool {
	hostA, portA, errA := net.SplitHostPort(a)
	hostB, portB, errB := net.SplitHostPort(b)
	return errA == nil && errB == nil && strings.EqualFold(hostA, hostB) && portA == portB
}

// tokenToSave returns the token to store in the registration file, or "" if the configured secret applies. A
// configured cluster without a secret ignores the token, because Open Horizon clients always send one.
func (a *Agent) tokenToSave(token string, join []string) string {
	if token == a.cfg.Secret || a.cfg.Secret == "" && len(join) == 0 {
		return ""
	}
	return token
}

// join joins the cluster with the token and peers of a registration. Unless proven is true, a peer must confirm
// the token.
func (a *Agent) join(ctx context.Context, m *registration, proven bool) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	j := node.JoinOptions{
		Secret:           cmp.Or(m.Token, a.cfg.Secret),
		Availability:     m.availability(0),
		Stereotypes:      m.stereotypes(),
		IsSecretVerified: proven,
	}
	for _, addr := range m.Join {
		j.Peers = append(j.Peers, gossip.Peer{Addr: addr})
	}
	err := a.cfg.Membership.Join(ctx, j)
	if errors.Is(err, node.ErrSecret) || errors.Is(err, node.ErrSecretUnverified) {
		return &agent.WrongToken{Err: err}
	}
	if err != nil {
		return fmt.Errorf("join the cluster: %w", err)
	}
	m.isTokenValid = true
	m.validated = time.Now()
	return nil
}

func (a *Agent) withdraw(ctx context.Context, forget bool) error {
	ctx, cancel := context.WithTimeout(ctx, joinTimeout)
	defer cancel()
	err := a.cfg.Membership.Withdraw(ctx, forget)
	// The node is not a member if its token was rejected earlier, which is no error here.
	if err != nil && !errors.Is(err, node.ErrNoMember) {
		return fmt.Errorf("leave the cluster: %w", err)
	}
	return nil
}

// SetToken implements agent.Agent. If the cluster rejects the new token, the node rejoins with the old token.
func (a *Agent) SetToken(ctx context.Context, token string) error {
	return a.runLocked(ctx, a.registrationMu, func(ctx context.Context) error {
		old := a.currentRegistration()
		switch {
		case !old.isRegistered():
			return &agent.NotRegistered{}
		case old.state != agent.Configuring:
			return &agent.WrongState{Text: "the token can only be changed while the node is configuring; it is " +
				old.state.String()}
		}
		if err := a.withdraw(ctx, false); err != nil {
			return err
		}
		m := old
		m.Token = a.tokenToSave(token, m.Join)
		err := a.join(ctx, &m, m.Token == "")
		if err == nil {
			if err = a.saveRegistration(m); err == nil {
				return nil
			}
			err = errors.Join(err, a.withdraw(ctx, false))
		}
		if back := a.join(ctx, &old, true); back != nil {
			err = errors.Join(err, back)
			old.isTokenValid = false // The next start of the daemon tries again.
		}
		a.updateRegistry(func(r *registry) {
			r.now.isTokenValid = old.isTokenValid
			r.now.validated = old.validated
		})
		return err
	})
}

// SetState implements agent.Agent.
func (a *Agent) SetState(ctx context.Context, state agent.State) error {
	return a.runLocked(ctx, a.registrationMu, func(ctx context.Context) error {
		m := a.currentRegistration()
		switch {
		case !m.isRegistered():
			return &agent.NotRegistered{}
		case m.state != agent.Configuring || state != agent.Configured:
			return &agent.WrongState{Text: "the node cannot become " + state.String() + ": it is " + m.state.String()}
		case !m.isTokenValid:
			return &agent.WrongState{Text: "the node cannot become configured: the cluster does not accept its token"}
		}
		m.state = agent.Configured
		if err := a.saveRegistration(m); err != nil {
			return err
		}
		a.logConfigured(ctx)
		return nil
	})
}
