package crash

import (
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/safepath"
)

// dump is the memory of a process that the kernel has written somewhere.
type dump struct {
	dir   string // of the process
	pid   int
	since time.Time // when the process was started
}

// find returns the file, "" when a program has got it instead, or it is not there.
func (d *dump) find() string {
	pattern, err := os.ReadFile("/proc/sys/kernel/core_pattern")
	if err != nil {
		return ""
	}
	uses, _ := os.ReadFile("/proc/sys/kernel/core_uses_pid") // without it none is added
	return d.among(strings.TrimSpace(string(pattern)), strings.TrimSpace(string(uses)) == "1")
}

// among finds the file by core_pattern, see core(5).
func (d *dump) among(pattern string, usesPID bool) string {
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
	found, _ := filepath.Glob(d.glob(pattern)) // it is a good one
	for _, file := range found {
		if info, err := safepath.Stat(file); err == nil && info.Mode().IsRegular() &&
			!info.ModTime().Before(d.since.Truncate(time.Second)) {
			return file
		}
	}
	return ""
}

// glob makes a pattern of the kernel one for file names, in which only the pid is known.
func (d *dump) glob(pattern string) string {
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
