package daemon

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"runtime/debug"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"time"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/build"
	"github.com/supvisors/supvisors/internal/config"
	"github.com/supvisors/supvisors/internal/daemon/base"
	"github.com/supvisors/supvisors/internal/supervisor"
	"github.com/supvisors/supvisors/internal/supervisor/child"
	"github.com/supvisors/supvisors/internal/supervisor/fork"
	"github.com/supvisors/supvisors/internal/supervisor/signals"
)

// An upgrade in place: the daemon writes down all that it knows, becomes the image of another binary by exec, and goes on there. Its children, its pid
// and its sockets stay.

const (
	// stateFormat numbers what one image leaves to the next. Members may be added to it, which the other does not know; whoever changes the meaning of
	// one gives it another number, and reads the one before as well.
	stateFormat = 1
	// checkTimeout bounds what the new binary takes to look at the state and the configuration.
	checkTimeout = 10 * time.Second
	// badState and badConfig are the exit statuses of that look: it says no, and it does because of the configuration.
	badState, badConfig = 1, 2
)

// savedState is what one image leaves to the next.
type savedState struct {
	Format  int              `json:"format"`
	Image   imageInfo        `json:"image"`
	Path    string           `json:"path"`   // of the configuration
	Config  config.Saved     `json:"config"` // of the session
	Sockets map[string]int   `json:"sockets"`
	Serial  uint64           `json:"serial"`  // of the next event
	Signals []syscall.Signal `json:"signals"` // that came amid the change
	Upgrade string           `json:"upgrade"` // the binary to become next, "" for none
	Back    bool             `json:"back"`    // the image before could not go on
	Former  int              `json:"former"`  // a descriptor of the binary before, for who cannot go on; 0 when there is none

	parts map[string]json.RawMessage // by Freezer.FrozenAs. They are members of the same object
}

// MarshalJSON implements json.Marshaler.
func (s *savedState) MarshalJSON() ([]byte, error) {
	type own savedState
	data, err := json.Marshal((*own)(s))
	if err != nil {
		return nil, err
	}
	all := maps.Clone(s.parts)
	if err := json.Unmarshal(data, &all); err != nil {
		return nil, err
	}
	return json.Marshal(all)
}

// UnmarshalJSON implements json.Unmarshaler.
func (s *savedState) UnmarshalJSON(data []byte) error {
	type own savedState
	return errors.Join(json.Unmarshal(data, (*own)(s)), json.Unmarshal(data, &s.parts))
}

// imageInfo is what is known of the binary that runs.
type imageInfo struct {
	First     string    `json:"first"` // by which the daemon was started
	Path      string    `json:"path"`
	Since     time.Time `json:"since"`
	Upgrades  int       `json:"upgrades"`
	LastError string    `json:"last_error"`
	Version   string    `json:"version"` // of the one before
	Before    string    `json:"before"`  // path of the one before

	// Launch has the options with which the process was started. It is nil in the handover of an earlier release.
	Launch *config.Launch `json:"launch,omitempty"`
}

// firstImage is the one that the daemon is started with.
func firstImage(called string) imageInfo {
	path := called
	if !strings.Contains(called, "/") {
		if found, err := exec.LookPath(called); err == nil {
			path = found
		}
	}
	if absolute, err := filepath.Abs(path); err == nil {
		path = absolute
	}
	return imageInfo{First: path, Path: path, Since: time.Now()}
}

// takeState returns what the image before has left, nil when this one was started as any program.
func takeState() (*savedState, error) {
	fd, err := strconv.Atoi(os.Getenv(signals.StateVariable))
	os.Unsetenv(signals.StateVariable)
	if err != nil {
		return nil, nil
	}
	file := os.NewFile(uintptr(fd), "state")
	defer file.Close()
	var s savedState
	if err := json.NewDecoder(file).Decode(&s); err != nil {
		return nil, fmt.Errorf("state of the image before: %w", err)
	}
	if s.Former > 0 {
		unix.CloseOnExec(s.Former)
	}
	return &s, nil
}

// stateFile puts a state where the next image, or a program that looks at it, finds it. It is in memory alone.
func stateFile(s *savedState) (*os.File, error) {
	fd, err := unix.MemfdCreate("supvisors-state", unix.MFD_CLOEXEC)
	if err != nil {
		return nil, os.NewSyscallError("memfd_create", err)
	}
	file := os.NewFile(uintptr(fd), "state")
	err = json.NewEncoder(file).Encode(s)
	if err == nil {
		_, err = file.Seek(0, io.SeekStart)
	}
	if err != nil {
		file.Close()
		return nil, err
	}
	return file, nil
}

