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
	"github.com/supvisors/supvisors/internal/secret"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/fork"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// ShimCommand is the hidden first argument with which the daemon's binary is called as ExecShim.
const ShimCommand = "exec-shim"

// Self is the binary of this very process, also when its file has been replaced or removed; in a chroot without proc, the file it was called by.
var Self = sync.OnceValue(func() string {
	const image = "/proc/self/exe"
	if _, err := os.Stat(image); err == nil {
		return image
	}
	path, _ := exec.LookPath(os.Args[0])
	return path
})

// Ignored are the signals that a daemon ignores and, as under Python, its children from the beginning: what they mean comes as an error of the
// write. ExecShim sees to it for those that it starts.
var Ignored = []os.Signal{syscall.SIGPIPE, syscall.SIGXFSZ}

// exitNotSpawned is the exit status of a child that never became the program (Supervisor's).
const exitNotSpawned = 127

// shim is what ExecShim has to do before it executes the program.
type shim struct {
	Refuse string              `json:"refuse,omitempty"` // what keeps the child from becoming the program: to be said, nothing to be done
	UID    int                 `json:"uid"`              // for the message
	Become *syscall.Credential `json:"become,omitempty"`
	Dir    string              `json:"dir,omitempty"`
	Umask  int                 `json:"umask"`
	Share  *share              `json:"share,omitempty"`
	Box    *sandbox.Box        `json:"box,omitempty"`
	Guard  *fence.Guard        `json:"guard,omitempty"`
	Listen []string            `json:"listen,omitempty"` // the names of the sockets that it gets
	Await  bool                `json:"await,omitempty"`  // the daemon waits until the share is taken, see awaitShare
}

// newShim returns the job of ExecShim for a command.
func newShim(cmd Command) shim {
	job := shim{UID: cmd.UID, Dir: cmd.Dir, Umask: cmd.Umask, Share: shareOf(cmd), Box: cmd.Box, Await: cmd.Await}
	if cmd.Guard != nil {
		job.Guard = new(*cmd.Guard)
		job.Guard.Cgroup = cmd.cgroup
	}
	for _, socket := range cmd.Sockets {
		job.Listen = append(job.Listen, socket.Name)
	}
	var err error
	job.Become, err = credential(cmd.UID)
	if err != nil {
		job.Refuse = fmt.Sprintf("couldn't setuid to %d: %v", cmd.UID, err)
	} else if cmd.Box != nil && cmd.Box.Groups != nil {
		job.Become = withGroups(job.Become, cmd.Box.Groups)
	}
	return job
}

