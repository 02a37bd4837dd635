package eventlog

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"time"
)

// Numbers are given out before they are on disk. So that none comes again after a crash, a range of them is reserved ahead, in a small file beside the log
// that outlives it. An orderly end says in both how far they went.
const (
	// reserveLow is when the next range is reserved: more numbers than can be given out while two batches are written.
	reserveLow = 2 * maxPending
	// reserveStep is how many numbers are reserved at a time, and the largest gap that a crash leaves.
	reserveStep = 4 * maxPending
)

// mark is the content of the file beside the log.
type mark struct {
	Version  int    `json:"version"`
	Reserved uint64 `json:"reserved"`
}

// markPath returns the name that earlier releases have given it: if an upgrade fails, the image before goes on with numbers that are free.
func markPath(log string) string { return strings.TrimSuffix(log, filepath.Ext(log)) + ".db.mark" }

// readMark returns the reserved number that the file beside the log tells. No file is an error that is fs.ErrNotExist.
func readMark(log string) (uint64, error) {
	data, err := os.ReadFile(markPath(log))
	if err != nil {
		return 0, err
	}
	var m mark
	if err := json.Unmarshal(data, &m); err != nil {
		return 0, fmt.Errorf("%s: %w", markPath(log), err)
	}
	if m.Reserved == 0 {
		return 0, fmt.Errorf("%s: it tells no number", markPath(log))
	}
	return m.Reserved, nil
}

func writeMark(log string, reserved uint64) error {
	data, err := json.Marshal(mark{Version: FormatVersion, Reserved: reserved})
	if err != nil {
		return err
	}
	return replaceFile(markPath(log), append(data, '\n'))
}

// firstNumber returns the number to begin with, above all that may have been given out. When nothing is left that tells how far they
// went, it is taken from the clock: milliseconds since the epoch run ahead of any log.
func firstNumber(found contents, damaged bool, mark uint64, markErr error) uint64 {
	next := max(found.last, found.closed, mark) + 1
	sure := found.closed > 0 || markErr == nil && mark >= found.last ||
		errors.Is(markErr, fs.ErrNotExist) && found.last == 0 && !damaged
	if !sure {
		next = max(next, uint64(time.Now().UnixMilli()))
	}
	return next
}
