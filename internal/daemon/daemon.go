package daemon

import (
	"context"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"os/signal"
	"path/filepath"
	"sync"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/locale"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/daemon/configfiles"
	"github.com/supvisors/supvisors/internal/daemon/statedir"
	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/lib/cmdline/subcommand"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/activitylog"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/signals"
)

// Main runs supervisord: it reads the flags and the configuration, and runs until a shutdown is requested. If
// the daemon cannot start, Main prints Supervisor's error text on stderr and returns the exit status 2. A
// detached daemon passes the error to the command that started it, which prints it.
func Main(args []string, stdout, stderr io.Writer, wiring Wiring) int {
	saved, err := takeState()
	if err != nil {
		fmt.Fprintf(stderr, "Error: %s\n", err)
		return 2
	}
	// The pipe and the notifier are taken first, so that no other code sees their environment variables.
	ready := takeReadyPipe()
	if ready != nil {
		setProcessName(args[0])
	}
	notify := takeNotifier()
	// The locale variables must be set before the configuration expands %(ENV_…)s.
	locale.Coerce()
	fail := func(err error) int {
		if !ready.reportFailure(err) {
			fmt.Fprintf(stderr, "Error: %s\nFor help, use %s -h\n", err, args[0])
		}
		return 2
	}
	flags, err := config.ParseFlags(args[1:])
	if err != nil {
		return fail(err)
	}
	switch {
	case flags.Help:
		fmt.Fprint(stdout, config.Usage(args[0]), subcommand.Overview(args[0]))
		return 0
	case flags.Version:
		fmt.Fprintln(stdout, base.SupervisorVersion)
		return 0
	}
	d := &daemonProcess{
		flags:    flags,
		ready:    ready,
		console:  stdout,
		bus:      event.NewBus(),
		signals:  signals.Caught,
		upgrades: make(chan string, 1),
		notify:   notify,
		wiring:   wiring,
		binary:   initialBinary(args[0]),
		sockets:  supervisor.NewSockets(),
	}
	d.path, err = config.Find(flags)
	if err != nil {
		return fail(err)
	}
	if saved != nil {
		if err = d.resumeAfterUpgrade(saved); err != nil {
			return fail(err)
		}
		return d.exitStatus
	}
	cfg, err := d.loadConfig()
	if err != nil {
		return fail(err)
	}
	// The path must be absolute, because a detached daemon may change its directory before it rereads the file.
	d.path, err = filepath.Abs(d.path)
	if err != nil {
		return fail(err)
	}
	if !cfg.Supervisord.NoDaemon && ready == nil {
		var pid int
		pid, err = detach(args, notify)
		if err == nil {
			greet(stdout, cfg, flags, pid)
		}
	} else {
		err = d.run(cfg)
	}
	if err != nil {
		return fail(err)
	}
	return d.exitStatus
}

// daemonProcess holds the state of the operating system process, which outlives the sessions. Each restart of
// the daemon ends one session and starts the next.
type daemonProcess struct {
	flags   config.Flags
	path    string
	ready   *readyPipe // nil unless the daemon is detached
	console io.Writer
	// bus is shared by all sessions, so that event serial numbers continue after a restart.
	bus *event.Bus
	// signals buffers the signals that arrive between two sessions, for the next session to handle.
	signals chan os.Signal
	// upgrades receives the path of the binary to upgrade to. An upgrade that is requested during another
	// upgrade is carried out afterwards.
	upgrades chan string
	// earlyLogs holds log lines until the first activity log is open.
	earlyLogs []earlyLogLine
	// exitStatus is the status that the process exits with.
	exitStatus int
	// wiring creates the parts for a new session.
	wiring  Wiring
	sockets *supervisor.Sockets
	// notify is nil if no service manager asked for sd_notify messages.
	notify *notifier
	mu     sync.Mutex
	// binary describes the running executable. mu guards its LastError field.
	binary binaryInfo
	// saved is the state that the next session resumes from, or nil. It comes from the previous binary, or from
	// a session that was frozen for an upgrade.
	saved *savedState
	// nextBinary is the path of the executable that the pending upgrade runs.
	nextBinary string
	// fallbackConfigs holds the configurations of the previous session. The daemon tries them in order if it
	// cannot restart with the configuration files.
	fallbackConfigs []*config.Config
	// pidfile is the path of the pid file that the daemon has written, or "" if there is none.
	pidfile string
}

