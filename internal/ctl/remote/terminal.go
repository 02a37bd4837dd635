package remote

import (
	"cmp"
	"fmt"
	"os"

	"github.com/charmbracelet/x/term"

	"github.com/supvisors/supvisors/internal/apps/runstream"
	"github.com/supvisors/supvisors/internal/ctl/console"
)

// terminal is the terminal of the client.
type terminal struct {
	in, out   *os.File
	hasStderr bool
}

// findTerminal returns nil unless both stdin and stdout are a terminal, because a terminal would alter redirected data.
func findTerminal(c Command) *terminal {
	t := &terminal{in: asTerminal(c.Stdin), out: asTerminal(c.Stdout), hasStderr: asTerminal(c.Stderr) != nil}
	if t.in == nil || t.out == nil {
		return nil
	}
	return t
}

func asTerminal(stream any) *os.File {
	if file, ok := stream.(*os.File); ok && console.IsTerminal(file) {
		return file
	}
	return nil
}

// describe returns nil if t is nil.
func (t *terminal) describe() *runstream.Terminal {
	if t == nil {
		return nil
	}
	return &runstream.Terminal{Type: cmp.Or(os.Getenv("TERM"), "xterm"), Size: t.size(), HasStderr: t.hasStderr}
}

func (t *terminal) size() runstream.Size {
	columns, rows, _ := term.GetSize(t.out.Fd()) // An unknown size is 0.
	return runstream.Size{Rows: uint16(cmp.Or(rows, 24)), Columns: uint16(cmp.Or(columns, 80))}
}

// makeRaw leaves echo, line editing and keys such as Ctrl-C to the terminal on the node. It does nothing if t is nil.
func (t *terminal) makeRaw() (restore func(), err error) {
	if t == nil {
		return func() {}, nil
	}
	state, err := term.MakeRaw(t.in.Fd())
	if err != nil {
		return nil, fmt.Errorf("cannot set the terminal to raw mode: %w", err)
	}
	return func() {
		_ = term.Restore(t.in.Fd(), state) // The terminal may have been closed.
	}, nil
}
