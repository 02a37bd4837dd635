package config

import (
	"fmt"
	"regexp"
	"slices"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config/ini"
)

// Agent are the options of [agent].
type Agent struct {
	Organization    string            // "supvisors" by default
	ServiceURLs     map[string]string // aliases of applications
	ServiceVersions map[string]string // of applications
	AutoConfigure   bool              // the node registers itself at the start at start
	NodeGone404     bool
	QuiesceTimeout  time.Duration // at least a second
	InputNames      []string      // variables that users may set although they are refused otherwise
	RestartOnInput  bool
	Injection            // of the HZN_ variables
	AllAgreements   bool // agreements = all
	SignedRules     bool // require_signed has rules
	SignedConfig    bool // require_signed has config
	AllowJoin       bool
}

// agentName is what the agent API takes as a name.
var agentName = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`^[A-Za-z0-9 \-*+()?&!_.@,:/\\]+$`)
})

// options returns the options of [agent].
func (a *Agent) options(*section) []option {
	return []option{
		{
			name:  "require_signed",
			value: "rules,config",
			text:  "e.g. the kinds of files that need a signature",
			field: part{
				write: func(text string) error {
					signed, err := oneOrMore([]string{"rules", "config"})(text)
					a.SignedRules, a.SignedConfig = slices.Contains(signed, "rules"), slices.Contains(signed, "config")
					return err
				},
				read: func() any { return [...]bool{a.SignedRules, a.SignedConfig} },
			},
		},
		row("organization", "supvisors", "the organization of the node", &a.Organization, parseAgentName),
		row("service_urls", "site:shop", "e.g. aliases of applications", &a.ServiceURLs, pairs(parseAgentName)),
		row("service_versions", "site:1.0.0", "e.g. versions of applications", &a.ServiceVersions,
			pairs(parseAgentName)),
		row("auto_configure", "true", "the node registers itself at the start", &a.AutoConfigure, ini.Bool),
		row("node_gone_404", "false", "answer GET /node with 404 while the node is not registered", &a.NodeGone404,
			ini.Bool),
		row("quiesce_timeout", "300", "seconds for emptying a node that is unregistered", &a.QuiesceTimeout,
			parseTimeout),
		row("input_names", "TOKEN", "e.g. variables that clients can set although they are normally refused",
			&a.InputNames, parseInputs),
		row("restart_on_input", "false", "restart processes whose variables have changed", &a.RestartOnInput, ini.Bool),
		row("agreements", "managed", "managed, or all, which includes applications without rules", &a.AllAgreements,
			either("managed", "all")),
		row("allow_join", "false", "let POST /node name nodes that this file does not name", &a.AllowJoin, ini.Bool),
		row("inject_env", "false", injected, &a.Injection, parseInjection),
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
		return "", fmt.Errorf(`%s is not made of letters, digits, spaces and - * + ( ) ? & ! _ . @ , : / \`,
			ini.Repr(s))
	}
	return s, nil
}

// parseTimeout reads a number of seconds, at least 1: every wait has a deadline.
func parseTimeout(s string) (time.Duration, error) {
	d, err := parseSeconds(s)
	if err == nil && d == 0 {
		err = fmt.Errorf("%s is not 1 or more seconds", ini.Repr(s))
	}
	return d, err
}
