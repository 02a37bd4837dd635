package ctl

import (
	"cmp"
	"errors"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/ctl/client"
)

// suggestLogin tells the user how to reach a daemon after a command has found none, or has been refused a login. err is
// the error that the command has returned, or nil.
func (c *control) suggestLogin(cmd *command, err error) {
	expired, isExpired := errors.AsType[*client.ExpiredTokenError](err)
	isUnreachable := c.isUnreachable || dialError(err) != nil
	switch other := c.target.skippedContext; {
	case isExpired && cmd.family == familyNative: // The error itself has been printed.
	case isExpired: // Supervisor has no tokens, so no script expects its output here.
		c.notef("%s", expired.Error())
	case isUnauthorized(err) && (c.cluster() != nil || c.username == config.TokenUser):
		c.suggest(cmd, client.ErrLoginRefused.Error())
	case other != "" && (isUnreachable || isUnauthorized(err)):
		c.suggest(cmd, "./"+c.configPath+" has chosen this daemon. For your login, write: supervisorctl --context "+other)
	case isUnreachable && c.target.isDefault && c.cluster() == nil:
		c.suggest(cmd, "Start the daemon of this machine, or log in to a server with: supervisorctl login")
		if isTerminal(c.errOut) {
			c.advisef("%s", c.addressOriginHint())
		}
	case isTerminal(c.errOut) && c.exitStatus != exitSuccess:
		if hint := c.connectionHint(cmp.Or(err, c.advice.printedErr)); hint != "" {
			c.advisef("%s", hint)
		}
	}
}
