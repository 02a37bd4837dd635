package probe

import (
	"context"
	"errors"
	"fmt"
	"os"
	"syscall"
	"testing"
)

func TestCommandThatCannotStart(t *testing.T) {
	for _, tt := range []struct {
		name              string
		spawnErr, execErr error
		isLate, isSkipped bool
	}{
		{name: "no descriptor", spawnErr: os.NewSyscallError("pipe", syscall.EMFILE), isSkipped: true},
		{name: "no process", spawnErr: os.NewSyscallError("fork", syscall.EAGAIN), isSkipped: true},
		{name: "no memory", spawnErr: fmt.Errorf("env_files: %w", syscall.ENOMEM), isSkipped: true},
		{name: "no process for the user", execErr: syscall.EAGAIN, isSkipped: true},
		{name: "a hanging disk", spawnErr: context.Canceled, isLate: true, isSkipped: true},
		{name: "a missing command", spawnErr: errors.New("can't find command")},
		{name: "a missing interpreter", execErr: syscall.ENOENT},
		{name: "a failure"},
	} {
		ctx, cancel := context.WithCancel(t.Context())
		c := command{execError: func() error { return tt.execErr }}
		c.run = func(_ context.Context, ended func(syscall.WaitStatus)) (func(), error) {
			if tt.isLate {
				cancel()
			}
			ended(127 << 8)
			return func() {}, tt.spawnErr
		}
		if err := c.wait(ctx); err == nil || errors.Is(err, ErrNotPerformed) != tt.isSkipped {
			t.Errorf("%s: got %v, want an error that is ErrNotPerformed: %t", tt.name, err, tt.isSkipped)
		}
		cancel()
	}
}
