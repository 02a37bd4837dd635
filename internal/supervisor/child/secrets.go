package child

import (
	"context"
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// AppSecret is a variable that all programs of an app get, or those of a group that a set defines.
type AppSecret struct {
	Name  string
	Value secret.String
	// IsFromAdmin is false if an operator has set the value.
	IsFromAdmin bool
}

// RunsAsOtherUser reports whether a program of an app runs as another user than the app's. With a variable such as
// LD_PRELOAD, an operator of the app would gain the rights of that user.
func RunsAsOtherUser(spec *process.Spec) bool {
	return posix.EffectiveUID(spec.UID) != posix.EffectiveUID(spec.App.UID)
}

// appSecrets returns the secrets for a command of the process. A process of an app gets the secrets of the app, and a
// group that a set defines gets those of its name. A group of the node's own files gets none, because other nodes must
// not influence it. isInSet is AttachedCommand.IsInSet.
func (s *Shared) appSecrets(ctx context.Context, spec *process.Spec, isInSet bool) ([]AppSecret, error) {
	isInSet = isInSet || s.IsInSet != nil && s.IsInSet(spec.Group)
	if s.AppSecrets == nil || !spec.IsInApp() && !isInSet {
		return nil, nil
	}
	if s.AwaitSecrets != nil {
		if err := s.AwaitSecrets(ctx); err != nil {
			return nil, fmt.Errorf("wait for the secrets of the cluster: %w", err)
		}
	}
	secrets := s.AppSecrets(spec.SecretsName())
	for _, v := range secrets {
		// The secret may be older than the version that has this program.
		switch {
		case v.IsFromAdmin:
		case !spec.IsInApp():
			return nil, fmt.Errorf("an operator has set the secret %s, but this program belongs to a set: "+
				"an admin must set the secret again or remove it", v.Name)
		case RunsAsOtherUser(spec):
			return nil, fmt.Errorf("an operator has set the secret %s, but this program runs as another user than "+
				"its app: an admin must set the secret again or remove it", v.Name)
		}
	}
	return secrets, nil
}
