package child

import (
	"encoding/json"
	"errors"
	"fmt"
	"iter"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"syscall"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/config/ini"
	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/fork"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// ShimCommand is the hidden first argument that makes the daemon's binary run ExecShim.
const ShimCommand = "exec-shim"

// Self returns a path to the running binary that works even if the file was replaced or removed. In a chroot
// without /proc, it falls back to looking up os.Args[0].
var Self = sync.OnceValue(func() string {
	const image = "/proc/self/exe"
	if _, err := os.Stat(image); err == nil {
		return image
	}
	path, _ := exec.LookPath(os.Args[0])
	return path
})

// Ignored lists the signals that the daemon ignores, so that the failing write returns an error instead.
// Children start with these signals ignored too, as they do under Python. ExecShim ignores them again before
// its exec.
var Ignored = []os.Signal{syscall.SIGPIPE, syscall.SIGXFSZ}

// exitNotSpawned is the exit status of a child that failed to execute its program, as in Supervisor.
const exitNotSpawned = 127

// shim describes the setup that ExecShim performs before it executes the program.
type shim struct {
	// Refuse is an error that the daemon has already detected. If it is set, the shim only reports it and
	// exits.
	Refuse string `json:"refuse,omitempty"`
	// UID is used only in error messages.
	UID    int                 `json:"uid"`
	Become *syscall.Credential `json:"become,omitempty"`
	Dir    string              `json:"dir,omitempty"`
	Umask  int                 `json:"umask"`
	Share  *resourceSettings   `json:"share,omitempty"`
	Box    *sandbox.Box        `json:"box,omitempty"`
	Guard  *fence.Guard        `json:"guard,omitempty"`
	// Marker is the argument for leftover.Mark, or "".
	Marker string `json:"marker,omitempty"`
	// Listen holds the names of the listening sockets that the child inherits.
	Listen []string `json:"listen,omitempty"`
	// Await is set if the daemon waits on a setupPipe for the result of the setup.
	Await bool `json:"await,omitempty"`
	// Attachment is nil except for an AttachedCommand.
	Attachment *attachment `json:"attachment,omitempty"`
	// Env is nil if the program gets the environment of the shim.
	Env *envPipe `json:"env,omitempty"`
}

// newShim returns the job of ExecShim for a command.
func newShim(cmd Command) shim {
	job := shim{
		UID:        cmd.UID,
		Dir:        cmd.Dir,
		Umask:      cmd.Umask,
		Share:      resourceSettingsOf(cmd),
		Box:        cmd.Box,
		Await:      cmd.Await,
		Attachment: cmd.attachment,
		Marker:     cmd.marker,
	}
	if cmd.Guard != nil {
		job.Guard = new(*cmd.Guard)
		job.Guard.Cgroup = cmd.cgroup
	}
	for _, socket := range cmd.Sockets {
		job.Listen = append(job.Listen, socket.Name)
	}
	var err error
	job.Become, err = credentialFor(cmd.UID)
	if err != nil {
		job.Refuse = fmt.Sprintf("couldn't setuid to %d: %v", cmd.UID, err)
	} else if cmd.Box != nil && cmd.Box.Groups != nil {
		job.Become = withGroups(job.Become, cmd.Box.Groups)
	}
	return job
}

// withGroups adds supplementary groups to a credential. A nil credential stands for the daemon's user.
func withGroups(c *syscall.Credential, more []int) *syscall.Credential {
	if c == nil {
		own, _ := syscall.Getgroups() // Getgroups cannot fail here.
		c = &syscall.Credential{Uid: uint32(os.Getuid()), Gid: uint32(os.Getgid())}
		more = append(own, more...)
	}
	for _, gid := range more {
		if !slices.Contains(c.Groups, uint32(gid)) {
			c.Groups = append(c.Groups, uint32(gid))
		}
	}
	return c
}

// execAttempts yields the commands to try, in order. The first is that of tryShortcut, if any. The second is ExecShim,
// which performs the whole setup and explains any failure on the child's stderr. The last is an ExecShim that only
// reports that the arguments are too long. ExecShim inherits all files, and the program only the first three.
func (j shim) execAttempts(cmd Command, files []uintptr) iter.Seq[*fork.Command] {
	if cmd.Path == Self() {
		cmd.Env = withRaceOptions(cmd.Env)
	}
	return func(yield func(*fork.Command) bool) {
		if !j.tryShortcut(cmd, files, yield) {
			return
		}
		if !j.tryShim(cmd, files, yield) {
			return
		}
		j = shim{
			Listen: j.Listen,
			Refuse: fmt.Sprintf("couldn't exec %.100s: %s", cmd.Args[0],
				appendCause(errnoName(unix.E2BIG), explainTooLong(cmd.Args, cmd.Env))),
		}
		yield(j.shimCommand(Command{Path: cmd.Path, Args: []string{cmd.Path}}, files))
	}
}

// tryShortcut calls try with a command that leaves as much of the setup as possible to package fork, and returns its
// result. That is usually the program itself. If there is no such command, tryShortcut returns true.
func (j shim) tryShortcut(cmd Command, files []uintptr, try func(*fork.Command) bool) bool {
	var cgroup string
	if cmd.startsInCgroup {
		cgroup, cmd.cgroup = cmd.cgroup, ""
		j.Share = resourceSettingsOf(cmd)
	}
	tryInCgroup := func(image *fork.Command) bool {
		image.Cgroup = cgroup
		return try(image)
	}
	needsShim := j.Refuse != "" || j.Umask >= 0 || j.Share != nil || j.Box != nil || j.Guard != nil ||
		len(j.Listen) > 0 || j.Attachment != nil
	if needsShim {
		return cgroup == "" || j.tryShim(cmd, files, tryInCgroup)
	}
	files = files[:3]
	if j.Marker != "" {
		marker, err := leftover.OpenMarker(j.Marker)
		if err != nil {
			return true
		}
		defer unix.Close(marker)
		gap := slices.Repeat([]uintptr{fork.NoFile}, leftover.MarkerFD-len(files))
		files = slices.Concat(files, gap, []uintptr{uintptr(marker)})
	}
	program := &fork.Command{Path: cmd.Path, Args: cmd.Args, Env: cmd.Env, Dir: cmd.Dir, User: j.Become, Files: files}
	return tryInCgroup(program)
}

// tryShim calls try with the command that runs ExecShim, and returns its result. A shim that has to switch users does
// not get the program's environment as its own.
func (j shim) tryShim(cmd Command, files []uintptr, try func(*fork.Command) bool) bool {
	if j.Become == nil && j.Refuse == "" {
		return try(j.shimCommand(cmd, files))
	}
	pipe, size, err := sendEnvironment(cmd.Env)
	if err != nil {
		j.Refuse = "couldn't pass the environment: " + err.Error()
	} else {
		defer pipe.Close()
		j.Env = &envPipe{FD: len(files), Size: size}
		files = append(slices.Clip(files), pipe.Fd())
	}
	cmd.Env = shimEnvironment(cmd.Env)
	return try(j.shimCommand(cmd, files))
}

// shimCommand returns the command that runs ExecShim with this job.
func (j shim) shimCommand(cmd Command, files []uintptr) *fork.Command {
	text, _ := json.Marshal(j) // All fields of a shim can be encoded as JSON.
	return &fork.Command{
		Path:         Self(),
		Args:         append([]string{os.Args[0], ShimCommand, string(text), cmd.Path}, cmd.Args...),
		Env:          cmd.Env,
		Files:        files,
		LeadsSession: j.Attachment != nil,
	}
}

// ExecShim sets up the current process in the same order as Supervisor and then executes the program. args are
// the arguments after ShimCommand. ExecShim never returns. On failure, it prints Supervisor's message to
// stderr, reports the error to the daemon, and exits with status 127.
func ExecShim(args []string) {
	if len(args) == 2 && args[0] == tryFeatureArgument && featureCalls[Feature(args[1])] != nil {
		exitWithFeature(Feature(args[1]))
	}
	if len(args) == 2 && args[0] == guardPauseArgument {
		guardPause(args[1])
	}
	job, err := readShim(args)
	refusalFD := firstSocket + len(job.Listen)
	syscall.CloseOnExec(refusalFD)
	if job.Await {
		syscall.CloseOnExec(refusalFD + 1)
	}
	if err == nil {
		err = job.run(args[1], args[2:])
	}
	if job.Attachment != nil {
		os.Stderr.Close() // The user gets the error from the daemon, and should not see it twice.
	}
	fmt.Fprintf(os.Stderr, "supervisor: %v\n", err)
	writeExecError(refusalFD, err)
	if refused := (*setupError)(nil); job.Await && errors.As(err, &refused) {
		// The daemon is waiting on the setup pipe, where any byte means failure.
		_, _ = syscall.Write(refusalFD+1, []byte("!"))
	}
	fmt.Fprint(os.Stderr, "supervisor: child process was not spawned\n")
	os.Exit(exitNotSpawned)
}

func readShim(args []string) (job shim, err error) {
	if len(args) < 3 {
		return job, fmt.Errorf("%s is not a command for users", ShimCommand)
	}
	if err = json.Unmarshal([]byte(args[0]), &job); err != nil {
		err = fmt.Errorf("couldn't read the start settings that the daemon passed: %w", err)
	}
	return job, err
}

// run performs the setup and executes the program. It returns only on failure.
func (job *shim) run(path string, argv []string) error {
	if job.Refuse != "" {
		return errors.New(job.Refuse)
	}
	env, err := job.Env.receive()
	if err != nil {
		return err
	}
	if job.Guard != nil {
		if err := job.Guard.Register(os.Getpid()); err != nil {
			return &setupError{text: "couldn't register the process with the watchdog of its lease: " + err.Error()}
		}
		// The error is ignored, because descendants can also be found without the marker.
		_ = leftover.Mark(job.Guard.Folder.Marker())
	}
	if job.Marker != "" {
		_ = leftover.Mark(job.Marker) // Most descendants can also be found without the marker.
	}
	if err := job.Attachment.setUp(); err != nil {
		return err
	}
	// Resources are set before the user changes, because only root may raise them.
	if err := job.Share.apply(); err != nil {
		return err
	}
	command := path
	if !filepath.IsAbs(path) {
		command = filepath.Join(job.Dir, path)
	}
	if err := job.Box.Enter(command, func() error { return switchUser(job.Become) }); err != nil {
		if _, refused := errors.AsType[*sandbox.Error](err); refused {
			return &setupError{text: err.Error()}
		}
		return fmt.Errorf("couldn't setuid to %d: %w", job.UID, err)
	}
	if job.Dir != "" {
		if err := syscall.Chdir(job.Dir); err != nil {
			return chdirError(job.Dir, err)
		}
	}
	if job.Umask >= 0 {
		syscall.Umask(job.Umask)
	}
	env = job.withListenEnv(env)
	// The Go runtime has installed handlers for these signals, so they must be ignored again.
	if job.Attachment == nil {
		signal.Ignore(Ignored...)
	}
	err = job.Share.exec(path, argv, env)
	if _, limited := errors.AsType[*setupError](err); limited {
		return err
	}
	errno, _ := errors.AsType[syscall.Errno](err)
	cause := appendCause(errnoName(err), explainExecError(path, argv, env, err))
	return execFailure{text: fmt.Sprintf("couldn't exec %s: %s", argv[0], cause), errno: errno}
}

// chdirError explains why a program cannot enter its directory. The text goes to the log of the program, too.
func chdirError(dir string, err error) error {
	shown := secret.RedactIndented(dir)
	cause := explainDirectory(dir)
	if shown != dir {
		shown = ini.Repr(shown)
		cause = "an indented line continues the value of directory: remove the indentation"
	}
	return fmt.Errorf("couldn't chdir to %s: %s", shown, appendCause(errnoName(err), cause))
}

// withListenEnv describes the inherited sockets in the environment, as systemd does. See sd_listen_fds(3).
func (job *shim) withListenEnv(env []string) []string {
	if len(job.Listen) == 0 {
		return env
	}
	env = slices.DeleteFunc(env, func(variable string) bool {
		name, _, _ := strings.Cut(variable, "=")
		return name == "LISTEN_PID" || name == "LISTEN_FDS" || name == "LISTEN_FDNAMES"
	})
	return append(env, "LISTEN_PID="+strconv.Itoa(os.Getpid()), "LISTEN_FDS="+strconv.Itoa(len(job.Listen)),
		"LISTEN_FDNAMES="+strings.Join(job.Listen, ":"))
}

// switchUser permanently changes the user and groups of this process. It does nothing if c is nil.
func switchUser(c *syscall.Credential) error {
	if c == nil {
		return nil
	}
	groups := make([]int, len(c.Groups))
	for i, gid := range c.Groups {
		groups[i] = int(gid)
	}
	if err := syscall.Setgroups(groups); err != nil {
		//nolint:staticcheck // Supervisor's message starts with a capital letter.
		return fmt.Errorf("Could not set groups of effective user")
	}
	if err := syscall.Setgid(int(c.Gid)); err != nil {
		//nolint:staticcheck // Supervisor's message starts with a capital letter.
		return fmt.Errorf("Could not set group id of effective user")
	}
	if err := syscall.Setuid(int(c.Uid)); err != nil {
		return fmt.Errorf("%s", errnoName(err))
	}
	return nil
}

// errnoName returns the name of a system error, as Supervisor shows it: ENOENT.
func errnoName(err error) string {
	if errno, ok := err.(syscall.Errno); ok {
		if name := unix.ErrnoName(errno); name != "" {
			return name
		}
	}
	return err.Error()
}
