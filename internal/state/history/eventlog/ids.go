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

	"github.com/supvisors/supvisors/internal/state"
)

// Record IDs are assigned before the records are on disk. To prevent reuse after a crash, the log reserves
// ranges of IDs in advance in a small mark file, which survives the loss of the log file. A clean shutdown
// writes the last assigned ID to both files.
const (
	// reserveLow is the number of remaining IDs below which the next range is reserved. It covers two full
	// batches.
	reserveLow = 2 * maxPending
	// reserveStep is the number of IDs reserved at a time, and so the largest gap in the IDs that a crash can
	// leave.
	reserveStep = 4 * maxPending
)

// mark is the content of the mark file, which stores the highest reserved record ID.
type mark struct {
	Version  int    `json:"version"`
	Reserved uint64 `json:"reserved"`
}

// markPath returns the path of the mark file. Every release has stored the mark under this name, also beside its
// database, so no ID is used twice.
func markPath(log string) string { return strings.TrimSuffix(log, filepath.Ext(log)) + ".db.mark" }

// readMark returns the highest reserved ID from the mark file. If the file is missing, the error matches
// fs.ErrNotExist.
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
		return 0, fmt.Errorf("%s: the file contains no reserved ID from which the event log can continue "+
			"numbering its records", markPath(log))
	}
	return m.Reserved, nil
}

func writeMark(log string, reserved uint64) error {
	data, err := json.Marshal(mark{Version: state.FormatVersion, Reserved: reserved})
	if err != nil {
		return err
	}
	return state.ReplaceFile(markPath(log), append(data, '\n'))
}

// firstID returns an ID above all IDs that may have been assigned before. If the files do not reliably give
// that bound, it uses the Unix time in milliseconds, which grows faster than the IDs of any log.
func firstID(found scanResult, damaged bool, mark uint64, markErr error) uint64 {
	next := max(found.last, found.closed, mark) + 1
	isMarkCurrent := markErr == nil && mark >= found.last
	isNewLog := errors.Is(markErr, fs.ErrNotExist) && found.last == 0 && !damaged
	isReliable := found.closed > 0 || isMarkCurrent || isNewLog
	if !isReliable {
		next = max(next, uint64(time.Now().UnixMilli()))
	}
	return next
}
