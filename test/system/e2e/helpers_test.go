package e2e

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/state/history"
	"github.com/supvisors/supvisors/internal/testutil/daemontest"
)

// timeout bounds every wait of a test.
const timeout = daemontest.DefaultTimeout

// basics is the configuration that most tests begin with.
const basics = daemontest.BaseConfig

const idle = `[program:idle]
command=@SELF@ play idle
`

// historyOf returns the records of the host's daemon.
func historyOf(h *daemontest.Host) (records []history.Record) {
	h.T.Helper()
	h.MustCall(&records, "ops.history")
	return records
}

// has checks that a text contains others.
func has(t testing.TB, what, text string, wanted ...string) {
	t.Helper()
	for _, w := range wanted {
		if !strings.Contains(text, w) {
			t.Errorf("%s lacks %q:\n%s", what, w, text)
		}
	}
}
