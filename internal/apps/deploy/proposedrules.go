package deploy

import (
	"context"
	"errors"
	"fmt"
	"strconv"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
)

// proposeRules loads the Supvisors rules of a new set before its programs exist on any node. The committed
// rules remain as a fallback until the set is committed or rolled back.
func (s *sets) proposeRules(ctx context.Context, name string, v rollout.Version) error {
	if err := s.pointToVersion(name, configfiles.ProposedFile, v); err != nil {
		return err
	}
	paths, err := config.Set{Dir: s.dir(name, v)}.Files(config.RulesEnding)
	if err == nil && len(paths) > 0 {
		err = s.peers.reloadRules(ctx)
	}
	if err != nil {
		return errors.Join(fmt.Errorf("its rules cannot be applied: %w", err), s.withdrawRules(name))
	}
	return nil
}

// withdrawRules unloads the rules that proposeRules loaded, unless the set has been committed since.
func (s *sets) withdrawRules(name string) error {
	err := s.removePointer(name, configfiles.ProposedFile)
	s.peers.unloadProposedRules(err == nil)
	return err
}

// isProposedBy reports whether the set's uncommitted rules belong to r, and r is still running.
func (s *sets) isProposedBy(r rollout.Rollout) bool {
	proposed := s.readPointer(r.Subject.Name(), configfiles.ProposedFile)
	return !r.Phase.Ended() && proposed == strconv.Itoa(r.To.Number)
}

// withdrawStaleRules withdraws the proposed rules of a set unless r, its latest roll-out, still needs them.
func (s *sets) withdrawStaleRules(r rollout.Rollout) error {
	if s.isProposedBy(r) {
		return nil
	}
	return s.withdrawRules(r.Subject.Name())
}

// withdrawLeftoverRules runs when the daemon starts. It withdraws proposed rules that no task will withdraw, because
// their roll-out has ended or the node has lost its record.
func (s *sets) withdrawLeftoverRules(saved rollout.Saved) {
	for _, set := range configfiles.InstalledSets(s.local.Config, configfiles.ProposedFile) {
		subject := rollout.NewSubject(rollout.Set, set.Name)
		if saved.Inventories[subject].NeedsPrune && s.isProposedBy(rolloutFor(saved.Rollouts, subject)) {
			continue
		}
		if err := s.withdrawRules(set.Name); err != nil {
			s.local.Log.Warn("the rules of an unfinished roll-out cannot be removed", "set", set.Name, "error", err)
		}
	}
}
