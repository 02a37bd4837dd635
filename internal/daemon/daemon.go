// Package daemon is the daemon: the process that supervisord is, and its sessions from one reading of the configuration to the next.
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

	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/config/locale"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/event"
	"github.com/supvisors/supvisors/internal/supervisor/signals"
)

// Main is supervisord: it reads the flags and the configuration, and runs until it is told to stop. The exit status is 2 for what
// keeps it from running, with Supervisor's text on standard error; a detached daemon has the command that started it print it.
func Main(args []string, stdout, stderr io.Writer, parts func() []base.Part) int {
	saved, err := takeState()
	if err != nil {
		fmt.Fprintf(stderr, "Error: %s\n", err)
		return 2
	}
	ready := takeReadyPipe() // first, so that nobody sees its variable
	if ready != nil {
		takeName(args[0])
	}
	notify := takeNotifier() // likewise
	locale.Coerce()          // before %(ENV_…)s are read
	fail := func(err error) int {
		if !ready.failed(err) {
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
		fmt.Fprint(stdout, config.Usage(args[0]))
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
		parts:    parts,
		image:    firstImage(args[0]),
		sockets:  supervisor.NewSockets(),
	}
	d.path, err = config.Find(flags)
	if err != nil {
		return fail(err)
	}
	if saved != nil {
		if err = d.goOn(saved); err != nil {
			return fail(err)
		}
		return d.status
	}
	cfg, err := d.load()
	if err != nil {
		return fail(err)
	}
	d.path, err = filepath.Abs(d.path)
	if err != nil { // a detached daemon may change the directory before it reads the file again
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
	return d.status
}

// daemonProcess is the daemon as an operating system process: what lasts over the restarts of its sessions.
type daemonProcess struct {
	flags   config.Flags
	path    string
	ready   *readyPipe // nil unless detached
	console io.Writer
	bus     *event.Bus     // its serial numbers go on over a restart
	signals chan os.Signal // those that come between two sessions are for the next one
	// upgrades has the path of the binary to become. One that is asked for while the daemon becomes another is carried out after that.
	upgrades chan string
	notes    []note             // for the first log that is opened
	status   int                // that the daemon ends with
	parts    func() []base.Part // of a session
	sockets  *supervisor.Sockets
	notify   *notifier // nil without a service manager that wants to know
	mu       sync.Mutex
	image    imageInfo   // its LastError of mu
	saved    *savedState // of the session before, which another image was to go on with, or of the image before
	next     string      // the binary of that other image
	// former has the configurations of the session before. They are tried in turn if the daemon cannot start again with its files.
	former  []*config.Config
	pidfile string // the path that has the pid of this daemon, "" for none
}

// load reads the configuration. The error may quote secrets, so it is only for the standard error of the daemon.
func (p *daemonProcess) load() (*config.Config, error) {
	cfg, err := base.LoadConfig(config.LoadWith, p.path, p.flags)
	if bad, ok := errors.AsType[*config.Error](err); ok {
		return nil, startError(bad.Reveal())
	}
	return cfg, err
}

// startError returns Supervisor's text of the first problem, as its users know it, then the place of each problem for
// which that text names none.
func startError(bad *config.Error) error {
	text := bad.Text()
	for _, problem := range bad.Problems {
		if problem.Section != "" || problem.Sensitive {
			text += "\n" + problem.String()
		}
	}
	return errors.New(text)
}

// run has another thread than the main one do the work.
func (p *daemonProcess) run(cfg *config.Config) error {
	over := make(chan error)
	go func() { over <- p.sessions(cfg) }()
	return <-over
}

// sessions is the loop of the restarts.
func (p *daemonProcess) sessions(cfg *config.Config) error {
	signal.Notify(p.signals, signals.All...) // until the process has ended: a user may press Ctrl-C once more when all is over
	// A reader of the standard output that goes away must not end the daemon, nor may a log that grows to its limit. Children inherit it, as those
	// of Python do.
	signal.Ignore(child.Ignored...)
	defer p.removePIDFile()
	if p.image.Launch == nil {
		p.image.Launch = new(cfg.Launch())
	}
	var err error
	if p.saved == nil {
		err = p.prepare(cfg)
	}
	for err == nil && cfg != nil {
		cfg, err = p.session(cfg)
		switch {
		case err != nil && len(p.former) > 0:
			p.note(supervisor.LevelCritical,
				"supervisord goes on with the configuration that it had before: correct the files, then reload it")
			cfg = p.former[0]
			p.former = p.former[1:]
			err = nil
		case err == nil && p.saved != nil:
			cfg, err = p.upgrade()
		}
	}
	return err
}

// note is a log line from before there is a log.
type note struct {
	level slog.Level
	text  string
}

func (p *daemonProcess) note(level slog.Level, text string) {
	p.notes = append(p.notes, note{level: level, text: text})
}

// prepare drops privileges, raises limits and sets what children inherit.
func (p *daemonProcess) prepare(cfg *config.Config) error {
	o := cfg.Supervisord
	if os.Getuid() == 0 && o.User != "" && o.UID != 0 {
		if err := base.MakeStateFolder(cfg); err != nil {
			p.note(slog.LevelWarn, "state directory cannot be made: "+err.Error())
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
		p.note(slog.LevelInfo, text)
	}
	if p.ready != nil {
		if o.Logfile != "" && o.Logfile != "syslog" { // Supervisor opens its log before it detaches, so that the umask is not for it
			if log, err := supervisor.OpenActivityLog(o, nil); err == nil {
				log.Close()
			}
		}
		if o.Directory != "" {
			if err := os.Chdir(o.Directory); err != nil {
				p.note(supervisor.LevelCritical, fmt.Sprintf("can't chdir into '%s': %v", o.Directory, err))
			} else {
				p.note(slog.LevelInfo, fmt.Sprintf("set current directory: '%s'", o.Directory))
			}
		}
		unix.Umask(o.Umask)
	}
	return nil
}

// dropPrivileges becomes the user of the configuration; the notes have Supervisor's words.
func (p *daemonProcess) dropPrivileges(o config.Supervisord) error {
	root := os.Getuid() == 0
	switch {
	case o.User == "" && root:
		p.note(supervisor.LevelCritical,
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
	p.note(slog.LevelInfo, fmt.Sprintf("Set uid to user %d succeeded", o.UID))
	return nil
}

// tellNotes logs what came up before there was a log, and the problems of the configuration.
func (p *daemonProcess) tellNotes(s *session) {
	for _, n := range p.notes {
		s.Log.Log(context.Background(), n.level, n.text)
	}
	p.notes = nil
	for _, w := range s.Config.Warnings {
		s.Log.Warn(base.OneLine(w.String()))
	}
	for _, file := range s.Config.Included {
		s.Log.Info(fmt.Sprintf(`Included extra file "%s" during parsing`, file))
	}
}

// reopenLogs opens the logs again, for programs that rotate them.
func (s *session) reopenLogs(ctx context.Context) {
	failed := []error{s.Log.Reopen(), s.Supervisor.ReopenLogs(ctx)}
	if c := s.Cluster; c != nil && c.Log != s.Log {
		failed = append(failed, c.Log.Reopen())
	}
	if err := errors.Join(failed...); err != nil {
		s.Log.Error("reopen logs: " + err.Error())
	}
}

// act does what a signal asks for.
func (s *session) act(ctx context.Context, sig os.Signal) {
	name := unix.SignalName(sig.(syscall.Signal))
	by := caller.With(ctx, caller.Caller{Door: caller.Signal})
	s.Acted(by, name, "ok", false)
	switch {
	case sig == syscall.SIGUSR1 && s.Supervisor.State() == supervisor.Shutdown:
		s.Log.Warn(fmt.Sprintf("ignored %s indicating upgrade request (shutdown in progress)", name))
	case sig == syscall.SIGUSR1:
		s.Log.Info(fmt.Sprintf("received %s indicating upgrade request", name))
		s.asked.Add(1)
		go func() {
			err := s.Service.Upgrade(ctx, "")
			if err != nil && s.yielding.Load() {
				return // the next image is asked, as this one had no time to look
			}
			s.asked.Add(-1)
			if err != nil {
				s.Log.Error("upgrade refused: " + base.OneLine(err.Error()))
			}
		}()
	case sig == syscall.SIGUSR2:
		s.Log.Info(fmt.Sprintf("received %s indicating log reopen request", name))
		s.Log.Info("supervisord logreopen")
		go s.reopenLogs(ctx) // a log may have to wait for its reader
	case sig == syscall.SIGINT && s.again():
		s.Log.Warn("received " + name + " again: all programs that have not stopped are killed")
		go s.Supervisor.KillAll()
	case sig != syscall.SIGHUP:
		s.Log.Warn(fmt.Sprintf("received %s indicating exit request", name))
		s.Supervisor.End(by, supervisor.Shutdown)
	case s.Supervisor.State() == supervisor.Shutdown:
		s.Log.Warn(fmt.Sprintf("ignored %s indicating restart request (shutdown in progress)", name))
	default:
		s.Log.Warn(fmt.Sprintf("received %s indicating restart request", name))
		s.restarts.Add(1)
		go func() { // a shutdown must not wait for slow files
			defer s.restarts.Add(-1)
			if err := s.CheckRestart(); err != nil {
				s.Log.Error("restart refused: " + base.OneLine(err.Error()))
				return
			}
			s.Supervisor.End(by, supervisor.Restarting)
		}()
	}
}

// impatience is the least time between two SIGINTs that mean more than one. The terminal sends it to a whole process group, and some parents pass theirs on.
const impatience = 500 * time.Millisecond

// again takes note of a SIGINT, and reports whether the user presses Ctrl-C once more because the end takes its time.
func (s *session) again() bool {
	if s.interrupted.IsZero() {
		s.interrupted = time.Now()
	}
	return time.Since(s.interrupted) > impatience && s.Supervisor.State() == supervisor.Shutdown
}
