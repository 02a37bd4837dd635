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
)

// Console reads the user's input. On a terminal, it offers line editing, completion and a history. Otherwise it
// prints the same prompts and reads plain lines. A Console is not safe for concurrent use.
type Console struct {
	in     io.Reader
	out    io.Writer
	errOut io.Writer
	// lines delivers the lines of a plain input. It is nil until the first read.
	lines chan inputLine
	// editor is the line editor. It is nil for a plain input, and until its first use.
	editor *liner.State
	// edited receives the line that the editor is reading. It is nil if no prompt is pending.
	edited chan inputLine
	// cooked is the normal terminal mode, which commands and child processes expect.
	cooked liner.ModeApplier
	// raw is the terminal mode that the line editor needs.
	raw       liner.ModeApplier
	terminal  bool
	completer liner.WordCompleter
}

// inputLine is one line of input, or the error that ended the input.
type inputLine struct {
	line string
	err  error
}

// NewStandard returns a Console for the standard input and output of the process.
func NewStandard() *Console {
	c := New(os.Stdin, os.Stdout, os.Stderr)
	c.terminal = IsTerminal(os.Stdin) && IsTerminal(os.Stdout) && liner.TerminalSupported()
	return c
}

// New returns a Console that reads plain lines from in, without the line editor.
func New(in io.Reader, out, errOut io.Writer) *Console {
	return &Console{in: in, out: out, errOut: errOut}
}

// Input returns the reader from which the Console reads, for commands that consume the input as a stream.
func (c *Console) Input() io.Reader { return c.in }

// IsFullTerminal reports whether both the input and the output are a terminal that the line editor supports.
func (c *Console) IsFullTerminal() bool { return c.terminal }

// HasColours reports whether the console is a full terminal whose user has not set NO_COLOR.
func (c *Console) HasColours() bool { return c.terminal && os.Getenv("NO_COLOR") == "" }

// SetCompleter sets the function for tab completion. It has no effect once the line editor has been opened.
func (c *Console) SetCompleter(completer liner.WordCompleter) { c.completer = completer }

// ReadLine prints a prompt, and returns the next line without its newline. It returns io.EOF at the end of the
// input, and context.Canceled after Ctrl-C.
func (c *Console) ReadLine(ctx context.Context, prompt string) (string, error) {
	if c.terminal {
		return c.edit(ctx, prompt, func() (string, error) { return c.editor.Prompt(prompt) })
	}
	fmt.Fprint(c.out, prompt)
	return c.ReadPlainLine(ctx)
}

// ReadPassword is like ReadLine, but does not echo the input.
func (c *Console) ReadPassword(ctx context.Context, prompt string) (string, error) {
	if c.terminal {
		return c.edit(ctx, prompt, func() (string, error) { return c.editor.PasswordPrompt(prompt) })
	}
	restore := c.disableEcho()
	defer restore()
	fmt.Fprint(c.errOut, prompt)
	defer fmt.Fprintln(c.errOut)
	return c.ReadPlainLine(ctx)
}

// InputIsTerminal reports whether the input is a terminal, so that a user can answer questions.
func (c *Console) InputIsTerminal() bool {
	f, ok := c.in.(*os.File)
	return ok && IsTerminal(f)
}

// disableEcho turns the terminal's echo off, and returns a function that restores it. It does nothing if the
// input is not a terminal.
func (c *Console) disableEcho() (restore func()) {
	f, ok := c.in.(*os.File)
	if !ok {
		return func() {}
	}
	return disableTerminalEcho(f)
}

// edit runs one prompt of the line editor, and then restores the terminal mode.
//
// The editor reads Ctrl-C as a key. However, a Ctrl-C just before the prompt arrives as a signal and cancels
// ctx. The editor cannot be interrupted, so it keeps reading, and its line answers the next prompt.
func (c *Console) edit(ctx context.Context, prompt string, read func() (string, error)) (string, error) {
	if err := c.openEditor(); err != nil {
		return "", err
	}
	if err := c.raw.ApplyMode(); err != nil {
		return "", fmt.Errorf("terminal: %w", err)
	}
	defer c.cooked.ApplyMode()
	if c.edited == nil {
		edited := make(chan inputLine, 1)
		c.edited = edited
		go func() {
			line, err := read()
			edited <- inputLine{line: line, err: err}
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
	ensureWindowSize()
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

// ReadPlainLine reads a line without a prompt or line editing. A line that arrives after ctx is cancelled is kept
// for the next call.
func (c *Console) ReadPlainLine(ctx context.Context) (string, error) {
	if c.lines == nil {
		c.lines = make(chan inputLine)
		go sendLines(bufio.NewReader(c.in), c.lines)
	}
	select {
	case t := <-c.lines:
		return t.line, t.err
	case <-ctx.Done():
		return "", context.Canceled
	}
}

// sendLines sends each line of in to the channel. At the end of the input, it keeps sending the error forever.
func sendLines(in *bufio.Reader, lines chan<- inputLine) {
	for {
		line, err := in.ReadString('\n')
		if line != "" {
			err = nil // The last line counts even if it has no newline.
		}
		lines <- inputLine{line: strings.TrimSuffix(line, "\n"), err: err}
	}
}

// LoadHistory reads the command history of earlier sessions. A missing or unreadable file leaves the history
// empty.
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

// SaveHistory writes the command history, including the loaded lines, to a file. It ignores errors.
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

// AddToHistory adds a line to the command history, unless the line is blank.
func (c *Console) AddToHistory(line string) {
	if c.editor != nil && strings.TrimSpace(line) != "" {
		c.editor.AppendHistory(line)
	}
}

// Close restores the original mode of the terminal.
func (c *Console) Close() {
	if c.editor != nil {
		c.editor.Close()
	}
}
