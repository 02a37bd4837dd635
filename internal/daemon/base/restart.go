package base

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/listener"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// RestartPath is where a peer asks whether this node could start again.
const RestartPath = "/cluster/restart"

// RestartTimeout bounds the answer: a host name in the files may need a slow DNS server.
const RestartTimeout = 10 * time.Second

// CheckRestart returns why the daemon could not start again with its files as they are now. The client that requests a restart gets the reason while all
// programs still run. The error is a *config.Error. Trouble with a program is not among it: it costs that program alone.
func (b *Base) CheckRestart() error {
	ctx, cancel := context.WithTimeout(context.Background(), RestartTimeout) // not that of the session, which would keep the sockets
	defer cancel()
	flags := b.Flags
	flags.Site = nil // the node may get another nick
	next, err := LoadConfig(config.LoadWith, b.Path, flags)
	for i := 0; err == nil && i < len(b.restarts); i++ {
		err = b.restarts[i](ctx, next)
	}
	if _, explained := errors.AsType[*config.Error](err); err == nil || explained {
		return err
	}
	return Unusable(err.Error())
}

// Unusable returns the error of a configuration with which the daemon could not start.
func Unusable(text string) error { return &config.Error{Problems: []config.Problem{{Text: text}}} }

// CheckLog looks whether the log of a daemon can be opened.
func CheckLog(path string) error {
	if path == "" || path == "syslog" {
		return nil
	}
	if err := supervisor.CheckLog(path); err != nil {
		return fmt.Errorf("the log %s cannot be opened: %w", path, err)
	}
	return nil
}

// ServerTLS is how a TCP server speaks; nil stands for plain HTTP.
func ServerTLS(i config.InetServer) (*tls.Config, error) {
	files := listener.TLSFiles{Cert: i.CertFile, Key: i.KeyFile, CA: i.CACerts}
	if !files.Enabled() {
		return nil, nil
	}
	return files.Server()
}

// CheckTLS returns which certificate, key or authority of a configuration cannot be used.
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
