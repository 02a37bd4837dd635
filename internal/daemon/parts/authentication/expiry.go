package authentication

import (
	"time"

	"github.com/supvisors/supvisors/internal/api/doctor"
)

// credentials returns the tokens whose expiry may surprise their users. It includes those that have just expired,
// because their problem is not resolved.
func (a *Part) credentials() (list []doctor.Credential) {
	for _, t := range a.deps.gate.Tokens.All() {
		if t.MayBeInUse(time.Now()) && !t.Expires.IsZero() && t.Expires.Sub(t.Created) >= doctor.MinTokenLifetime {
			list = append(list, doctor.Credential{
				Kind:    doctor.AccessToken,
				Name:    t.Name,
				Issued:  t.Created,
				Expires: t.Expires,
			})
		}
	}
	return list
}
