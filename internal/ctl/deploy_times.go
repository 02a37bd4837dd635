package ctl

import (
	"fmt"
	"strings"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops"
)

// describeDeployTimes says where the total time of a deploy went, as in "upload 0.4s, starts 5.2s, soak 20s". The client
// has measured total and upload, and the Master has measured times, which is nil if the daemon has sent none.
func describeDeployTimes(total, upload time.Duration, times *ops.RolloutTimes) string {
	// A step below minStep would be printed as 0.0s. A remainder below minRest is too short to be worth printing.
	const minStep, minRest = 0.05, 0.5
	var parts []string
	rest, restName := total.Seconds(), "roll-out"
	add := func(name string, seconds float64) {
		if seconds >= minStep {
			parts = append(parts, name+" "+formatStepSeconds(seconds))
			rest -= seconds
		}
	}
	if times != nil {
		restName = "other"
		add("prepare", times.Prepare)
		add("prepare_once", times.PrepareOnce)
		add("starts", times.Starts)
		add("soak", times.Soak)
		add("after", times.After)
	}
	// The roll-out begins before the response to the upload arrives, so that time must not count twice.
	uploadSeconds := max(0, min(upload.Seconds(), rest))
	rest -= uploadSeconds
	if rest >= minRest {
		add(restName, rest)
	}
	return strings.Join(append([]string{"upload " + formatStepSeconds(uploadSeconds)}, parts...), ", ")
}

func formatStepSeconds(seconds float64) string {
	if seconds < 9.95 {
		return fmt.Sprintf("%.1fs", seconds)
	}
	return fmt.Sprintf("%.0fs", seconds)
}
