package process

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/puritytest"
)

// TestPurity checks that a Machine depends only on its events.
func TestPurity(t *testing.T) {
	puritytest.Check(t, puritytest.Exceptions{
		// These names are types, constants and conversions.
		"log/slog": {"Level", "LevelDebug", "LevelInfo", "LevelWarn"},
		"syscall":  {"SIGKILL", "Signal", "WaitStatus"},
		"time":     {"Local", "Location", "RFC3339", "UTC", "Unix"},
		// These functions only parse and format texts.
		"internal/lib/timespec": {"ParseSeconds"},
		"net":                   {"JoinHostPort", "ParseIP", "SplitHostPort"},
		"net/textproto":         {"CanonicalMIMEHeaderKey"},
		"path/filepath":         {"Clean", "Dir", "IsAbs", "IsLocal", "Match"},
		// The package only uses values and text functions of these packages.
		"internal/lib/caller": nil,
		"internal/lib/posix":  nil,
		"internal/lib/secret": nil,
		// Patterns are compiled on first use.
		"sync": {"OnceValue"},
		// This package has its own purity test.
		"internal/process/schedule": nil,
	})
}
