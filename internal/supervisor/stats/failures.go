package stats

import (
	"errors"
	"log/slog"
	"syscall"
)

// failures logs each combination of data source and errno only once, because errors recur with every sample.
type failures struct {
	logger *slog.Logger
	seen   map[failure]bool
}

type failure struct {
	source string
	// reason is 0 if the error has no errno, for example because the data was malformed.
	reason syscall.Errno
}

func (f *failures) report(source string, err error) {
	kind := failure{source: source}
	errors.As(err, &kind.reason)
	if f == nil || f.seen[kind] {
		return
	}
	f.seen[kind] = true
	f.logger.Warn("skipping unreadable statistics (logged only once)", "what", source, "error", err)
}
