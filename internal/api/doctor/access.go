package doctor

import (
	"strings"

	"github.com/supvisors/supvisors/internal/config"
)

// Exposure is a security weakness in the configuration that admits more clients than its author probably
// expects, or that makes the node refuse clients.
type Exposure struct {
	Severity Severity
	// Section is the section of the configuration that needs the change.
	Section string
	Problem string
	Hint    string
}

// Exposures returns the access control weaknesses of a node, for the check and doctor commands and for the log.
// It takes the ports from running, the configuration with which the daemon started. It takes users and releases
// from loaded, the configuration that was read last. lacksSecret is true if the node belongs to a cluster that
// has neither a secret nor certificates.
func Exposures(running, loaded *config.Config, node string, lacksSecret bool) (found []Exposure) {
	if loaded.ProxyLogin != nil && loaded.ProxyLogin.Secret == "" {
		found = append(found, Exposure{
			Severity: Error,
			Section:  "proxy_login",
			Problem:  "single sign-on is off, because [proxy_login] has no secret_file",
			Hint: "write the output of openssl rand -hex 32 into a file, name the file in secret_file, " +
				"let the proxy send its content in the header Proxy-Secret, and run supervisorctl reread",
		})
	}
	hasUsers := loaded.HasUsersAt(node)
	if lacksSecret && (hasUsers || running.HasTokensOnlyPort()) {
		logins := "users"
		if !hasUsers {
			logins = "tokens_only"
		}
		return append(found, Exposure{
			Severity: Error,
			Section:  "rpcinterface:supvisors",
			Problem: "this node has " + logins + ", but the cluster has no secret, so any host can pose as a node. " +
				"Programs keep running, but the node refuses commands, logs, tokens and roll-outs from other nodes",
			Hint: "set the same cluster_secret in [rpcinterface:supvisors] on all nodes, stop all of them, and then start them. " +
				"Restarting one after the other would run managed programs twice",
		})
	}
	if hasUsers {
		return found
	}
	var commands []string
	if running.Supervisord.Fleet {
		commands = append(commands, "apply (fleet=true)")
	}
	if len(loaded.Releases) > 0 {
		commands = append(commands, "deploy ([release:"+loaded.Releases[0].Name+"])")
	}
	for _, port := range running.PortsWithoutLogin() {
		if len(loaded.Users) > 0 {
			found = append(found, Exposure{
				Severity: Warning,
				Section:  port.Section,
				Problem: "no [user:] section applies to the node " + node + ", so [" + port.Section +
					"] asks for no login",
				Hint: "add " + node + " to the option nodes of a user, or give the port a username and a password",
			})
		}
		if len(commands) > 0 {
			found = append(found, Exposure{
				Severity: Warning,
				Section:  port.Section,
				Problem: "[" + port.Section + "] has no login, so anyone who reaches the port can run code by " +
					strings.Join(commands, " and "),
				Hint: "give the port a username and a password, or add a section [user:NAME]",
			})
		}
	}
	return found
}

// AsProblem converts the exposure to a Problem of the Access check.
func (e Exposure) AsProblem() Problem {
	return Problem{Severity: e.Severity, Check: Access, Problem: e.Problem, Hint: e.Hint, Instance: e.Section}
}

// String returns the problem and the hint for fixing it in one line.
func (e Exposure) String() string { return e.Problem + ": " + e.Hint }
