package join

import (
	"cmp"
	"fmt"
	"os"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/hostport"
)

const (
	daemonSection  = "supervisord"
	portSection    = "inet_http_server"
	socketSection  = "unix_http_server"
	clusterSection = "rpcinterface:supvisors"

	defaultPort = "*:9001"
)

// A setting is one option of a configuration section.
type setting struct{ section, key, value string }

// hasIdentity reports whether cfg is the configuration of a node with certificates.
func hasIdentity(cfg *config.Config) bool { return cfg.Supvisors != nil && cfg.Supvisors.Identity }

// hasPort reports whether cfg gives the address of the node's port. The port's section may exist without one.
func hasPort(cfg *config.Config) bool {
	return len(cfg.Inet) > 0 && isSet(cfg, cfg.Inet[0].Section, "port")
}

// conflictError reports that an option of the user stands in the way.
func conflictError(cfg *config.Config, section, key, consequence string) error {
	value, _ := cfg.Document().Lookup(section, key)
	return fmt.Errorf("%s sets %s = %s, which %s: change or remove that line first",
		value.Pos, key, value.Text, consequence)
}

func isSet(cfg *config.Config, section, key string) bool {
	_, given := cfg.Document().Lookup(section, key)
	return given
}

// checkConflicts returns an error if the command or one of its flags contradicts a value of the user.
func (c *command) checkConflicts(cfg *config.Config) error {
	if c.port != "" && hasPort(cfg) {
		host, port, err := hostport.Parse(c.port)
		if err != nil {
			return fmt.Errorf("--port: %w", err)
		}
		if first := cfg.Inet[0]; first.Host != host || first.Port != port {
			return conflictError(cfg, first.Section, "port", "contradicts --port "+c.port)
		}
	}
	isOtherName := c.name != "" && c.name != cfg.Supervisord.Identifier
	switch {
	case isOtherName && c.flags.Values["identifier"] != "":
		return fmt.Errorf("--identifier contradicts --name %s: leave one of them out", c.name)
	case isOtherName && isSet(cfg, daemonSection, "identifier"):
		return conflictError(cfg, daemonSection, "identifier", "contradicts --name "+c.name)
	case c.noFleet && cfg.Supervisord.Fleet:
		return conflictError(cfg, daemonSection, "fleet", "contradicts --no-fleet")
	case !hasIdentity(cfg) && isSet(cfg, clusterSection, "cluster_identity"):
		return conflictError(cfg, clusterSection, "cluster_identity", "turns certificates off")
	}
	return nil
}

// missingSettings returns the options that a node needs and that no file sets, grouped by section. A host that
// already has a certificate keeps its name and its choice about fleet.
func (c *command) missingSettings(cfg *config.Config, hasCertificate bool) ([]setting, error) {
	var wanted []setting
	add := func(section, key, value string) {
		wanted = append(wanted, setting{section: section, key: key, value: strings.ReplaceAll(value, "%", "%%")})
	}
	isNew := !hasCertificate || !hasIdentity(cfg)
	hostname, err := os.Hostname()
	if err != nil {
		return nil, fmt.Errorf("cannot find the name of this host: %w", err)
	}
	nick := cfg.Supervisord.Identifier
	if !isSet(cfg, daemonSection, "identifier") && (isNew || c.name != "") {
		nick = cmp.Or(c.name, c.flags.Values["identifier"], hostname)
		add(daemonSection, "identifier", nick)
	}
	if isNew && !c.noFleet {
		add(daemonSection, "fleet", "true")
	}
	stateDir, err := statedir.Lasting(cfg)
	if err != nil {
		return nil, err
	}
	if stateDir != "" {
		add(daemonSection, "state_dir", stateDir)
	}
	if len(cfg.Inet) == 0 {
		add(portSection, "port", cmp.Or(c.port, defaultPort))
		add(portSection, "tokens_only", "true")
	} else if !hasPort(cfg) {
		add(cfg.Inet[0].Section, "port", cmp.Or(c.port, defaultPort))
	}
	hasUsers := cfg.HasUsersAt(nick)
	// The node asks for a login without these lines too, but they keep its ports closed if it goes back to the previous
	// release. On a host that has cluster_identity already, the open ports are those that the user wants open.
	if !hasUsers && !hasIdentity(cfg) {
		for _, port := range cfg.PortsWithoutLogin() {
			if isSet(cfg, port.Section, "tokens_only") {
				return nil, conflictError(cfg, port.Section, "tokens_only", "leaves the port without a login")
			}
			add(port.Section, "tokens_only", "true")
		}
	}
	// Without a socket, a user or a password, there would be no way to create the first token.
	if len(cfg.Unix) == 0 && !hasUsers && (len(cfg.Inet) == 0 || cfg.Inet[0].Username == "") {
		add(socketSection, "file", statedir.BesidePidfile(cfg, ".sock"))
	}
	if !hasIdentity(cfg) {
		add(clusterSection, "supervisor.rpcinterface_factory", "supvisors.plugin:make_supvisors_rpcinterface")
		add(clusterSection, "cluster_identity", "true")
		add(clusterSection, "synchro_options", "LIST,TIMEOUT")
	}
	return slices.DeleteFunc(wanted, func(s setting) bool { return isSet(cfg, s.section, s.key) }), nil
}

// explain returns what the user should know before the setting is added, or "".
func (s setting) explain() string {
	switch s.key {
	case "fleet":
		return "fleet=true allows deploy and apply, with which an admin of any node can run any command on this host. " +
			"--no-fleet leaves it out."
	case "state_dir":
		return "state_dir moves the node's state out of a temporary folder, so that it survives a reboot."
	case "tokens_only":
		return "tokens_only=true makes [" + s.section + "] ask every client for a login, also on this host."
	case "file":
		return "On this host, supervisorctl -s unix://" + s.value + " needs no login."
	}
	return ""
}
