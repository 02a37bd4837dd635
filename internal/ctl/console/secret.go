package console

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"runtime"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/charmbracelet/x/term"
	"github.com/muesli/cancelreader"
)

// In bracketed paste mode, a terminal marks the start and the end of pasted text.
const (
	enableBracketedPaste  = "\x1b[?2004h"
	disableBracketedPaste = "\x1b[?2004l"
	pasteStart            = "\x1b[200~"
	pasteEnd              = "\x1b[201~"
)

const (
	ctrlC     = 0x03
	ctrlD     = 0x04
	ctrlU     = 0x15
	deleteKey = 0x7f
)

const (
	// enterPause is the silence after which a line end counts as the Enter key, and not as part of an unmarked paste.
	enterPause = 500 * time.Millisecond
	// pastePause is the silence after which an unmarked paste counts as finished.
	pastePause = 2 * time.Second
	// maxCookedLine is the length at which macOS cuts a line outside raw mode. Linux allows 4,095 bytes.
	maxCookedLine = 1023
)

var (
	errUnmarkedPaste = errors.New("the value has several lines, and this terminal does not mark the end of a paste: " +
		"redirect standard input from a file")
	errLongLine   = errors.New("the value is too long for this terminal: redirect standard input from a file")
	errControlKey = errors.New("the value has a control character, as from an arrow key or Ctrl-V: " +
		"enter it again, or redirect standard input from a file")
)

// ReadSecret is like ReadPassword for a value that may be long or have several lines. It consumes a paste whole, even
// if it refuses the value, so that the user's shell does not run the remaining lines.
func (c *Console) ReadSecret(ctx context.Context, prompt string) (string, error) {
	in, isFile := c.in.(*os.File)
	if !isFile || !IsTerminal(in) {
		return c.ReadPassword(ctx, prompt)
	}
	out := c.errOut
	if c.terminal {
		out = c.out
	}
	defer fmt.Fprintln(out)
	if c.lines != nil { // The goroutine of ReadPlainLine owns the input, and it cannot work in raw mode.
		defer c.disableEcho()()
		fmt.Fprint(out, prompt)
		value, err := collectSecret(ctx, c.lines, "\n")
		if len(value) >= maxCookedLine {
			return "", errLongLine
		}
		return value, err
	}
	chunks, stop, err := startRawInput(in)
	if err != nil {
		return "", fmt.Errorf("terminal: %w", err)
	}
	defer stop()
	if c.terminal && runtime.GOOS != "windows" { // Older Windows consoles would print the sequence.
		prompt = enableBracketedPaste + prompt
		defer fmt.Fprint(out, disableBracketedPaste)
	}
	fmt.Fprint(out, prompt)
	return collectSecret(ctx, chunks, "")
}

// startRawInput puts a terminal in raw mode, and delivers its input until stop is called.
func startRawInput(in *os.File) (_ <-chan inputLine, stop func(), _ error) {
	mode, err := term.MakeRaw(in.Fd())
	if err != nil {
		return nil, nil, err
	}
	reader, err := cancelreader.NewReader(in)
	if err != nil {
		return nil, nil, errors.Join(err, term.Restore(in.Fd(), mode))
	}
	restoreEncoding := useUTF8Input()
	chunks, stopped, done := make(chan inputLine), make(chan struct{}), make(chan struct{})
	go func() {
		defer close(done)
		buffer := make([]byte, 4096)
		for {
			n, err := reader.Read(buffer)
			select {
			case chunks <- inputLine{line: string(buffer[:n]), err: err}:
			case <-stopped:
				return
			}
		}
	}()
	return chunks, func() {
		close(stopped)
		isCanceled := reader.Cancel()
		if isCanceled {
			<-done
		}
		reader.Close()
		restoreEncoding()
		_ = term.Restore(in.Fd(), mode) // It fails only if the terminal is gone.
	}, nil
}

// collectSecret reads chunks of input until the Enter key. It appends suffix to each chunk.
func collectSecret(ctx context.Context, chunks <-chan inputLine, suffix string) (string, error) {
	var entry secretEntry
	var silence <-chan time.Time
	for {
		select {
		case <-ctx.Done():
			return "", context.Canceled
		case <-silence:
			return entry.result()
		case chunk := <-chunks:
			if chunk.err != nil {
				return "", chunk.err
			}
			for _, key := range []byte(chunk.line + suffix) {
				if key == ctrlC {
					return "", context.Canceled
				}
				entry.add(key)
			}
		}
		switch {
		case entry.isCut():
			silence = time.After(pastePause)
		case entry.isEntered:
			silence = time.After(enterPause)
		}
	}
}

// secretEntry assembles a value from the bytes that a terminal sends.
type secretEntry struct {
	text      []byte
	isPasting bool
	// isEntered is true after a line end outside a marked paste, and hasRest is true if more text has followed.
	isEntered, hasRest bool
}

func (e *secretEntry) add(key byte) {
	switch {
	case e.isPasting:
		text, hasEnded := bytes.CutSuffix(append(e.text, key), []byte(pasteEnd))
		e.text, e.isPasting = text, !hasEnded
	case key == '\r', key == '\n', key == ctrlD:
		e.isEntered = true
	case e.isEntered:
		e.hasRest = true
	case key == '\b', key == deleteKey:
		_, size := utf8.DecodeLastRune(e.text)
		e.text = e.text[:len(e.text)-size]
	case key == ctrlU:
		e.text = nil
	default:
		e.text, e.isPasting = bytes.CutSuffix(append(e.text, key), []byte(pasteStart))
	}
}

// isCut reports whether the entered text is only the start of a paste. A PEM header shows that before the rest arrives.
func (e *secretEntry) isCut() bool {
	return e.hasRest ||
		e.isEntered && bytes.HasPrefix(e.text, []byte("-----BEGIN ")) && !bytes.Contains(e.text, []byte("-----END "))
}

// result returns the value with LF between its lines, or io.EOF if it is empty.
func (e *secretEntry) result() (string, error) {
	value := strings.Trim(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(string(e.text)), "\n")
	switch {
	case e.isCut():
		return "", errUnmarkedPaste
	case value == "":
		return "", io.EOF
	case strings.ContainsFunc(value, func(r rune) bool { return unicode.IsControl(r) && r != '\n' && r != '\t' }):
		return "", errControlKey
	}
	return value, nil
}
