package supervisor

import (
	"fmt"
	"slices"

	"github.com/supvisors/supvisors/internal/config"
)

// Rollouts says which groups belong to roll-outs. Only a Trial changes such a group: Reread, Changes, Plan and Stale
// leave it out, and updates refuse it. All other groups belong to the configuration files.
type Rollouts interface {
	// HoldVersions keeps the roll-outs from switching the configuration to another version until release is called.
	HoldVersions() (release func())
	// OwnedByRollouts returns a predicate for the groups that roll-outs own now. It applies to active groups and to those
	// of cfg. Neither function may block.
	OwnedByRollouts(cfg *config.Config) func(config.Group) bool
}

// SetRollouts registers r, which decides which groups roll-outs own. Before this call, the configuration files own all
// groups.
func (s *Supervisor) SetRollouts(r Rollouts) { s.rollouts.Store(&r) }

func (s *Supervisor) holdVersions() (release func()) {
	if r := s.rollouts.Load(); r != nil {
		return (*r).HoldVersions()
	}
	return func() {}
}

// OwnedByFiles returns a predicate for the groups that an update to cfg may change. Call it before comparing the
// groups, so that a roll-out which ends meanwhile does not appear as a change.
func (s *Supervisor) OwnedByFiles(cfg *config.Config) func(group string) bool {
	r := s.rollouts.Load()
	if r == nil {
		return anyGroup
	}
	isOfRollout := (*r).OwnedByRollouts(cfg)
	excluded := map[string]bool{}
	for _, g := range slices.Concat(s.Active(), cfg.Groups) {
		if isOfRollout(g) {
			excluded[g.Name] = true
		}
	}
	return func(group string) bool { return !excluded[group] }
}

// CheckOwnedByFiles returns ErrOwnedByRollout unless users may add, update or remove a group. It looks at no other
// group, because an update calls it for each of thousands.
func (s *Supervisor) CheckOwnedByFiles(group string) error {
	r := s.rollouts.Load()
	if r == nil {
		return nil
	}
	cfg := s.loaded.Load()
	isOfRollout := (*r).OwnedByRollouts(cfg.Config)
	active := s.current.Load().named(group)
	configured, isConfigured := cfg.Group(group)
	if active != nil && isOfRollout(active.config) || isConfigured && isOfRollout(configured) {
		return fmt.Errorf("%s: %w", group, ErrOwnedByRollout)
	}
	return nil
}

// newFileUpdate prepares a user's update of a group to the most recently read configuration.
func (s *Supervisor) newFileUpdate(name string) (*update, error) {
	cfg := s.loaded.Load() // A version that is staged after the check must not become the target.
	if err := s.CheckOwnedByFiles(name); err != nil {
		return nil, err
	}
	return s.newUpdate(cfg, name)
}
