package console

import (
	"fmt"
	"io"
	"sync"
	"time"
)

// ShowStatus displays a text, and the time that has passed since start, on the current line of a terminal. The function
// hide erases the line. Nothing else may write to the terminal until hide has returned.
func ShowStatus(terminal io.Writer, text string, start time.Time) (hide func()) {
	// Wrapping is turned off for the text, because only one row can be erased.
	const eraseLine, wrapOff, wrapOn = "\r\x1b[K", "\x1b[?7l", "\x1b[?7h"
	hidden := make(chan struct{})
	var drawing sync.WaitGroup
	drawing.Go(func() {
		for {
			elapsed := time.Since(start)
			fmt.Fprintf(terminal, eraseLine+wrapOff+"[%v] %s"+wrapOn, elapsed.Truncate(time.Second), Sanitize(text))
			select {
			case <-time.After(time.Second - elapsed%time.Second):
			case <-hidden:
				fmt.Fprint(terminal, eraseLine)
				return
			}
		}
	})
	return func() {
		close(hidden)
		drawing.Wait()
	}
}
