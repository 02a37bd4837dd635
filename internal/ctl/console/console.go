package console

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/peterh/liner"
	"golang.org/x/sys/unix"
)

// console reads what the user types. On a terminal lines can be edited, completed and recalled; elsewhere they are read as they
// come, after the same prompts. One goroutine uses it.
type Console struct {
	in        io.Reader
	out       io.Writer
	errOut    io.Writer
	lines     chan typed        // lines of a plain input, nil before the first
	editor    *liner.State      // nil on a plain input and before the first line
	edited    chan typed        // gets the line that the editor is reading, nil when it reads none
	cooked    liner.ModeApplier // the terminal as commands and children expect it
	raw       liner.ModeApplier // the terminal as the editor wants it
	terminal  bool
	completer liner.WordCompleter
}

// typed is one line of input, or its end.
type typed struct {
	line string
	err  error
}

// NewStandard returns a console on the standard input and output.
func NewStandard() *Console {
	return &Console{
		in:       os.Stdin,
		out:      os.Stdout,
		errOut:   os.Stderr,
		terminal: IsTerminal(os.Stdin) && IsTerminal(os.Stdout) && liner.TerminalSupported(),
	}
}

// New returns a Console that reads plain lines from in, without the line editor.
func New(in io.Reader, out, errOut io.Writer) *Console {
	return &Console{in: in, out: out, errOut: errOut}
}

// Input returns the reader from which the Console reads, for commands that consume the input as a stream.
func (c *Console) Input() io.Reader { return c.in }

// IsFullTerminal reports whether both the input and the output are a terminal that the line editor supports.
func (c *Console) IsFullTerminal() bool { return c.terminal }

// SetCompleter sets the function for tab completion. It has no effect once the line editor has been opened.
func (c *Console) SetCompleter(completer liner.WordCompleter) { c.completer = completer }

// IsTerminal reports whether f is a terminal.
func IsTerminal(f *os.File) bool {
	_, err := unix.IoctlGetTermios(int(f.Fd()), getTermios)
	return err == nil
}

// ReadLine returns the next line without its end. It returns io.EOF at the end of the input and context.Canceled on Ctrl-C.
func (c *Console) ReadLine(ctx context.Context, prompt string) (string, error) {
	if c.terminal {
		return c.edit(ctx, prompt, func() (string, error) { return c.editor.Prompt(prompt) })
	}
	fmt.Fprint(c.out, prompt)
	return c.ReadPlainLine(ctx)
}

// ReadPassword is ReadLine without echo.
func (c *Console) ReadPassword(ctx context.Context, prompt string) (string, error) {
	if c.terminal {
		return c.edit(ctx, prompt, func() (string, error) { return c.editor.PasswordPrompt(prompt) })
	}
	restore := c.hideTyping()
	defer restore()
	fmt.Fprint(c.errOut, prompt)
	defer fmt.Fprintln(c.errOut)
	return c.ReadPlainLine(ctx)
}

// InputIsTerminal reports whether the input is a terminal.
func (c *Console) InputIsTerminal() bool {
	f, ok := c.in.(*os.File)
	return ok && IsTerminal(f)
}

// hideTyping switches the echo off if the plain input is a terminal after all, and returns what switches it on again.
func (c *Console) hideTyping() (restore func()) {
	f, ok := c.in.(*os.File)
	if !ok {
		return func() {}
	}
	mode, err := unix.IoctlGetTermios(int(f.Fd()), getTermios)
	if err != nil {
		return func() {}
	}
	silent := *mode
	silent.Lflag &^= unix.ECHO
	unix.IoctlSetTermios(int(f.Fd()), setTermios, &silent)
	return func() { unix.IoctlSetTermios(int(f.Fd()), setTermios, mode) }
}

// edit runs one prompt of the line editor and leaves the terminal as it was. The editor takes Ctrl-C for a key, but one that was typed
// just before is a signal, which comes through ctx. Nothing can call the editor back then: what it reads is the answer to the next prompt.
func (c *Console) edit(ctx context.Context, prompt string, ask func() (string, error)) (string, error) {
	if err := c.openEditor(); err != nil {
		return "", err
	}
	if err := c.raw.ApplyMode(); err != nil {
		return "", fmt.Errorf("terminal: %w", err)
	}
	defer c.cooked.ApplyMode()
	if c.edited == nil {
		edited := make(chan typed, 1)
		c.edited = edited
		go func() {
			line, err := ask()
			edited <- typed{line: line, err: err}
		}()
	} else {
		fmt.Fprint(c.out, prompt)
	}
	select {
	case t := <-c.edited:
		c.edited = nil
		if errors.Is(t.err, liner.ErrPromptAborted) {
			t.err = context.Canceled
		}
		return t.line, t.err
	case <-ctx.Done():
		return "", context.Canceled
	}
}

func (c *Console) openEditor() (err error) {
	if c.editor != nil {
		return nil
	}
	c.cooked, err = liner.TerminalMode()
	if err != nil {
		return fmt.Errorf("terminal: %w", err)
	}
	// In a container a terminal may have no size, or get it later: the editor would never work there.
	if size, err := unix.IoctlGetWinsize(int(os.Stdout.Fd()), unix.TIOCGWINSZ); err == nil && size.Col == 0 {
		_ = unix.IoctlSetWinsize(int(os.Stdout.Fd()), unix.TIOCSWINSZ, &unix.Winsize{Row: 24, Col: 80})
	}
	c.editor = liner.NewLiner()
	c.raw, err = liner.TerminalMode()
	if err != nil {
		return fmt.Errorf("terminal: %w", err)
	}
	c.editor.SetCtrlCAborts(true)
	c.editor.SetTabCompletionStyle(liner.TabPrints)
	if c.completer != nil {
		c.editor.SetWordCompleter(c.completer)
	}
	return nil
}

// ReadPlainLine waits for a line of the plain input; the line that comes after ctx has ended is kept for the next call.
func (c *Console) ReadPlainLine(ctx context.Context) (string, error) {
	if c.lines == nil {
		c.lines = make(chan typed)
		go pump(bufio.NewReader(c.in), c.lines)
	}
	select {
	case t := <-c.lines:
		return t.line, t.err
	case <-ctx.Done():
		return "", context.Canceled
	}
}

// pump hands out the lines of a plain input, then its end for ever.
func pump(in *bufio.Reader, lines chan<- typed) {
	for {
		line, err := in.ReadString('\n')
		if line != "" {
			err = nil // a last line without an end is a line
		}
		lines <- typed{line: strings.TrimSuffix(line, "\n"), err: err}
	}
}

// LoadHistory reads the lines of former sessions. A file that is not there or cannot be read leaves the history empty.
func (c *Console) LoadHistory(path string) {
	if !c.terminal || c.openEditor() != nil {
		return
	}
	defer c.cooked.ApplyMode()
	f, err := os.Open(path)
	if err != nil {
		return
	}
	defer f.Close()
	c.editor.ReadHistory(f)
}

// SaveHistory writes the lines of this session and of former ones; what cannot be written is lost.
func (c *Console) SaveHistory(path string) {
	if c.editor == nil {
		return
	}
	f, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_TRUNC, 0o600)
	if err != nil {
		return
	}
	defer f.Close()
	c.editor.WriteHistory(f)
}

// AddToHistory adds a line to the history.
func (c *Console) AddToHistory(line string) {
	if c.editor != nil && strings.TrimSpace(line) != "" {
		c.editor.AppendHistory(line)
	}
}

// Close gives the terminal back.
func (c *Console) Close() {
	if c.editor != nil {
		c.editor.Close()
	}
}