// checkBinary returns why a binary must not become the next image.
func checkBinary(path string) error {
	if !filepath.IsAbs(path) {
		return &api.UpgradeError{Kind: api.BadPath, Text: path + " is not an absolute path"}
	}
	info, err := os.Stat(path)
	switch {
	case err != nil:
		return &api.UpgradeError{Kind: api.NoBinary, Text: err.Error()}
	case !info.Mode().IsRegular() || info.Mode()&0o111 == 0:
		return &api.UpgradeError{Kind: api.NotExecutable, Text: path + " is not an executable file"}
	}
	owner := int(info.Sys().(*syscall.Stat_t).Uid)
	if owner != 0 && owner != os.Geteuid() || info.Mode()&0o002 != 0 {
		return fmt.Errorf("%s could have been written by others: it must belong to root or the user of the daemon, and not be writable for everybody", path)
	}
	own, known := debug.ReadBuildInfo()
	if !known {
		return errors.New("this daemon has no build information")
	}
	if !isBuiltFrom(path, own.Path) {
		return fmt.Errorf("%s is not this daemon, as far as its build information tells", path)
	}
	return nil
}

// isBuiltFrom reports whether the build information of a binary names a main package. It searches for that line, because debug/buildinfo would bring
// the readers of all executable formats into the daemon.
func isBuiltFrom(path, mainPackage string) bool {
	file, err := os.Open(path)
	if err != nil {
		return false
	}
	defer file.Close()
	line := []byte("path\t" + mainPackage + "\nmod\t")
	for r := bufio.NewReaderSize(file, 1<<16); ; {
		window, err := r.Peek(r.Size())
		if found := bytes.Contains(window, line); found || err != nil {
			return found
		}
		_, _ = r.Discard(len(window) - len(line)) // they are in the buffer
	}
}

// checkUpgrade asks a binary whether it can go on with the state and the configuration.
func (s *session) checkUpgrade(ctx context.Context, path string) error {
	if err := checkBinary(path); err != nil {
		return err
	}
	if err := child.CheckFeature(ctx, s.Children, child.Memfd); err != nil {
		return fmt.Errorf("cannot pass on the state: %w", err)
	}
	file, err := stateFile(&savedState{Format: stateFormat, Config: s.Config.Save()})
	if err != nil {
		return err
	}
	defer file.Close()
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	out, err := child.Output(ctx, s.Children, child.Command{
		Path:  path,
		Args:  append([]string{path, "check", UpgradeFlag}, os.Args[1:]...),
		Env:   os.Environ(),
		UID:   -1,
		Umask: -1,
		Stdin: file,
	})
	if err == nil {
		return s.canReopen(ctx)
	}
	text := strings.TrimSpace(string(out))
	if text == "" {
		text = err.Error()
	}
	if ended, ok := errors.AsType[*child.StatusError](err); ok && ended.Status.ExitStatus() == badConfig {
		return &api.UpgradeError{Kind: api.BadConfig, Text: text}
	}
	return fmt.Errorf("%s cannot take over: %s", path, text)
}

// canReopen tells what has become of the files that are in use, if another image could not open them.
func (s *session) canReopen(ctx context.Context) error {
	if err := base.CheckTLS(s.Config); err != nil {
		return &api.UpgradeError{Kind: api.BadConfig, Text: err.Error()}
	}
	if err := s.State.Answers(ctx); err != nil {
		return err
	}
	return s.Supervisor.CheckLogs(ctx)
}

// UpgradeFlag has "supvisors check" answer the daemon that wants to become that binary.
const UpgradeFlag = "--upgrade"

// CheckUpgrade looks at the state on in, and at the configuration that the arguments of the daemon name. It returns the exit status for the daemon.
func CheckUpgrade(args []string, in io.Reader, out io.Writer) int {
	var s savedState
	if err := json.NewDecoder(in).Decode(&s); err != nil {
		fmt.Fprintln(out, "the state cannot be read:", err)
		return badState
	}
	if s.Format != stateFormat {
		fmt.Fprintf(out, "version %s reads states of format %d, not %d\n", build.Version, stateFormat, s.Format)
		return badState
	}
	flags, err := config.ParseFlags(args)
	p := &daemonProcess{flags: flags}
	if err == nil {
		p.path, err = config.Find(flags)
	}
	if err == nil {
		_, err = base.LoadConfig(config.LoadWith, p.path, flags)
	}
	if err == nil {
		_, err = config.Restore(s.Config, p.path, flags)
	}
	if bad, ok := errors.AsType[*config.Error](err); ok {
		err = startError(bad) // It stays redacted, because the daemon shows the output to readers in ops.info.
	}
	if err != nil {
		fmt.Fprintln(out, err)
		return badConfig
	}
	return 0
}

