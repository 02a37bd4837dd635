package child

import (
	"context"
	"io"
	"os"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Migration describes a run of the prepare_once command of a program.
type Migration struct {
	// Spec supplies the command, its timeout, and the settings that it shares with the program.
	Spec process.Spec
	// IsInSet is AttachedCommand.IsInSet.
	IsInSet bool
	// Grace is the time between SIGTERM and SIGKILL for the process tree.
	Grace time.Duration
	// Output receives stdout and stderr, with secrets masked. It must not retain data.
	Output func(data []byte)
}

// RunMigration runs a prepare_once command to its end, and then ends the rest of its process tree. An error says how
// the command failed, with the last line of its output.
func (s *Shared) RunMigration(ctx context.Context, m Migration) error {
	args, err := commandLine{text: m.Spec.PrepareOnce}.split(m.Spec.Shell)
	if err != nil || len(args) == 0 {
		return errUnparsableCommand
	}
	input, err := os.Open(os.DevNull)
	if err != nil {
		return err
	}
	defer input.Close()
	r, w, err := os.Pipe()
	if err != nil {
		return err
	}
	defer r.Close()
	ctx, cancel := context.WithTimeoutCause(ctx, m.Spec.PrepareTimeout, timeoutError(m.Spec.PrepareTimeout))
	defer cancel()
	makePathsOptional(&m.Spec.Protection)
	command, err := s.StartAttached(ctx, AttachedCommand{
		Spec:    m.Spec,
		Args:    args,
		Files:   [3]*os.File{input, w, w},
		IsInSet: m.IsInSet,
	})
	w.Close()
	if err != nil {
		return err
	}
	command.grace = m.Grace
	output := newOnceOutput(command.secrets, m.Output)
	copied := make(chan struct{})
	go func() {
		defer close(copied)
		_, _ = io.Copy(output, r) // Only the deadline below ends the copy early.
	}()
	status, err := command.Wait(ctx)
	_ = r.SetReadDeadline(time.Now().Add(killWait)) // A descendant that has escaped may keep the pipe open.
	<-copied
	if err == nil && status != 0 {
		err = &StatusError{Status: status}
	}
	return output.finish(err)
}
