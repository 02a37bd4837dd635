package daemon

import (
	"fmt"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
)

// Earlier releases only warn about options that they do not know. If such an option closes a port, an upgrade to
// one of them would open the port. So a successful CheckUpgrade prints the options of that kind that it enforces.
const (
	tokensOnlyOption = "tokens_only"
	proxyLoginOption = "[proxy_login]"
)

// checkLoginOptions returns an error if the binary at path would ignore an option that closes a port, now or at
// its next restart. report is the output of that binary's CheckUpgrade.
func (s *session) checkLoginOptions(path, report string) error {
	onDisk, err := configfiles.Load(config.LoadPartly, s.process.path, s.process.flags)
	configs := []*config.Config{s.Config, s.Supervisor.Loaded()}
	// Files that only the new binary can read were written for it.
	if err == nil {
		configs = append(configs, onDisk)
	}
	return requireLoginOptions(path, report, configs...)
}

func requireLoginOptions(path, report string, configs ...*config.Config) error {
	const text = "%s does not support %s, and would open the ports without a login: choose a newer release"
	known := strings.Split(report, "\n")
	for _, cfg := range configs {
		switch {
		case cfg.HasTokensOnlyPort() && !slices.Contains(known, tokensOnlyOption):
			return fmt.Errorf(text, path, tokensOnlyOption)
		case cfg.ProxyLogin != nil && !slices.Contains(known, proxyLoginOption):
			return fmt.Errorf(text, path, proxyLoginOption)
		}
	}
	return nil
}
