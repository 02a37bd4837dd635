package schedule

import (
	"testing"

	"github.com/supvisors/supvisors/internal/testutil/puritytest"
)

// TestPurity checks that a Schedule gets the time only from its caller.
func TestPurity(t *testing.T) {
	puritytest.Check(t, puritytest.Exceptions{
		// The scheduler of the cron library, which starts goroutines, is not used.
		"github.com/robfig/cron/v3": {
			"Descriptor", "Dom", "Dow", "Hour", "Minute", "Month", "NewParser", "SecondOptional", "SpecSchedule",
		},
		// LoadLocation and Local read the host's time zone database, which counts as constant.
		"time": {"FixedZone", "LoadLocation", "LoadLocationFromTZData", "Local", "Location", "ParseDuration", "Unix"},
		// This package only converts texts.
		"encoding/base64": {"StdEncoding"},
	})
}
