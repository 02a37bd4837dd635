package console

import (
	"cmp"
	"fmt"
	"io"
	"os"
	"strings"
	"sync"
	"time"

	"github.com/charmbracelet/x/ansi"
	"github.com/charmbracelet/x/term"
)

// A Screen is an output stream that is a terminal.
type Screen struct {
	file *os.File
	// CanRedraw is false if the terminal does not interpret escape sequences.
	CanRedraw bool
	// HasColours is false without CanRedraw, and if the user has set NO_COLOR.
	HasColours bool
}

// ScreenOf returns the terminal to which w writes, or nil if w is not a terminal.
func ScreenOf(w io.Writer) *Screen {
	file, ok := w.(*os.File)
	if !ok || !IsTerminal(file) {
		return nil
	}
	canRedraw := os.Getenv("TERM") != "dumb" && areEscapesEnabled(file)
	return &Screen{file: file, CanRedraw: canRedraw, HasColours: canRedraw && os.Getenv("NO_COLOR") == ""}
}

// Size returns the current size of the terminal. It assumes 80 by 24 if the terminal has none, as in some containers.
func (s *Screen) Size() (columns, rows int) {
	columns, rows, _ = term.GetSize(s.file.Fd()) // Both numbers are 0 after an error.
	return cmp.Or(columns, 80), cmp.Or(rows, 24)
}

// ShowStatus displays temporary lines below the cursor, and redraws them every second. Another goroutine calls render
// with the available space; text beyond that space is cut off. The function hide erases the lines. Nothing else may
// write to the terminal until hide has returned. ShowStatus displays nothing if s is nil or cannot redraw.
func (s *Screen) ShowStatus(render func(columns, rows int) []string) (hide func()) {
	if s == nil || !s.CanRedraw {
		return func() {}
	}
	hidden := make(chan struct{})
	var drawing sync.WaitGroup
	drawing.Go(func() {
		for {
			s.drawStatus(render)
			select {
			case <-time.After(time.Second):
			case <-hidden:
				// Ctrl-C discards pending output, which may include the sequence that turns wrapping on again.
				fmt.Fprint(s.file, wrapOn+eraseBelow)
				return
			}
		}
	})
	return func() {
		close(hidden)
		drawing.Wait()
	}
}

// Wrapping is turned off for temporary text, because the terminal may be narrower than it has reported.
const eraseLine, eraseBelow, wrapOff, wrapOn = "\r\x1b[K", "\r\x1b[J", "\x1b[?7l", "\x1b[?7h"

// drawStatus leaves the cursor on an empty row above the status. Erasing thus needs no count of rows, which would be
// wrong after the terminal has rewrapped its text for a new size, or has echoed a key.
func (s *Screen) drawStatus(render func(columns, rows int) []string) {
	columns, rows := s.Size()
	lines := render(columns, rows-1)
	lines = lines[:min(len(lines), rows-1)]
	var frame strings.Builder
	for _, line := range lines {
		frame.WriteString("\r\n" + ansi.Truncate(line, columns, "..."))
	}
	if len(lines) > 0 {
		frame.WriteString("\r" + ansi.CursorUp(len(lines)))
	}
	fmt.Fprint(s.file, eraseBelow+wrapOff+frame.String()+wrapOn)
}

// ReplaceLine replaces the text in the cursor's row of a terminal that can redraw.
func ReplaceLine(terminal io.Writer, text string) {
	fmt.Fprint(terminal, eraseLine+wrapOff+text+wrapOn)
}
