package pages

import (
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
	"github.com/supvisors/supvisors/internal/testutil/formattest"
)

func TestJSONFormats(t *testing.T) {
	formattest.Check[pageQuery](t, "page-query")
	formattest.Check[siteReply](t, "site-reply")
	formattest.Check[rollout.PageResponse](t, "page-response")
}
