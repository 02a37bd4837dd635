package supervisor

import (
	"context"
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/config"
)

// If two updates of a group overlap and have different configurations, the later update wins. The earlier update
// finishes the replacement that it has begun, so that it leaves no process stopped, and begins no other. The later
// update does not wait for the new processes to start, because it may be the repair of a start that hangs.

// errSuperseded is the result of an update that has left its remaining processes to a later update.
var errSuperseded = errors.New("a later update with another configuration has taken over")

// begin announces the update to the cluster, to AddReplica and to other updates, and takes over from the updates that
// conflict with it. The caller must call end, even after an error.
func (u *update) begin(ctx context.Context) (end func(), err error) {
	announceEnd := u.announceUpdate(u.name)
	end = func() {
		u.configRevision.Add(1)
		announceEnd()
		u.mu.Lock()
		defer u.mu.Unlock()
		delete(u.updates, u)
	}
	for _, replaced := range u.supersedeOthers() {
		select {
		case <-replaced:
		case <-ctx.Done():
			return end, fmt.Errorf("update group %s: wait for an earlier update: %w", u.name, ctx.Err())
		}
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	return end, u.compare()
}

// supersedeOthers registers the update and marks the updates that conflict with it. It returns channels that are
// closed when their current replacements have ended.
func (u *update) supersedeOthers() (replacements []<-chan struct{}) {
	u.mu.Lock()
	defer u.mu.Unlock()
	for other := range u.updates {
		if !u.conflictsWith(other) {
			continue
		}
		other.isSuperseded = true
		if other.replaced != nil {
			replacements = append(replacements, other.replaced)
		}
	}
	u.updates[u] = true
	return replacements
}

// conflictsWith reports whether two updates give the same group different configurations.
func (u *update) conflictsWith(other *update) bool {
	if u.name != other.name {
		return false
	}
	if u.configured == nil || other.configured == nil {
		return u.configured != other.configured
	}
	ours := &config.Config{Groups: []config.Group{*u.configured}}
	theirs := &config.Config{Groups: []config.Group{*other.configured}}
	return len(config.Diff(theirs, ours).Changed) > 0
}

// beginReplacement makes conflicting updates wait until end is called. It fails if one of them has taken over.
func (u *update) beginReplacement() (end func(), err error) {
	u.mu.Lock()
	defer u.mu.Unlock()
	if u.isSuperseded {
		return nil, fmt.Errorf("update group %s: %w", u.name, errSuperseded)
	}
	replaced := make(chan struct{})
	u.replaced = replaced
	return func() { close(replaced) }, nil
}
