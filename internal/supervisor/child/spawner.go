package child

import (
	"context"
	"errors"
	"os"
	"syscall"

	"github.com/supvisors/supvisors/internal/lib/secret"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/supervisor/fence"
	"github.com/supvisors/supvisors/internal/supervisor/leftover"
	"github.com/supvisors/supvisors/internal/supervisor/sandbox"
)

// Stream is one of the three standard streams of a child; its value is the descriptor in the child.
type Stream int

// These constants name the standard streams.
const (
	Stdin Stream = iota
	Stdout
	Stderr
)

// String returns "stdin", "stdout" or "stderr".
func (s Stream) String() string { return [...]string{"stdin", "stdout", "stderr"}[s] }

// Command describes a child to spawn.
type Command struct {
	// Path is the file to execute, either absolute or relative to Dir.
	Path string
	// Args is the complete argument vector, including the program name.
	Args []string
	// Env is the complete environment.
	Env []string
	// appSecrets holds the values in Env that are secrets of an app or of a set's group.
	appSecrets []secret.String
	// isInSet is AttachedCommand.IsInSet.
	isInSet bool

	// Dir is the working directory. "" means the daemon's directory.
	Dir string
	// UID is the user to run as, or -1 to keep the daemon's user.
	UID int
	// Umask is the child's umask, or -1 to keep the daemon's umask.
	Umask  int
	Limits []process.Limit
	process.Resources
	// Box is the sandbox of the child, or nil for no restrictions.
	Box *sandbox.Box
	// Guard ties the child to a cluster lease, so that it is killed when the lease expires. It may be nil.
	Guard *fence.Guard
	// Owner names the supervised process for which a cgroup is created if needed. "" means no cgroup.
	Owner string
	// Await makes Spawn wait for the child's setup and fail if the resources, Box or Guard are refused.
	Await bool
	// app names the app of the command, or is "".
	app string
	// isOneOff is true for a command that belongs to no supervised process, such as prepare or run.
	isOneOff bool
	// admit, unless it is nil, returns why the command of an app must not start.
	admit func() error
	// freePort, unless it is 0, makes Spawn fail if another process listens on that port.
	freePort int
	// tracksTree makes Spawn call trackTree.
	tracksTree bool
	// mayDetach is true if descendants may outlive the child, so that a cgroup would mix those of several runs.
	mayDetach bool
	// marker is the argument for leftover.Mark, or "".
	marker string
	// cgroup is the directory of the cgroup that Spawn created.
	cgroup string
	// watchesMemoryMax is set by Spawn if no cgroup enforces memory_max.
	watchesMemoryMax bool
	// startsInCgroup makes Spawn try to create the child in its cgroup, which is faster than joining it.
	startsInCgroup bool
	// background is nil for a command with the normal priority.
	background *backgroundSettings
	// attachment is nil except for an AttachedCommand, whose files replace the pipes.
	attachment *attachment

	// Stdin, if not nil, becomes descriptor 0 instead of a pipe. Spawn does not close it.
	Stdin *os.File
	// Sockets become the descriptors from 3 upwards. Spawn does not close them.
	Sockets []Listen
	// ownsPipes gives the pipes to UID, so that the child can open them by names such as /dev/stdout.
	ownsPipes bool
	// MergeStderr redirects stderr to stdout.
	MergeStderr bool
	// Discard, indexed by Stream, sends an output stream directly to /dev/null.
	Discard [3]bool

	// Record, if not nil, is stored so that the next daemon finds the child if this daemon is killed.
	Record *leftover.Child
}

// Listen is a listening socket that a child inherits. The child identifies it by Name, and the daemon by URL.
type Listen struct {
	File      *os.File
	Name, URL string
}

// ErrGone is returned by Child.Kill if the child has already been reaped.
var ErrGone = errors.New("the child process has exited")

// Spawner starts children.
type Spawner interface {
	// Lookup returns the executable file for a program name. A name without a slash is searched in the
	// directories of path. The error is a *CommandError.
	Lookup(program string, path []string) (file string, err error)
	// Spawn starts a child and returns once it has executed its program. If ctx ends first, the child is
	// killed. The sink may be called before Spawn returns. A failure inside the child (user, directory, exec)
	// is not an error: as in Supervisor, the child prints it to stderr and exits with 127. Spawn returns the
	// error of ctx, an *os.SyscallError for "pipe" or "fork", or a *SpawnError for a failed setup.
	Spawn(ctx context.Context, cmd Command, sink Sink) (Child, error)
	// Adopt takes over a process that was started before an in-place upgrade or a daemon crash.
	Adopt(saved SavedChild, sink Sink) (Child, error)
	// Go runs f on another goroutine. It does not block.
	Go(f func())
}

// Sink receives the events of a child. Its methods may be called from any goroutine and must not block.
type Sink interface {
	// Ready reports that a stream is readable, writable or closed. After the first call, it is called once for
	// each Read or Write that would have blocked.
	Ready(Stream)
	// Exited reports that the child was reaped. It is called once.
	Exited(syscall.WaitStatus)
}

// Child is a running child and the daemon's ends of its pipes. Only one goroutine may use it at a time. Its
// methods do not block.
type Child interface {
	PID() int
	// Kill sends a signal to the child or its process group. It returns ErrGone if the child has been reaped.
	Kill(sig syscall.Signal, group bool) error
	// Read passes the available output of a stream to f, in chunks that are valid only during the call. If it
	// stops because about budget bytes were read, more is true. After an error, which may be io.EOF, no more
	// data follows.
	Read(s Stream, budget int, f func([]byte)) (more bool, err error)
	// Write writes as much of p to stdin as the pipe accepts. After a short write without an error,
	// Sink.Ready(Stdin) is called when the pipe has room.
	Write(p []byte) (n int, err error)
	// Close closes one stream; closing twice is harmless.
	Close(Stream)
	// Save returns the state that Spawner.Adopt needs to take over the child.
	Save() SavedChild
}

// SavedChild is the state of a child that is passed on in an in-place upgrade. PID is 0 if the child has exited
// and only its pipes remain. FDs holds the daemon's ends of the pipes, with -1 for closed ones.
type SavedChild struct {
	PID int    `json:"pid"`
	FDs [3]int `json:"fds"`
	// Started is the start time of a process that was adopted from a killed daemon. It is 0 for a child of this
	// daemon.
	Started uint64 `json:"started,omitempty"`
	// Cgroup is the directory of the child's own cgroup, or "".
	Cgroup string `json:"cgroup,omitempty"`
	// WatchesMemoryMax is true if the child was started without a cgroup for its memory_max, which therefore acts as
	// memory_restart.
	WatchesMemoryMax bool `json:"watches_memory_max,omitempty"`
	// Marker is the marker that the child's descendants have inherited, or "".
	Marker string `json:"marker,omitempty"`
	// Descendants lists the descendants that the child had when it was asked to stop.
	Descendants []leftover.Process `json:"descendants,omitempty"`
}
