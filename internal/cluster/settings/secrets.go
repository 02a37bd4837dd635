package settings

import (
	"slices"

	"github.com/supvisors/supvisors/internal/lib/secret"
)

// HasSecret reports whether the record holds the value of a secret, which may be empty.
func (r Record) HasSecret() bool { return r.Kind == Secret && !r.IsRemoved }

// ProgramSecrets returns the secrets that the programs and commands of an app get, sorted by name.
func (s Set) ProgramSecrets(app string) []Record {
	return slices.DeleteFunc(s.List(app, Secret), func(r Record) bool { return r.Name == OwnCertificate })
}

// SecretChanges is like ProgramSecrets, but includes the records of removed secrets.
func (s Set) SecretChanges(app string) (changes []Record) {
	for _, r := range s.byApplication[app] {
		if r.Kind == Secret && r.Name != OwnCertificate {
			changes = append(changes, r)
		}
	}
	return sortByKey(changes)
}

// SecretsClock returns the highest clock among the SecretChanges of an app, or 0.
func (s Set) SecretsClock(app string) (clock int64) {
	for _, r := range s.SecretChanges(app) {
		clock = max(clock, r.Clock)
	}
	return clock
}

// SecretEnvironment returns the ProgramSecrets of an app as "NAME=value", sorted by name. The strings are not redacted.
func (s Set) SecretEnvironment(app string) (env []string) {
	for _, r := range s.ProgramSecrets(app) {
		env = append(env, r.Name+"="+r.Secret.Reveal())
	}
	return env
}

// SecretValues returns the values of the secrets of an app, for a [secret.Hider].
func (s Set) SecretValues(app string) (values []secret.String) {
	for _, r := range s.List(app, Secret) {
		values = append(values, r.Secret)
	}
	return values
}
