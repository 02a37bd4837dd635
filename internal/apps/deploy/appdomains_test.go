package deploy

import (
	"strings"
	"testing"

	"github.com/supvisors/supvisors/internal/apps/rollout"
)

func TestDoctorNamesLaterClaim(t *testing.T) {
	claim := func(app, name string, clock int64) rollout.Rollout {
		return rollout.Rollout{Phase: rollout.Done, Request: rollout.Request{
			Subject: rollout.NewSubject(rollout.App, app),
			Claims:  []rollout.DomainClaim{{Name: name, Clock: clock}},
		}}
	}
	all := []rollout.Rollout{claim("blog", "a.test", 2), claim("shop", "a.test", 1), claim("wiki", "b.test", 3)}
	found := findLostDomains(all)
	if len(found) != 1 || !strings.HasPrefix(found[0].Problem, "the app blog has the domain a.test, which the app shop") {
		t.Errorf("problems = %+v", found)
	}
}
