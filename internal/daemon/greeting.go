package daemon

import (
	"fmt"
	"io"
	"net"
	"os"
	"strconv"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
)

// greet prints that the daemon runs in the background, and suggests the next command. It prints only to a
// terminal, so that scripts see the same output as with Supervisor.
func greet(stdout io.Writer, cfg *config.Config, flags config.Flags, pid int) {
	if file, ok := stdout.(*os.File); ok && !cfg.Supervisord.Silent {
		if _, err := unix.IoctlGetTermios(int(file.Fd()), unix.TCGETS); err == nil {
			fmt.Fprintln(stdout, greeting(cfg, flags, pid))
		}
	}
}

func greeting(cfg *config.Config, flags config.Flags, pid int) string {
	text := fmt.Sprintf("supvisors is running: pid %d, log %s", pid, cfg.Supervisord.Logfile)
	switch {
	case len(cfg.Inet) > 0:
		server := cfg.Inet[0]
		scheme, host := "http://", server.Host
		if server.CertFile != "" {
			scheme = "https://"
		}
		if ip := net.ParseIP(host); host == "" || ip.IsUnspecified() {
			host = "localhost"
		}
		text += ", " + scheme + net.JoinHostPort(host, strconv.Itoa(server.Port))
	case len(cfg.Unix) > 0:
		text += ", " + cfg.Unix[0].File
	default:
		return text
	}
	text += ". Next: supervisorctl "
	if flags.Configuration != "" {
		text += "-c " + flags.Configuration + " "
	}
	return text + "status"
}
