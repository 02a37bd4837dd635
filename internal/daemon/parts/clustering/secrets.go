package clustering

import (
	"context"
	"errors"
	"io/fs"
	"os"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/rpc"
)

// erasedFile is a state file that exists from the erasure of the secrets until the node has stored those of a cluster again.
const erasedFile = "secrets.erased"

// secretsState says what a program of a set or an app waits for before it starts.
type secretsState = int32

const (
	// secretsAreCurrent: nothing, because a standalone daemon has all secrets, and a member gets each change at once.
	secretsAreCurrent secretsState = iota
	// secretsMayBeOld: the secrets of the connected peers. Without peers, the stored secrets apply at once.
	secretsMayBeOld
	// secretsAreErased: the secrets of the cluster, however long that takes.
	secretsAreErased
)

// loadSecretsState runs when the daemon of a cluster node starts.
func (r *resources) loadSecretsState(isUpgrade bool) {
	_, err := os.Lstat(r.State.Path(erasedFile))
	switch {
	case r.isRemovedForGood(): // The node has no sets, and its last processes have kept their secrets.
	case err == nil:
		r.secrets.Store(secretsAreErased)
	case !isUpgrade:
		r.secrets.Store(secretsMayBeOld)
	}
}

// markSecretsErased writes erasedFile, unless it exists.
func (r *resources) markSecretsErased() error {
	if _, err := os.Lstat(r.State.Path(erasedFile)); !errors.Is(err, fs.ErrNotExist) {
		return err
	}
	return r.State.Write(erasedFile, nil)
}

// followSecrets ends the waits for secrets once the node has met its cluster and stored the secrets, or returns when ctx ends.
func (r *resources) followSecrets(ctx context.Context) {
	if r.secrets.Load() == secretsAreCurrent || r.Cluster.AwaitStoredSecrets(ctx, hasMetCluster) != nil {
		return
	}
	r.removal.mu.Lock()
	defer r.removal.mu.Unlock()
	if r.secrets.Swap(secretsAreCurrent) == secretsAreErased && !r.isRemovedForGood() {
		r.State.Discard(erasedFile)
	}
}

// hasMetCluster reports whether the cluster has formed with another node, or has no other member.
func hasMetCluster(v *cluster.View) bool {
	isRunningPeer := func(i *cluster.InstanceView) bool { return i != v.Self && i.State == cluster.InstanceRunning }
	isOnlyMember := v.MembersKnown && len(v.Instances) == 1
	return v.CheckFromDistribution() == nil && (isOnlyMember || slices.ContainsFunc(v.Instances, isRunningPeer))
}

// AwaitSecrets returns when a program may start with the result of AppSecrets; see secretsState.
func (p *PlanPart) AwaitSecrets(ctx context.Context) error {
	switch p.deps.secrets.Load() {
	case secretsAreErased:
		return p.deps.Cluster.AwaitSecrets(ctx, hasMetCluster)
	case secretsMayBeOld:
		// Any other error means that the node has stopped, and so has no peers.
		if err := p.deps.Cluster.AwaitSecrets(ctx, nil); ctx.Err() != nil {
			return err
		}
	}
	return nil
}

// AppSecrets returns the current secrets of an app, for the start of a program.
func (p *PlanPart) AppSecrets(app string) (secrets []child.AppSecret) {
	for _, r := range p.currentSettings().ProgramSecrets(app) {
		secrets = append(secrets, child.AppSecret{
			Name:        r.Name,
			Value:       r.Secret,
			IsFromAdmin: r.By.Role == "" || r.By.Role == rpc.Admin.Role(),
		})
	}
	return secrets
}

func (p *PlanPart) currentSettings() settings.Set {
	if n := p.local.node.Load(); n != nil {
		return n.View().Settings
	}
	// Programs and hooks also start while the node is detached, such as just before and after an upgrade in place.
	return settings.NewSet(p.deps.loadSettings().Records)
}
