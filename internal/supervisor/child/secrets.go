package child

import (
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/posix"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
)

// AppSecret is a variable that all programs of an app get.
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

// appSecrets returns the secrets for a command of the process.
func (s *Shared) appSecrets(spec *process.Spec) ([]AppSecret, error) {
	if !spec.IsInApp() || s.AppSecrets == nil {
		return nil, nil
	}
	secrets := s.AppSecrets(spec.App.Name)
	for _, v := range secrets {
		// The secret may be older than the version that has this program.
		if !v.IsFromAdmin && RunsAsOtherUser(spec) {
			return nil, fmt.Errorf("an operator has set the secret %s, but this program runs as another user than "+
				"its app: an admin must set the secret again or remove it", v.Name)
		}
	}
	return secrets, nil
}
