package ctl

import (
	"net"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

// avoidLockedPort switches to the daemon's Unix socket if the configured port would refuse the client for lack of a
// token, as it does after "cluster init". A server or a login on the command line is always used as given.
func (o *options) avoidLockedPort(given map[string]string) {
	for _, name := range []string{"serverurl", "username", "password"} {
		if _, ok := given[name]; ok {
			return
		}
	}
	socket, ok := config.SocketForLockedPort(o.configPath, o.serverURL, o.username)
	if !ok {
		return
	}
	// The user may lack access to the socket, or the daemon may still run with its earlier configuration.
	conn, err := net.DialTimeout("unix", socket.File, time.Second)
	if err != nil {
		return
	}
	conn.Close()
	o.serverURL = "unix://" + socket.File
	if password := socket.Password.Reveal(); o.username == "" && !strings.HasPrefix(password, "{SHA}") {
		o.username, o.password = socket.Username, password
	}
}
