package settings

import "github.com/supvisors/supvisors/internal/secret"

// HasSecret reports whether the record holds the value of a secret, which may be empty.
func (r Record) HasSecret() bool { return r.Kind == Secret && !r.IsRemoved }

// SecretEnvironment returns the secrets of an app as "NAME=value", sorted by name. The strings are not redacted.
func (s Set) SecretEnvironment(app string) (env []string) {
	for _, r := range s.List(app, Secret) {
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
