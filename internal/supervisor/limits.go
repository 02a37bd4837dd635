package supervisor

import (
	"fmt"

	"golang.org/x/sys/unix"

	"github.com/supvisors/supvisors/internal/supervisor/fork"
)

// limits lists the resource limits for which Supervisor requires a minimum value at startup.
var limits = [...]struct {
	get          func() (unix.Rlimit, error) // get returns the limit that children inherit.
	set          func(unix.Rlimit) error
	name, option string
	things       string
	refusal      string // refusal begins Supervisor's error message for a limit that cannot be raised.
}{
	{
		get: fork.FileLimit, set: fork.SetFileLimit,
		name: "RLIMIT_NOFILE", option: "minfds", things: "file descriptors",
		refusal: "The minimum number of file descriptors required to run this process",
	},
	{
		get: processLimit, set: setProcessLimit,
		name: "RLIMIT_NPROC", option: "minprocs", things: "processes",
		refusal: "The minimum number of available processes required to run this program",
	},
}

func processLimit() (limit unix.Rlimit, err error) {
	err = unix.Getrlimit(unix.RLIMIT_NPROC, &limit)
	return limit, err
}

func setProcessLimit(limit unix.Rlimit) error { return unix.Setrlimit(unix.RLIMIT_NPROC, &limit) }

// RaiseLimits raises the soft limits of this process, and so those of its children, to at least minfds open files and
// minprocs processes. It returns a note for the activity log for each limit it had to raise. Errors are Supervisor's.
func RaiseLimits(minfds, minprocs uint64) (notes []string, err error) {
	for i, min := range []uint64{minfds, minprocs} {
		note, err := raiseLimit(i, min)
		if err != nil {
			return notes, err
		}
		if note != "" {
			notes = append(notes, note)
		}
	}
	return notes, nil
}

func raiseLimit(i int, min uint64) (note string, err error) {
	l := limits[i]
	now, err := l.get()
	if err != nil {
		return "", fmt.Errorf("read %s: %w", l.name, err)
	}
	if now.Cur >= min { // RLIM_INFINITY is the largest number.
		return "", nil
	}
	if err := l.set(unix.Rlimit{Cur: min, Max: max(now.Max, min)}); err != nil {
		return "", fmt.Errorf(
			"%s is %d as per the \"%s\" command-line argument or config file setting. "+
				"The current environment will only allow you to open %d %s.  "+
				"Either raise the number of usable %s in your environment (see README.rst) or lower the %s "+
				"setting in the config file to allow the process to start.",
			l.refusal, min, l.option, now.Max, l.things, l.things, l.option)
	}
	return fmt.Sprintf("Increased %s limit to %d", l.name, min), nil
}
