package host

import (
	"context"
	"errors"
	"log/slog"
	"os"
	"strings"

	"github.com/supvisors/supvisors/internal/lib/disk"
	"github.com/supvisors/supvisors/internal/lib/safepath"
	"github.com/supvisors/supvisors/internal/supervisor/child"
)

// System performs operations on the host machine.
type System interface {
	Hostname() (string, error)
	// CheckPowerControl returns an error if the daemon cannot reboot or shut down this host.
	CheckPowerControl() error
	// Run runs a command without a shell, for at most 30 s.
	Run(ctx context.Context, argv []string) error
	// Replace writes data to a file that only its owner can read. Nil data removes the file.
	Replace(path string, data []byte) error
	// SetLED writes value to the brightness file of an LED and returns the previous value.
	SetLED(path, value string) (before string, err error)
	// Empty removes the contents of a directory. It stops early when ctx is done.
	Empty(ctx context.Context, dir string) error
}

// machine is the System of this machine.
type machine struct {
	spawner child.Spawner
	log     *slog.Logger
}

// New returns the System of the local machine. The spawner runs commands, whose output goes to log. It must be
// the daemon's spawner, because only its reaper may wait for child processes. With a nil spawner, Run fails.
func New(spawner child.Spawner, log *slog.Logger) System { return machine{spawner: spawner, log: log} }

// Hostname implements System.
func (machine) Hostname() (string, error) { return os.Hostname() }

// CheckPowerControl implements System. It fails inside a container, which does not control its host.
func (machine) CheckPowerControl() error {
	for _, mark := range []string{"/.dockerenv", "/run/.containerenv", "/run/systemd/container"} {
		if _, err := os.Stat(mark); err == nil {
			return errors.New("this node runs in a container")
		}
	}
	return nil
}

// Run implements System.
func (m machine) Run(ctx context.Context, argv []string) error {
	return runCommand(ctx, m.spawner, argv, m.log)
}

// Replace implements System.
func (machine) Replace(path string, data []byte) error {
	if data == nil {
		if err := safepath.Remove(path); err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		return nil
	}
	return disk.Replace(path, data, 0o600)
}

// SetLED implements System.
func (machine) SetLED(path, value string) (string, error) {
	before, err := os.ReadFile(path)
	if err == nil {
		err = os.WriteFile(path, []byte(value), 0)
	}
	return strings.TrimSpace(string(before)), err
}

// Empty implements System.
func (machine) Empty(ctx context.Context, dir string) error { return emptyDir(ctx, dir) }

// dryRun is a System that changes nothing.
type dryRun struct {
	System
	report func(what string)
}

// DryRun returns a System that passes a description of each change to report instead of making it.
func DryRun(s System, report func(what string)) System { return dryRun{System: s, report: report} }

// CheckPowerControl implements System.
func (dryRun) CheckPowerControl() error { return nil }

// Run implements System.
func (s dryRun) Run(_ context.Context, argv []string) error {
	s.report("run " + strings.Join(argv, " "))
	return nil
}

// Replace implements System.
func (s dryRun) Replace(path string, data []byte) error {
	if data == nil {
		s.report("remove " + path)
	} else {
		s.report("write " + path)
	}
	return nil
}

// SetLED implements System.
func (s dryRun) SetLED(path, value string) (string, error) {
	s.report("light " + path)
	return "0", nil
}

// Empty implements System.
func (s dryRun) Empty(_ context.Context, dir string) error {
	s.report("empty " + dir)
	return nil
}
