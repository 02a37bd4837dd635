package configfiles

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/access/listener"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// RestartPath is the HTTP path at which a peer requests the result of CheckRestart.
const RestartPath = "/cluster/restart"

// RestartTimeout limits CheckRestart, which may have to resolve host names with a slow DNS server.
const RestartTimeout = 10 * time.Second

// CheckRestart returns a *config.Error if the daemon could not start with its current files. This lets a client that
// requests a restart learn the reason while all programs still run.
func (l *Loader) CheckRestart() error {
	// The context must not carry the daemon's socket registry, which would keep the test sockets open.
	ctx, cancel := context.WithTimeout(context.Background(), RestartTimeout)
	defer cancel()
	flags := l.flags
	flags.Site = nil // The node may have another nick after the restart.
	next, err := Load(config.Load, l.env.Path, flags)
	if err == nil {
		err = l.hooks.RunRestartChecks(ctx, next)
	}
	if _, isConfigError := errors.AsType[*config.Error](err); err == nil || isConfigError {
		return err
	}
	return UnusableError(err.Error())
}

// UnusableError returns a *config.Error whose text explains why the daemon could not start.
func UnusableError(text string) error { return &config.Error{Problems: []config.Problem{{Text: text}}} }

// CheckLog returns an error if the daemon's log file cannot be opened.
func CheckLog(path string) error {
	if path == "" || path == "syslog" {
		return nil
	}
	if err := supervisor.CheckLog(path); err != nil {
		return fmt.Errorf("the log %s cannot be opened: %w", path, err)
	}
	return nil
}

// ServerTLS returns the TLS configuration of a TCP server, or nil if the server uses plain HTTP.
func ServerTLS(i config.InetServer) (*tls.Config, error) {
	files := listener.TLSFiles{Cert: i.CertFile, Key: i.KeyFile, CA: i.CACerts}
	if !files.Enabled() {
		return nil, nil
	}
	return files.Server()
}

// CheckTLS returns an error if a certificate, key or CA file that the configuration names cannot be loaded.
func CheckTLS(cfg *config.Config) error {
	servers := slices.Clone(cfg.Inet)
	for _, r := range cfg.Rest {
		servers = append(servers, r.Server)
	}
	for _, server := range servers {
		if _, err := ServerTLS(server); err != nil {
			return fmt.Errorf("[%s]: %w", server.Section, err)
		}
	}
	return nil
}
