package logfile

import (
	"errors"
	"fmt"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// maxHeld is how many bytes a Writer buffers in memory while its path is a link that safepath refuses to
// follow.
const maxHeld = 1 << 20

// ErrHeld is wrapped by the error of a Write whose data is kept in memory, to be written when the path can be opened.
var ErrHeld = errors.New("up to 1 MiB is kept in memory until the log can be opened")

// hold buffers output while safepath refuses to open the log. It returns the results for Write.
func (w *Writer) hold(p []byte, cause error) (int, error) {
	if safepath.AsRefused(cause) == nil || len(w.held)+len(p) > maxHeld {
		return 0, cause
	}
	w.held = append(w.held, p...)
	return len(p), fmt.Errorf("%w; %w", cause, ErrHeld)
}

// writeHeld writes the output that hold has kept to the file that was just opened.
func (w *Writer) writeHeld() error {
	held := w.held
	w.held = nil
	if len(held) == 0 || w.stream != nil { // A write to a pipe could wait while the caller holds the lock.
		return nil
	}
	_, err := w.append(held)
	return err
}
