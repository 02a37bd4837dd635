package child

import (
	"os/user"
	"slices"
	"strconv"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/posix"
)

// provideUserName sets USER and LOGNAME for a command of an app, unless the app sets the variable itself. Like HOME,
// these variables are not part of a process.Spec, because a changed Spec restarts its process.
func (c *Command) provideUserName(own []string) {
	account, err := user.LookupId(strconv.Itoa(posix.EffectiveUID(c.UID)))
	if err != nil {
		return // The user of a container may have no name.
	}
	for _, prefix := range []string{"USER=", "LOGNAME="} {
		matches := func(variable string) bool { return strings.HasPrefix(variable, prefix) }
		if !slices.ContainsFunc(own, matches) {
			c.Env = append(slices.DeleteFunc(c.Env, matches), prefix+account.Username)
		}
	}
}
