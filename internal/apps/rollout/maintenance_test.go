package rollout

import (
	"fmt"
	"strings"
	"testing"
)

func TestMaintenanceBehindRedirectWarns(t *testing.T) {
	redirect := PageSeries{}.With(PageResponse{Status: 302})
	c := PageComparison{Old: redirect, New: redirect}
	if !c.MayHideMaintenance() || c.Notes() != nil {
		t.Fatalf("an unfollowed redirect is not suspected, or has the notes %v", c.Notes())
	}
	c.New.Last.FinalStatus = 503
	if got := fmt.Sprint(c.Notes()); !strings.Contains(got, "status 302, which leads to status 503") {
		t.Errorf("got the notes %s", got)
	}
}