// loadConfig reads the configuration. The error may quote secrets, so it must go only to the daemon's stderr.
func (p *daemonProcess) loadConfig() (*config.Config, error) {
	cfg, err := configfiles.Load(config.Load, p.path, p.flags)
	if bad, ok := errors.AsType[*config.Error](err); ok {
		return nil, startError(bad.Reveal())
	}
	return cfg, err
}

// startError formats a configuration error. The first line is Supervisor's familiar text for the first problem.
// Further lines give the location of each problem for which that text has none.
func startError(bad *config.Error) error {
	text := bad.Text()
	for _, problem := range bad.Problems {
		if problem.Section != "" || problem.Sensitive {
			text += "\n" + problem.String()
		}
	}
	return errors.New(text)
}

// run runs the sessions on a new goroutine, which keeps the work off the main thread, and waits until they end.
func (p *daemonProcess) run(cfg *config.Config) error {
	over := make(chan error)
	go func() { over <- p.runSessions(cfg) }()
	return <-over
}

// runSessions runs one session after another, until the daemon shuts down, upgrades or fails to restart.
func (p *daemonProcess) runSessions(cfg *config.Config) error {
	// Signals stay caught until the process exits, because a user may press Ctrl-C again at the very end.
	signal.Notify(p.signals, signals.All...)
	// The daemon must survive a closed stdout pipe, and a log file that reaches its size limit. Children
	// inherit the ignored signals, as they do from Python in Supervisor.
	signal.Ignore(child.Ignored...)
	defer p.removePIDFile()
	if p.binary.Launch == nil {
		p.binary.Launch = new(cfg.Launch())
	}
	var err error
	if p.saved == nil {
		err = p.prepare(cfg)
	}
	for err == nil && cfg != nil {
		reserveThreads()
		cfg, err = p.runSession(cfg)
		switch {
		case err != nil && len(p.fallbackConfigs) > 0:
			p.logEarly(activitylog.LevelCritical,
				"supervisord keeps its previous configuration: correct the files, then reload it")
			cfg = p.fallbackConfigs[0]
			p.fallbackConfigs = p.fallbackConfigs[1:]
			err = nil
		case err == nil && p.saved != nil:
			cfg, err = p.upgrade()
		}
	}
	return err
}

// earlyLogLine is a log line that was produced before the activity log was open.
type earlyLogLine struct {
	level slog.Level
	text  string
}

func (p *daemonProcess) logEarly(level slog.Level, text string) {
	p.earlyLogs = append(p.earlyLogs, earlyLogLine{level: level, text: text})
}

// prepare drops privileges, raises the resource limits, and sets the directory and umask that children inherit.
func (p *daemonProcess) prepare(cfg *config.Config) error {
	o := cfg.Supervisord
	if os.Getuid() == 0 && o.User != "" && o.UID != 0 {
		if err := statedir.Create(cfg); err != nil {
			p.logEarly(slog.LevelWarn, "cannot create the state directory: "+err.Error())
		}
	}
	if err := p.dropPrivileges(o); err != nil {
		return err
	}
	notes, err := supervisor.RaiseLimits(uint64(o.MinFDs), uint64(o.MinProcs))
	if err != nil {
		return err
	}
	for _, text := range notes {
		p.logEarly(slog.LevelInfo, text)
	}
	if p.ready != nil {
		// Supervisor opens its log before it detaches, so the configured umask must not apply to the log file.
		if o.Logfile != "" && o.Logfile != "syslog" {
			if log, err := activitylog.Open(o, nil); err == nil {
				log.Close()
			}
		}
		if o.Directory != "" {
			if err := os.Chdir(o.Directory); err != nil {
				p.logEarly(activitylog.LevelCritical, fmt.Sprintf("can't chdir into '%s': %v", o.Directory, err))
			} else {
				p.logEarly(slog.LevelInfo, fmt.Sprintf("set current directory: '%s'", o.Directory))
			}
		}
		unix.Umask(o.Umask)
	}
	return nil
}

// dropPrivileges switches to the configured user. The log lines have the same text as Supervisor's.
func (p *daemonProcess) dropPrivileges(o config.Supervisord) error {
	root := os.Getuid() == 0
	switch {
	case o.User == "" && root:
		p.logEarly(activitylog.LevelCritical,
			"Supervisor is running as root.  Privileges were not dropped because no user is specified "+

				"in the config file.  If you intend to run as root, you can set user=root in the config file to avoid this message.")
		return nil
	case o.User == "":
		return nil
	case o.UID == os.Getuid():
	case !root:
		return errors.New("Can't drop privilege as nonroot user")
	default:
		if err := supervisor.DropPrivileges(o.UID); err != nil {
			return err
		}
	}
	p.logEarly(slog.LevelInfo, fmt.Sprintf("Set uid to user %d succeeded", o.UID))
	return nil
}