// become replaces the image of this process. It returns only if that goes wrong: then all is as it was before.
func (p *daemonProcess) become(path string, s *savedState) error {
	if old, err := os.Open(child.Self()); err == nil { // without it there is no way back
		defer old.Close()
		if fd, err := unix.Dup(int(old.Fd())); err == nil {
			defer unix.Close(fd)
			s.Former = fd
		}
	}
	defer child.HoldSignals()()
	select {
	case s.Upgrade = <-p.upgrades:
	default:
	}
	if err := s.keepChildren(); err != nil {
		return err
	}
	for _, fd := range s.Sockets {
		if _, err := unix.FcntlInt(uintptr(fd), unix.F_SETFD, 0); err != nil {
			return os.NewSyscallError("fcntl", err)
		}
	}
	env := append(os.Environ(), p.notify.environment()...)
	s.Signals = append(s.Signals, p.pending()...)
	file, err := stateFile(s)
	for late := p.pending(); err == nil && len(late) > 0; late = p.pending() { // while it was written
		file.Close()
		s.Signals = append(s.Signals, late...)
		file, err = stateFile(s)
	}
	if err != nil {
		return err
	}
	defer file.Close()
	fd, err := unix.Dup(int(file.Fd()))
	if err != nil {
		return os.NewSyscallError("dup", err)
	}
	defer unix.Close(fd)
	signal.Ignore(syscall.SIGHUP, syscall.SIGINT) // until the next image catches signals, these two can at least be kept from ending it
	defer signal.Notify(p.signals, signals.All...)
	defer fork.LowerFileLimit()() // The next image gives its programs the limit that it inherits.
	return os.NewSyscallError("exec", syscall.Exec(path, os.Args,
		append(env, fmt.Sprintf("%s=%d", signals.StateVariable, fd))))
}

// keepChildren keeps open what the next image needs of the children.
func (s *savedState) keepChildren() error {
	var saved supervisor.Saved
	if err := json.Unmarshal(s.parts[base.FrozenSupervisor], &saved); err != nil {
		return err
	}
	return saved.KeepOpen()
}

// pending returns the signals that nobody has acted on yet, once none is caught any more.
func (p *daemonProcess) pending() (list []syscall.Signal) {
	last := make(chan os.Signal, 1)
	signal.Notify(last, signals.All...)
	signal.Stop(last) // it waits until all have their signals
	for {
		select {
		case sig := <-p.signals:
			list = append(list, sig.(syscall.Signal))
		default:
			return list
		}
	}
}

// noWayBack tells that this image has gone on. After this point a failure must not start the previous image again: its view of the children is out of date.
func (s *savedState) noWayBack() {
	if s.Former > 0 {
		unix.Close(s.Former) // an error leaves a descriptor open, no more
		s.Former = 0
	}
}

// goOn is the life of an image that goes on where another one was. If it cannot, the one before does.
func (p *daemonProcess) goOn(s *savedState) error {
	p.image = s.Image
	p.image.Since = time.Now()
	p.saved = s
	p.path = s.Path
	cfg, err := config.Restore(s.Config, p.path, p.flags)
	if err == nil {
		p.takeUp(s)
		err = p.run(cfg)
	}
	if err != nil && s.Former > 0 && !s.Back { // else neither can, and the next start finds what is left
		s.Back = true
		s.Image.LastError = err.Error()
		s.Image.Upgrades -= 1
		s.Image.Path = s.Image.Before
		return errors.Join(err, p.become(fmt.Sprintf("/proc/self/fd/%d", s.Former), s))
	}
	return err
}

// takeUp has done what was asked for amid the change.
func (p *daemonProcess) takeUp(s *savedState) {
	for i, sig := range s.Signals {
		if !slices.Contains(s.Signals[:i], sig) { // the kernel does not count them either
			select {
			case p.signals <- sig:
			default: // it is full of the same ones
			}
		}
	}
	if s.Upgrade != "" {
		p.upgrades <- s.Upgrade
	}
	s.Signals = nil
	s.Upgrade = ""
}

// upgrade becomes the binary that was asked for. If that goes wrong, it returns the configuration of the session that goes on here.
func (p *daemonProcess) upgrade() (*config.Config, error) {
	s := p.saved
	s.Image = p.image
	s.Image.Before = p.image.Path
	s.Image.Path = p.next
	s.Image.Version = build.Version
	s.Image.LastError = ""
	s.Image.Upgrades++
	err := p.become(p.next, s)
	p.takeUp(s)
	p.image.LastError = err.Error()
	p.note(slog.LevelError, "upgrade: "+err.Error())
	return config.Restore(s.Config, p.path, p.flags)
}
