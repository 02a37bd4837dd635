package balena

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/supvisors/supvisors/internal/config"
)

const (
	// minStatInterval is how long the cached result is used without checking the files for changes.
	minStatInterval = time.Second
	// maxCacheAge is how long the cached result is used while the files look unchanged. The limit is needed
	// because an [include] pattern may match files in new directories.
	maxCacheAge = 10 * time.Second
)

// filesCheck finds out whether the configuration files differ from the running configuration, and caches the
// parsed files.
type filesCheck struct {
	mu        sync.Mutex
	checkedAt time.Time
	read      time.Time
	// fingerprint describes the files at the time when they were last read.
	fingerprint string
	cfg         *config.Config
	err         error
}

// compare reports whether the files differ from the running configuration, and whether they can be parsed.
func (f *filesCheck) compare(d *Device) (differ, parses bool) {
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.checkedAt.IsZero() || time.Since(f.checkedAt) >= minStatInterval {
		f.checkedAt = time.Now()
		if f.cfg == nil {
			f.cfg = d.cfg.Started
		}
		if now := fingerprintFiles(f.cfg); now != f.fingerprint || time.Since(f.read) >= maxCacheAge {
			f.fingerprint = now
			f.read = f.checkedAt
			var cfg *config.Config
			cfg, f.err = d.cfg.Load()
			if f.err == nil {
				f.cfg, f.fingerprint = cfg, fingerprintFiles(cfg)
			}
		}
	}
	if f.err != nil {
		return true, false
	}
	c := d.sup.Changes(f.cfg)
	return len(c.Added)+len(c.Changed)+len(c.Removed) > 0, true
}

// fingerprintFiles returns the modification times and sizes of the configuration files and of their
// directories.
func fingerprintFiles(cfg *config.Config) string {
	paths := map[string]bool{}
	for _, file := range append([]string{cfg.Path}, cfg.Included...) {
		if file != "" {
			paths[file], paths[filepath.Dir(file)] = true, true
		}
	}
	var text strings.Builder
	for _, path := range slices.Sorted(maps.Keys(paths)) {
		if info, err := os.Stat(path); err == nil {
			fmt.Fprintln(&text, path, info.ModTime().UnixNano(), info.Size())
		}
	}
	return text.String()
}
