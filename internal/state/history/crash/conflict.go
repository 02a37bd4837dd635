package crash

import (
	"regexp"
	"slices"
	"strings"
	"sync"
)

// ConflictAdvice is the advice for a replica that has failed beside another one, if there is evidence of a conflict.
const ConflictAdvice = "An address, a pid file or a lock is in use. If the program cannot run twice on one host, " +
	"set max_per_node=1"

// conflictLine matches the messages with which programs report that an address, a pid file or a lock is in use.
var conflictLine = sync.OnceValue(func() *regexp.Regexp {
	const lock = `(pid[ _-]?file|\.pid|\bf?lock(file)?)\b`
	return regexp.MustCompile(`(?i)addrinuse|\b(address|port|socket|connection)\b.*\b(in use|already (allocated|bound|taken))\b` +
		`|\balready (running|locked)\b|\b(is locked|locked by)\b|\banother\b.*\b(is running|holds|is using|already listening)\b` +
		`|` + lock + `.*\b(exists|in use|held|taken|busy|temporarily unavailable)\b|\bfile exists\b.*` + lock +
		`|\bpid file found\b|\b(cannot|can't|could not|couldn't|unable to|failed to) ((acquire|obtain|get|take|set) .*)?lock\b`)
})

// obstacleLine matches other reasons for which a program cannot take an address or a lock.
var obstacleLine = sync.OnceValue(func() *regexp.Regexp {
	return regexp.MustCompile(`(?i)permission denied|no such file|read-only|not permitted|no space left`)
})

// ShowsConflict reports whether the output of a failed program says that an address, a pid file or a lock is in use.
// Lines before the last exception do not count, because the program has outlived them.
func ShowsConflict(output []string) bool {
	cause := max(0, FindCause(output))
	if cause > 0 && strings.HasPrefix(output[cause], "BlockingIOError") { // Python names the lock only in the trace.
		return slices.ContainsFunc(output[:cause], func(line string) bool { return strings.Contains(line, "LOCK_NB") })
	}
	return slices.ContainsFunc(output[cause:], func(line string) bool {
		return conflictLine().MatchString(line) && !obstacleLine().MatchString(line)
	})
}
