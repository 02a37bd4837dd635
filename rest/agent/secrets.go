package agent

import "github.com/supvisors/supvisors/internal/lib/secret"

// masked replaces a value that the client may not see.
const masked = "********"

// clearance determines which confidential values a client may see.
type clearance int

const (
	// seesNoValues is for read-only clients. They see the names of environment variables, but no values.
	seesNoValues clearance = iota
	// seesPlainValues is for local callers without a key. They see the values that do not look like secrets.
	seesPlainValues
	// seesAllValues is for the global key and for admins.
	seesAllValues
)

// clearance returns the client's level of access to confidential values.
func (c client) clearance() clearance {
	switch {
	case c.scope != Global:
		return seesNoValues
	case c.keyless:
		return seesPlainValues
	}
	return seesAllValues
}

// hidesProperty reports whether the value of a property with this name is masked.
func (c clearance) hidesProperty(name string) bool {
	return c != seesAllValues && secret.IsSuspectName(name)
}

// hidesVariable reports whether the value of an environment variable with this name is masked.
func (c clearance) hidesVariable(name string) bool { return c == seesNoValues || c.hidesProperty(name) }

// redactEnvironment returns a copy of the environment of a process as the client may see it.
func (c clearance) redactEnvironment(env map[string]string) map[string]string {
	view := map[string]string{}
	for name, value := range env {
		if c.hidesVariable(name) || c != seesAllValues && secret.HasURLPassword(value) {
			value = masked
		}
		view[name] = value
	}
	return view
}

// redactCommand returns a command line as the client may see it.
func (c clearance) redactCommand(line string) string {
	if c == seesAllValues {
		return line
	}
	return secret.RedactCommand(line)
}

// redactArgs returns the words of a command as the client may see them.
func (c clearance) redactArgs(args []string) []string {
	if c == seesAllValues {
		return args
	}
	return secret.RedactArgs(args)
}
