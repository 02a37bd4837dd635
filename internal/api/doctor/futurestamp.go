package doctor

import (
	"fmt"
	"time"
)

// maxStampLead is how far the timestamp of a command may be in the future without a warning. The function Nodes already
// reports smaller differences between the clocks, for as long as those differences last.
const maxStampLead = time.Minute

// FutureStamp returns a warning if the latest timestamp of a command, which package hlc describes, is in the future.
func FutureStamp(latest, now time.Time) []Problem {
	if latest.Sub(now) <= maxStampLead {
		return nil
	}
	return []Problem{{
		Severity: Warning,
		Check:    Clock,
		Instance: "commands",
		Problem: fmt.Sprintf("a clock is or was wrong: the cluster has a command that is dated %s, which is in the future",
			latest.UTC().Format("2006-01-02 15:04 MST")),
		Impact: "after a network split, that command wins against later ones that were given without knowing it",
		Hint: "synchronize the clocks of all hosts with NTP. This warning ends at that time; " +
			"if the network splits before then, check the versions and secrets, and repeat any overridden command",
		Shared: true,
	}}
}
