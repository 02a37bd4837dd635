package config

import (
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// Agent holds the options of the [agent] section.
type Agent struct {
	Organization string
	// ServiceURLs maps application names to their aliases.
	ServiceURLs map[string]string
	// ServiceVersions maps application names to their versions.
	ServiceVersions map[string]string
	// AutoConfigure makes the node register itself when the daemon starts.
	AutoConfigure bool
	NodeGone404   bool
	// QuiesceTimeout limits the time to empty a node that is unregistered. It is at least one second.
	QuiesceTimeout time.Duration
	// InputNames lists environment variables that users may set although they are normally rejected.
	InputNames     []string
	RestartOnInput bool
	// Injection selects the groups that receive the HZN_ environment variables.
	Injection
	// AllAgreements is true for agreements=all, which includes applications without rules.
	AllAgreements bool
	// SignedRules is true if the require_signed option lists "rules".
	SignedRules bool
	// SignedConfig is true if the require_signed option lists "config".
	SignedConfig bool
	AllowJoin    bool
}

// agentName matches the names that the agent API accepts.
var agentName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9 \-*+()?&!_.@,:/\\]+$`)
})

// options returns the options of [agent].
func (a *Agent) options(*section) []option {
	return []option{
		{
			name:  "require_signed",
			value: "rules,config",
			text:  "the kinds of files that must be signed: rules, config or both",
			kind:  exampleValue,
			field: funcField{
				write: func(text string) error {
					signed, err := wordListParser([]string{"rules", "config"})(text)
					a.SignedRules, a.SignedConfig = slices.Contains(signed, "rules"), slices.Contains(signed, "config")
					return err
				},
				read: func() any { return [...]bool{a.SignedRules, a.SignedConfig} },
			},
		},
		newOption("organization", "supvisors", "the organization that the API reports for the node and its services",
			&a.Organization, parseAgentName),
		newOption("service_urls", "site:shop",
			"service URLs that clients can use as aliases of applications, as NAME:URL pairs",
			&a.ServiceURLs, pairsParser(parseAgentName)).withoutDefault(),
		newOption("service_versions", "site:1.0.0",
			"the versions that the API reports for applications, as NAME:VERSION pairs",
			&a.ServiceVersions, pairsParser(parseAgentName)).defaultingTo("1.0.0 for each application"),
		newOption("auto_configure", "true", "register the node automatically at startup", &a.AutoConfigure, ini.Bool),
		newOption("node_gone_404", "false", "answer GET /node with 404 while the node is not registered",
			&a.NodeGone404, ini.Bool),
		newOption("quiesce_timeout", "300", "the timeout in seconds for draining a node that is being unregistered",
			&a.QuiesceTimeout, parseTimeout),
		newOption("input_names", "TOKEN",
			"environment variables that clients may set although the API normally refuses them",
			&a.InputNames, parseInputs).withoutDefault(),
		newOption("restart_on_input", "false", "restart processes when a client changes their environment variables",
			&a.RestartOnInput, ini.Bool),
		newOption("agreements", "managed", "which applications have agreements: managed (only those with rules) or all",
			&a.AllAgreements, eitherParser("managed", "all")),
		newOption("allow_join", "false", "let POST /node join nodes that the configuration does not list",
			&a.AllowJoin, ini.Bool),
		newOption("inject_env", "false", injectEnvHelp, &a.Injection, parseInjection),
	}
}

func parseInputs(text string) ([]string, error) {
	names, _ := parseNames(text)
	for _, name := range names {
		if _, err := parseAgentName(name); err != nil {
			return nil, err
		}
	}
	return names, nil
}

func parseAgentName(s string) (string, error) {
	if !agentName().MatchString(s) {
		return "", fmt.Errorf(`%s must consist of letters, digits, spaces and - * + ( ) ? & ! _ . @ , : / \`,
			ini.Repr(s))
	}
	return s, nil
}

// parseTimeout parses a number of seconds. It rejects 0, because every wait must have a deadline.
func parseTimeout(s string) (time.Duration, error) {
	d, err := parseSeconds(s)
	if err == nil && d == 0 {
		err = fmt.Errorf("%s is too small: the minimum is 1 second", ini.Repr(s))
	}
	return d, err
}
