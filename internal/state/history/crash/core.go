package crash

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/lib/safepath"
)

// coreDump holds the information needed to locate the core dump of a process.
type coreDump struct {
	dir   string // dir is the working directory of the process.
	pid   int
	since time.Time // since is when the process was started.
}

// find returns the path of the core file. It returns "" if there is none or the kernel piped the dump to a
// program.
func (d *coreDump) find() string {
	pattern, err := os.ReadFile("/proc/sys/kernel/core_pattern")
	if err != nil {
		return ""
	}
	// If this setting is unreadable, assume that the kernel does not append the pid.
	uses, _ := os.ReadFile("/proc/sys/kernel/core_uses_pid")
	return d.findByPattern(strings.TrimSpace(string(pattern)), strings.TrimSpace(string(uses)) == "1")
}

// findByPattern returns the core file that matches a core_pattern value, or "". See core(5).
func (d *coreDump) findByPattern(pattern string, usesPID bool) string {
	if pattern == "" || pattern[0] == '|' {
		return ""
	}
	if usesPID && !strings.Contains(pattern, "%p") {
		pattern += ".%p"
	}
	if !filepath.IsAbs(pattern) {
		dir, err := filepath.Abs(d.dir)
		if err != nil {
			return ""
		}
		pattern = filepath.Join(strings.ReplaceAll(dir, "%", "%%"), pattern)
	}
	// Glob cannot fail, because d.glob escapes the pattern.
	found, _ := filepath.Glob(d.glob(pattern))
	for _, file := range found {
		if info, err := safepath.Stat(file); err == nil && info.Mode().IsRegular() &&
			!info.ModTime().Before(d.since.Truncate(time.Second)) {
			return file
		}
	}
	return ""
}

// glob converts a kernel core_pattern to a glob. It substitutes the pid and turns all other specifiers into
// wildcards.
func (d *coreDump) glob(pattern string) string {
	var b strings.Builder
	for i := 0; i < len(pattern); i++ {
		switch c := pattern[i]; {
		case c == '%' && i+1 < len(pattern):
			i++
			switch pattern[i] {
			case 'p', 'P':
				b.WriteString(strconv.Itoa(d.pid))
			case '%':
				b.WriteByte('%')
			default:
				b.WriteByte('*')
			}
		case strings.IndexByte(`*?[\`, c) >= 0:
			b.WriteByte('\\')
			b.WriteByte(c)
		default:
			b.WriteByte(c)
		}
	}
	return b.String()
}
