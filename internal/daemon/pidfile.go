package daemon

import (
	"context"
	"fmt"
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/lib/build"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
)

// writePIDFile writes the pid file for a session. The previous session's file is kept until this point, because
// a monitor that finds no pid file would start a second daemon.
func (p *daemonProcess) writePIDFile(s *session) {
	path := s.Config.Supervisord.Pidfile
	if p.pidfile != path {
		p.removePIDFile()
	}
	if err := supervisor.WritePIDFile(path); err != nil {
		s.Log.Log(context.Background(), activitylog.LevelCritical, err.Error())
		return
	}
	p.pidfile = path
	if s.PreviousVersion != "" {
		s.Log.Info(fmt.Sprintf("supervisord upgraded from %s to %s", s.PreviousVersion, build.Version))
	} else {
		s.Log.Info(fmt.Sprintf("supervisord started with pid %d", os.Getpid()))
	}
}

// removePIDFile removes the pid file only if it is a regular file. Containers often set pidfile=/dev/null.
func (p *daemonProcess) removePIDFile() {
	if info, err := os.Stat(p.pidfile); err == nil && info.Mode().IsRegular() {
		// An error means that another program has already removed the file.
		os.Remove(p.pidfile)
	}
	p.pidfile = ""
}

// maintainFiles recreates the pid file if a /tmp cleaner has removed it, and lets the parts check their own
// files. It runs at each 5-second tick, which wakes the daemon anyway, until ctx is done.
func (s *session) maintainFiles(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-s.tick:
		}
		if supervisor.MaintainPIDFile(s.process.pidfile) {
			s.Log.Warn("the pid file was removed, and was written again", "path", s.process.pidfile)
		}
		clockSet := s.clock.DetectJump(time.Now()) != 0
		s.hooks.EmitTick(clockSet)
	}
}
