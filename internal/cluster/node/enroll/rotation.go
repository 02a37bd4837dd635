package enroll

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node/certs"
)

// A rotation replaces the authority in three steps: the nodes trust the new authority, get certificates from it, and
// drop the old one. A step begins only when all nodes have the previous one on disk, so they trust each other wherever
// a rotation stops.
//
// Each attempt creates an authority that is newer than every trusted one, and a node obeys only the attempt with
// its newest authority. Any node can thus finish an interrupted rotation, and of two simultaneous attempts the older
// one fails. Nodes recognize each other by their listed keys, so neither the old CA key nor an unexpired certificate
// is needed.

// Rotation describes a replacement of the authority. The lists have sorted nicks.
type Rotation struct {
	// Authority is the fingerprint of the new authority, and Certificate is the new content of ca.crt.
	Authority, Certificate string
	// Renewed lists the nodes that get a new certificate, and Holders those that also get the CA key.
	Renewed, Holders []string
	// Absent and Removed list the nodes that are left out.
	Absent, Removed []string
}

// rotationPlan is a rotation that has not changed anything yet.
type rotationPlan struct {
	Rotation
	authority    *certs.Authority
	key          []byte
	participants []participant
	// listed has all nodes that were known when the plan was made, by key.
	listed map[string]certs.Member
}

// participant is a member with its response to the survey.
type participant struct {
	key    string
	member certs.Member
	status rotationStatus
}

// PrepareRotation checks that all members can follow a rotation, and creates the new authority in memory. It changes
// nothing. If force is true, absent members are left out.
func (m *Manager) PrepareRotation(ctx context.Context, force bool) (Rotation, error) {
	m.syncAll(ctx, m.runningPeers()) // This fetches recent joins and revocations.
	plan := &rotationPlan{listed: m.Shared().Nodes}
	if err := m.checkMayRotate(m.Node.Key()); err != nil {
		return Rotation{}, err
	}
	if err := m.survey(ctx, plan, force); err != nil {
		return Rotation{}, fmt.Errorf("nothing was changed: %w", err)
	}
	if err := plan.createAuthority(); err != nil {
		return Rotation{}, err
	}
	hasHolder := slices.ContainsFunc(plan.participants, func(p participant) bool { return p.status.IsHolder })
	for i := range plan.participants {
		p := &plan.participants[i]
		p.status.IsHolder = p.status.IsHolder || !hasHolder && p.key == m.Node.Key()
		plan.Renewed = append(plan.Renewed, p.member.Nick)
		if p.status.IsHolder {
			plan.Holders = append(plan.Holders, p.member.Nick)
		}
	}
	m.prepared.Store(plan)
	return plan.Rotation, nil
}

// survey sorts the listed nodes into participants, absent and removed ones.
func (m *Manager) survey(ctx context.Context, plan *rotationPlan, force bool) error {
	var members []participant
	for key, member := range plan.listed {
		if member.Removed {
			plan.Removed = append(plan.Removed, member.Nick)
		} else {
			members = append(members, participant{key: key, member: member})
		}
	}
	slices.Sort(plan.Removed)
	slices.SortFunc(members, func(a, b participant) int { return cmp.Compare(a.member.Nick, b.member.Nick) })
	errs := forEach(members, func(p *participant) (err error) {
		p.status, err = m.sendStep(ctx, *p, rotationStep{Name: stepSurvey})
		return err
	})
	var absences []string
	for i, p := range members {
		network, ok := errors.AsType[*net.OpError](errs[i])
		isUnreachable := ok && network.Op == "dial"
		switch err := errs[i]; {
		case err == nil:
			plan.participants = append(plan.participants, p)
		case errors.Is(err, certs.ErrRevoked), p.key == m.Node.Key():
			return err
		case !isUnreachable && m.isRunning(p.member.Identifier):
			return fmt.Errorf("%s runs, but cannot take part: %w", p.member.Nick, err)
		default:
			plan.Absent = append(plan.Absent, p.member.Nick)
			absences = append(absences, fmt.Sprintf("%s is absent (%v)", p.member.Nick, err))
		}
	}
	if len(absences) > 0 && !force {
		return fmt.Errorf("%s. Start an absent node, or revoke it if it is lost. With --force it is left out, and must "+
			"run supvisors join again, which keeps its data", strings.Join(absences, ", "))
	}
	return nil
}

