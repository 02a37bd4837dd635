package child

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/process"
)

// Once is a command of an option outside the sections of programs. It runs as the user of the daemon, without a shell.
type Once struct {
	Section, Option string
	Line            string   // the command line
	Env             []string // beside the environment of the daemon
	Stdin           *os.File // nil for an empty input
	Limit           time.Duration
}

// keptOutput is how much of the end of the output is kept, in bytes.
const keptOutput = 1024

// RunOnce runs a command to its end. An error says how it failed, with the last line of its output.
func (s *System) RunOnce(ctx context.Context, o Once) error {
	words, err := process.SplitCommand(o.Line)
	if err != nil || len(words) == 0 {
		return errors.New("it is no command")
	}
	path, err := s.Lookup(words[0], filepath.SplitList(cmp.Or(os.Getenv("PATH"), process.DefaultPath)))
	if err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, o.Limit)
	defer cancel()
	var end []byte
	cmd := Command{Path: path, Args: words, Env: append(os.Environ(), o.Env...), UID: -1, Umask: -1, Stdin: o.Stdin, Record: CommandRecord(o.Section, o.Option)}
	err = runToEnd(ctx, s, cmd, func(data []byte) {
		end = append(end, data...)
		end = slices.Delete(end, 0, max(0, len(end)-keptOutput))
	})
	if errors.Is(err, context.DeadlineExceeded) {
		err = fmt.Errorf("no end within %v", o.Limit)
	}
	if end = bytes.TrimSpace(end); err == nil || len(end) == 0 {
		return err
	}
	return fmt.Errorf("%w: %s", err, bytes.ToValidUTF8(end[bytes.LastIndexByte(end, '\n')+1:], []byte("?")))
}