// withGroups adds groups to a user; nil stands for the user of the daemon.
func withGroups(c *syscall.Credential, more []int) *syscall.Credential {
	if c == nil {
		own, _ := syscall.Getgroups() // it cannot fail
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

// images yields what a child may become: the program itself, unless that needs more than a fork can do. If it cannot be executed, ExecShim follows: only the
// child itself can say on its stderr what the trouble is. ExecShim gets all files, the program all but the last.
func (j shim) images(cmd Command, files []uintptr) iter.Seq[*fork.Command] {
	return func(yield func(*fork.Command) bool) {
		if j.Refuse == "" && j.Umask < 0 && j.Share == nil && j.Box == nil && j.Guard == nil && len(j.Listen) == 0 &&
			!yield(&fork.Command{
				Path:  cmd.Path,
				Args:  cmd.Args,
				Env:   cmd.Env,
				Dir:   cmd.Dir,
				User:  j.Become,
				Files: files[:3],
			}) {
			return
		}
		if !yield(j.image(cmd, files)) {
			return
		}
		j = shim{
			Listen: j.Listen,
			Refuse: fmt.Sprintf("couldn't exec %.100s: %s", cmd.Args[0],
				explained(errnoName(unix.E2BIG), tooLong(cmd.Args, cmd.Env))),
		}
		yield(j.image(Command{Path: cmd.Path, Args: []string{cmd.Path}}, files))
	}
}

// image is ExecShim with this job.
func (j shim) image(cmd Command, files []uintptr) *fork.Command {
	text, _ := json.Marshal(j) // it has nothing that JSON does not know
	return &fork.Command{
		Path:  Self(),
		Args:  append([]string{os.Args[0], ShimCommand, string(text), cmd.Path}, cmd.Args...),
		Env:   cmd.Env,
		Files: files,
	}
}

// ExecShim sets what a child asks for, in Supervisor's order, and becomes the program. args are the arguments after
// ShimCommand. It never returns: when something goes wrong it says so on stderr in Supervisor's words, tells the daemon and exits with 127.
func ExecShim(args []string) {
	if len(args) == 2 && args[0] == tryFeatureArgument && featureCalls[Feature(args[1])] != nil {
		exitWithFeature(Feature(args[1]))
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
	fmt.Fprintf(os.Stderr, "supervisor: %v\n", err)
	tellRefusal(refusalFD, err)
	if refused := (*shareError)(nil); job.Await && errors.As(err, &refused) {
		_, _ = syscall.Write(refusalFD+1, []byte("!")) // who reads it waits for it
	}
	fmt.Fprint(os.Stderr, "supervisor: child process was not spawned\n")
	os.Exit(exitNotSpawned)
}

func readShim(args []string) (job shim, err error) {
	if len(args) < 3 {
		return job, fmt.Errorf("%s is not a command for users", ShimCommand)
	}
	if err = json.Unmarshal([]byte(args[0]), &job); err != nil {
		err = fmt.Errorf("couldn't read job: %w", err)
	}
	return job, err
}

// run becomes the program. It returns what keeps the child from that.
func (job *shim) run(path string, argv []string) error {
	if job.Refuse != "" {
		return errors.New(job.Refuse)
	}
	if job.Guard != nil {
		if err := job.Guard.Enter(os.Getpid()); err != nil {
			return &shareError{"couldn't come under its lease: " + err.Error()}
		}
		_ = leftover.Mark(job.Guard.Folder.Marker()) // Without the marker, the other searches still apply.
	}
	if err := job.Share.take(); err != nil { // before the user is changed: only root may have more
		return err
	}
	command := path
	if !filepath.IsAbs(path) {
		command = filepath.Join(job.Dir, path)
	}
	if err := job.Box.Enter(command, func() error { return become(job.Become) }); err != nil {
		if _, refused := errors.AsType[*sandbox.Error](err); refused {
			return &shareError{err.Error()}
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
	job.nameSockets()
	signal.Ignore(Ignored...) // the runtime of Go has taken them
	err := job.Share.exec(path, argv, os.Environ())
	if _, limited := errors.AsType[*shareError](err); limited {
		return err
	}
	return fmt.Errorf("couldn't exec %s: %s", argv[0],
		explained(errnoName(err), execCause(path, argv, os.Environ(), err)))
}

// chdirError explains why a program cannot enter its directory. The text goes to the log of the program, too.
func chdirError(dir string, err error) error {
	shown := secret.RedactIndented(dir)
	cause := folderCause(dir)
	if shown != dir {
		shown = ini.Repr(shown)
		cause = "an indented line continues the value of directory: remove the indentation"
	}
	return fmt.Errorf("couldn't chdir to %s: %s", shown, explained(errnoName(err), cause))
}

// nameSockets tells the program which sockets it gets, as systemd does: see sd_listen_fds(3).
func (job *shim) nameSockets() {
	if len(job.Listen) == 0 {
		return
	}
	os.Setenv("LISTEN_PID", strconv.Itoa(os.Getpid()))
	os.Setenv("LISTEN_FDS", strconv.Itoa(len(job.Listen)))
	os.Setenv("LISTEN_FDNAMES", strings.Join(job.Listen, ":"))
}

// become changes the user of this process for good.
func become(c *syscall.Credential) error {
	if c == nil {
		return nil
	}
	groups := make([]int, len(c.Groups))
	for i, gid := range c.Groups {
		groups[i] = int(gid)
	}
	if err := syscall.Setgroups(groups); err != nil {
		return fmt.Errorf("Could not set groups of effective user") //nolint:staticcheck // Supervisor's words
	}
	if err := syscall.Setgid(int(c.Gid)); err != nil {
		return fmt.Errorf("Could not set group id of effective user") //nolint:staticcheck // Supervisor's words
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