// createAuthority creates an authority that is newer than every authority that the participants trust.
func (plan *rotationPlan) createAuthority() error {
	var trusted []byte
	for _, p := range plan.participants {
		trusted = append(trusted, p.status.Bundle...)
	}
	bundle, err := certs.ParseBundle(trusted)
	if err != nil {
		return fmt.Errorf("read the authorities of the nodes: %w", err)
	}
	authority, cert, key, err := bundle.NewSuccessor()
	if err != nil {
		return err
	}
	plan.authority, plan.key = authority, key
	plan.Authority, plan.Certificate = authority.Fingerprint(), string(cert)
	return nil
}

// RotateAuthority carries out the rotation that was prepared last, whose authority must have the given fingerprint.
// It continues if ctx is canceled, because each step has a timeout.
func (m *Manager) RotateAuthority(ctx context.Context, authority string) (Rotation, error) {
	plan := m.prepared.Load()
	if plan == nil || plan.Authority != authority || !m.prepared.CompareAndSwap(plan, nil) {
		return Rotation{}, errors.New("nothing was changed, because another rotation or a restart came in between: " +
			"run rotate-authority again")
	}
	for _, name := range []string{stepTrust, stepUse, stepDrop} {
		if name == stepDrop {
			time.Sleep(inFlightGrace) // Handshakes that began with an old certificate can finish.
		}
		if err := m.runStep(context.WithoutCancel(ctx), plan, name); err != nil {
			return Rotation{}, fmt.Errorf("the rotation is unfinished, and the nodes still trust each other. "+
				"Run rotate-authority again: %w", err)
		}
	}
	return plan.Rotation, nil
}

// runStep makes all participants carry out the named step.
func (m *Manager) runStep(ctx context.Context, plan *rotationPlan, name string) error {
	errs := forEach(plan.participants, func(p *participant) error {
		step, err := plan.stepFor(*p, name, m.Node.Lifetime())
		if err != nil {
			return err
		}
		status, err := m.sendStep(ctx, *p, step)
		for _, key := range status.Members {
			if member, isListed := plan.listed[key]; (!isListed || member.Removed) && !m.Node.Revoked(key) {
				return errors.New("it knows a member that has joined in the meantime and is not part of this rotation")
			}
		}
		return err
	})
	for i, err := range errs {
		if err != nil {
			return fmt.Errorf("%s: %w", plan.participants[i].member.Nick, err)
		}
	}
	return nil
}

// stepFor returns the request with which p carries out the named step.
func (plan *rotationPlan) stepFor(p participant, name string, lifetime time.Duration) (rotationStep, error) {
	step := rotationStep{Name: name, Authority: plan.Certificate}
	switch name {
	case stepUse:
		request := []byte(p.status.Request)
		if _, key, err := certs.NameOf(request); err != nil || key != p.key {
			return step, errors.New("it has sent no certificate request for its own key")
		}
		cert, err := plan.authority.Sign(request, lifetime)
		if err != nil {
			return step, err
		}
		step.Certificate = string(cert)
		if p.status.IsHolder {
			step.Key = string(plan.key)
		}
	case stepDrop:
		for _, renewed := range plan.participants {
			step.Renewed = append(step.Renewed, renewed.key)
		}
	}
	return step, nil
}

// sendStep makes one participant, which may be this node, carry out a step.
func (m *Manager) sendStep(ctx context.Context, p participant, step rotationStep) (rotationStatus, error) {
	if p.key == m.Node.Key() {
		return m.applyStep(step, p.key)
	}
	var response message
	data, err := post(ctx, m.Node.ClientFor(p.key), p.member.Address, Path, message{RotationStep: &step})
	if err == nil {
		err = response.read(data)
	}
	switch {
	case err != nil:
		return rotationStatus{}, err
	case response.RotationStatus == nil:
		return rotationStatus{}, errIncompleteResponse
	}
	return *response.RotationStatus, nil
}

// forEach calls f for all participants concurrently, and returns the errors in the same order.
func forEach(participants []participant, f func(*participant) error) []error {
	var all sync.WaitGroup
	errs := make([]error, len(participants))
	for i := range participants {
		all.Go(func() { errs[i] = f(&participants[i]) })
	}
	all.Wait()
	return errs
}
