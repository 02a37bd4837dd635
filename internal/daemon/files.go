package daemon

import (
	"context"
	"fmt"
	"os"

	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/supervisor"
)

// writePIDFile writes the pid file of the session. That of the one before stays until then: a monitor that misses it would start a second daemon.
func (p *daemonProcess) writePIDFile(s *session) {
	path := s.Config.Supervisord.Pidfile
	if p.pidfile != path {
		p.removePIDFile()
	}
	if err := supervisor.WritePIDFile(path); err != nil {
		s.Log.Log(context.Background(), supervisor.LevelCritical, err.Error())
		return
	}
	p.pidfile = path
	if s.Before != "" {
		s.Log.Info(fmt.Sprintf("supervisord upgraded from %s to %s", s.Before, build.Version))
	} else {
		s.Log.Info(fmt.Sprintf("supervisord started with pid %d", os.Getpid()))
	}
}

// removePIDFile leaves alone what is no file: containers are started with /dev/null.
func (p *daemonProcess) removePIDFile() {
	if info, err := os.Stat(p.pidfile); err == nil && info.Mode().IsRegular() {
		os.Remove(p.pidfile) // an error means that another program was faster
	}
	p.pidfile = ""
}

// tend looks after the pid file until ctx ends, and has the parts look after their files, at each tick that wakes the daemon anyway. Programs that clean up
// /tmp remove such files.
func (s *session) tend(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.tick:
		}
		if supervisor.TendPIDFile(s.process.pidfile) {
			s.Log.Warn("the pid file was removed, and was written again", "path", s.process.pidfile)
		}
		s.Ticked()
	}
}