// flushEarlyLogs writes the buffered log lines, the configuration's warnings and the included files to the log.
func (p *daemonProcess) flushEarlyLogs(s *session) {
	for _, n := range p.earlyLogs {
		s.Log.Log(context.Background(), n.level, n.text)
	}
	p.earlyLogs = nil
	for _, w := range s.Config.Warnings {
		s.Log.Warn(base.OneLine(w.String()))
	}
	for _, file := range s.Config.Included {
		s.Log.Info(fmt.Sprintf(`Included extra file "%s" during parsing`, file))
	}
}

// reopenLogs closes and reopens all log files, to support tools such as logrotate.
func (s *session) reopenLogs(ctx context.Context) {
	err := errors.Join(s.Log.Reopen(), s.Supervisor.ReopenLogs(ctx), s.Topology.ReopenLog(s.Log))
	if err != nil {
		s.Log.Error("reopen logs: " + err.Error())
	}
}

// handleSignal carries out the upgrade, log reopening, restart or shutdown that a signal requests.
func (s *session) handleSignal(ctx context.Context, sig os.Signal) {
	name := unix.SignalName(sig.(syscall.Signal))
	by := caller.With(ctx, caller.Caller{API: caller.Signal})
	s.Actions.RecordAction(by, name, "ok", false)
	switch {
	case sig == syscall.SIGUSR1 && s.Supervisor.State() == supervisor.Shutdown:
		s.Log.Warn(fmt.Sprintf("ignored %s indicating upgrade request (shutdown in progress)", name))
	case sig == syscall.SIGUSR1:
		s.Log.Info(fmt.Sprintf("received %s indicating upgrade request", name))
		s.pendingUpgrades.Add(1)
		go func() {
			err := s.Upgrade(ctx, "")
			if err != nil && s.isHandingOver.Load() {
				// The request stays pending, so that leaveRequests passes it to the new binary.
				return
			}
			s.pendingUpgrades.Add(-1)
			if err != nil {
				s.Log.Error("upgrade refused: " + base.OneLine(err.Error()))
			}
		}()
	case sig == syscall.SIGUSR2:
		s.Log.Info(fmt.Sprintf("received %s indicating log reopen request", name))
		s.Log.Info("supervisord logreopen")
		// Reopening runs in the background, because a log that is a pipe may block until it has a reader.
		go s.reopenLogs(ctx)
	case sig == syscall.SIGINT && s.isRepeatedInterrupt():
		s.Log.Warn("received " + name + " again: all programs that have not stopped are killed")
		go s.Supervisor.KillAll()
	case sig != syscall.SIGHUP:
		s.Log.Warn(fmt.Sprintf("received %s indicating exit request", name))
		s.Supervisor.End(by, supervisor.Shutdown)
	case s.Supervisor.State() == supervisor.Shutdown:
		s.Log.Warn(fmt.Sprintf("ignored %s indicating restart request (shutdown in progress)", name))
	default:
		s.Log.Warn(fmt.Sprintf("received %s indicating restart request", name))
		s.pendingRestarts.Add(1)
		// The configuration is checked in the background, so that slow file I/O cannot delay a shutdown.
		go func() {
			defer s.pendingRestarts.Add(-1)
			if err := s.Loader.CheckRestart(); err != nil {
				s.Log.Error("restart refused: " + base.OneLine(err.Error()))
				return
			}
			s.Supervisor.End(by, supervisor.Restarting)
		}()
	}
}

// minInterruptGap is the minimum time between two SIGINTs that count separately. One Ctrl-C can arrive twice:
// the terminal signals the whole process group, and some parent processes forward the signal as well.
const minInterruptGap = 500 * time.Millisecond

// isRepeatedInterrupt records a SIGINT, and reports whether the user pressed Ctrl-C again during a slow
// shutdown.
func (s *session) isRepeatedInterrupt() bool {
	if s.firstInterrupt.IsZero() {
		s.firstInterrupt = time.Now()
	}
	return time.Since(s.firstInterrupt) > minInterruptGap && s.Supervisor.State() == supervisor.Shutdown
}
