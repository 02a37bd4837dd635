package logfile

import (
	"errors"
	"io/fs"
	"os"
)

// ErrDiskStuck reports that an operation on a log file has timed out. Callers wrap it with the path.
var ErrDiskStuck = errors.New("its disk does not respond")

// NoFileError reports that there is no log file to read or clear. Path is empty if no file is configured.
type NoFileError struct{ Path string }

// Error implements error.
func (e *NoFileError) Error() string {
	if e.Path == "" {
		return "no log file is configured"
	}
	return "no log file " + e.Path
}

// ExistingPath returns path, or a *NoFileError if path is empty or the file does not exist.
func ExistingPath(path string) (string, error) {
	if _, err := os.Stat(path); path == "" || errors.Is(err, fs.ErrNotExist) {
		return "", &NoFileError{Path: path}
	}
	return path, nil
}
