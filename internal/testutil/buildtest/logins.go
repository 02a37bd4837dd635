package buildtest

import (
	"os"
	"slices"
	"strings"
)

// WithoutLogins returns an environment in which supervisorctl finds no context and no login string. A test that runs
// the client without -s or -c needs it, so that it cannot reach the clusters of the user.
func WithoutLogins(env []string) []string {
	isLogin := func(entry string) bool { return strings.HasPrefix(entry, "SUPVISORS_LOGIN=") }
	return append(slices.DeleteFunc(slices.Clone(env), isLogin), "XDG_CONFIG_HOME="+os.DevNull)
}
