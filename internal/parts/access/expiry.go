package access

import "github.com/supvisors/supvisors/internal/api/doctor"

// credentials returns the valid tokens whose expiry may surprise their users.
func (a *Part) credentials() (list []doctor.Credential) {
	for _, t := range a.deps.gate.Tokens.List() {
		if !t.Expires.IsZero() && t.Expires.Sub(t.Created) >= doctor.MinTokenLifetime {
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
