package clustering

import (
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/cluster/node"
	"github.com/supvisors/supvisors/internal/cluster/node/certs"
	"github.com/supvisors/supvisors/internal/cluster/node/enroll"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/intent"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// A node that is removed for good stops what its cluster gave it, and erases the cluster's secrets. It keeps its own
// programs, the data of apps, and the secrets of the processes that still run. Package enroll erases the gossip secret
// and the CA key.

// removalReason is the cause of the stops on a removed node.
const removalReason = "its node was removed from the cluster"

// isRemovedForGood reports whether a removal has revoked the certificate of this node.
func (r *resources) isRemovedForGood() bool {
	return r.Identity != nil && r.Identity.IsRemovedForGood()
}

// eraseCluster stops the replicas and the programs of sets, and erases the secrets, if this node is removed for good. An
// error says what is left. Each step can be repeated.
func (p drainer) eraseCluster(ctx context.Context) error {
	if !p.isRemovedForGood() {
		return nil
	}
	p.removal.mu.Lock()
	defer p.removal.mu.Unlock()
	ctx = caller.WithReason(ctx, caller.ReasonOther, removalReason)
	if err := p.Cluster.Withdraw(ctx, false); err != nil && !errors.Is(err, node.ErrNoMember) {
		return err
	}
	return errors.Join(p.removeReplicas(ctx), p.removeSetGroups(ctx), p.eraseSecrets(ctx))
}

// removeReplicas stops and removes the replicas of this node. A run of an app's job may finish first.
func (p drainer) removeReplicas(ctx context.Context) error {
	var errs []error
	for _, proc := range p.Supervisor.Processes() {
		if proc.Spec.Replica != nil {
			errs = append(errs, p.Supervisor.RemoveReplica(ctx, proc.Spec.Namespec()))
		}
	}
	return errors.Join(errs...)
}

// removeSetGroups stops and removes the groups that sets define. The configuration of a node that is removed for good has
// no sets, so an update does that. If the configuration cannot be read, the groups are only stopped.
func (p drainer) removeSetGroups(ctx context.Context) error {
	var errs []error
	for _, group := range slices.Backward(p.setGroups()) {
		err := p.Supervisor.StageGroup(group.Name)
		if err == nil {
			err = p.Supervisor.UpdateGroup(ctx, group.Name, func() {})
		}
		errs = append(errs, err)
	}
	for _, group := range slices.Backward(p.setGroups()) {
		_, err := p.Supervisor.StopGroup(ctx, intent.Command{}, group.Name, true)
		errs = append(errs, err)
	}
	return errors.Join(errs...)
}

// setGroups returns the active groups that sets define, by priority.
func (p drainer) setGroups() []config.Group {
	return slices.DeleteFunc(p.Supervisor.Active(), func(g config.Group) bool { return !p.Supervisor.IsDefinedBySet(g) })
}

// eraseSecrets deletes the secrets that no process needs, the join tokens, and the damaged files that may have either.
func (p drainer) eraseSecrets(ctx context.Context) error {
	inUse := secretsInUse(p.Supervisor.Processes(), p.Supervisor.IsInSet)
	markErr := p.markSecretsErased()
	if err := p.Cluster.EraseSecrets(ctx, inUse); err != nil {
		return fmt.Errorf("erase the secrets: %w", err)
	}
	p.State.Discard(enroll.TokensFile)
	now := time.Now()
	err := errors.Join(markErr, p.State.RemoveDamaged(settingsFile, now), p.State.RemoveDamaged(certs.SharedFile, now))
	if p.State.IsUnsaved(certs.SharedFile) {
		err = errors.Join(err, errors.New("cannot write "+p.State.Path(certs.SharedFile)))
	}
	if len(inUse) > 0 {
		err = errors.Join(err, fmt.Errorf("the secrets of %s stay while its processes run", strings.Join(inUse, ", ")))
	}
	return err
}

// secretsInUse returns the sorted names of the apps and groups that get secrets, and have a process that has not ended.
func secretsInUse(processes []supervisor.Process, isInSet func(group string) bool) (names []string) {
	for _, p := range processes {
		hasEnded := p.Info.State.IsStopped() && !p.Info.PostStop
		if !hasEnded && (p.Spec.IsInApp() || isInSet(p.Spec.Group)) {
			names = append(names, p.Spec.SecretsName())
		}
	}
	slices.Sort(names)
	return slices.Compact(names)
}
