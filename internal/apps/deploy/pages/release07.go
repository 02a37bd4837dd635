package pages

import "github.com/supvisors/supvisors/internal/apps/rollout"

// siteStatus07 returns the Status in the response to a query of the site check. Release 0.7 ignores FinalStatus. It
// expects a server error behind redirects in Status instead, unless that error is 503.
func siteStatus07(first, final int) int {
	if final >= 500 && final != 503 {
		return final
	}
	return first
}

// oldPage07 holds the field of an OldPage that release 0.7 may hand over in an upgrade in place. No release reads it.
type oldPage07 struct {
	Initial rollout.PageSeries `json:"initial,omitzero"`
}
