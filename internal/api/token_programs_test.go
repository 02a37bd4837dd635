package api

import (
	"slices"
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/lib/caller"
	"github.com/supvisors/supvisors/internal/process"
)

func TestTokenPrograms(t *testing.T) {
	names := []string{"cat", "cat:other", "shop:web_0", "shop:web_999", "shop:web_2fa_0", "shop:cron"}
	known := knownProcesses{}
	for _, name := range names {
		known[process.ParseNamespec(name)] = strings.HasPrefix(name, "shop:")
	}
	for _, tt := range []struct{ given, covered, unmatched string }{
		{given: "cat", covered: "cat"},
		{given: "shop", covered: "shop:web_0 shop:web_999 shop:web_2fa_0 shop:cron"},
		{given: "shop:web", covered: "shop:web_0 shop:web_999"},
		{given: "shop !shop:web", covered: "shop:web_2fa_0 shop:cron"},
		{given: "shop:cron shop:wbe blog:*", covered: "shop:cron", unmatched: "shop:wbe blog:*"},
	} {
		given := strings.Fields(tt.given)
		stored := known.expand(given)
		client := caller.Caller{Programs: strings.Join(stored, ",")}
		covered := slices.DeleteFunc(slices.Clone(names), func(name string) bool { return !client.MayAccess(name) })
		unmatched := known.unmatched(given, stored)
		if strings.Join(covered, " ") != tt.covered || strings.Join(unmatched, " ") != tt.unmatched {
			t.Errorf("%s covers %q, and %q match nothing", tt.given, covered, unmatched)
		}
	}
	earlier := []string{"shop", "shop:web"}
	if got := known.unmatched(earlier, earlier); !slices.Equal(got, earlier) {
		t.Errorf("in a token of an earlier release, only %q match nothing", got)
	}
}
