package rollout

import (
	"testing"

	"github.com/supvisors/supvisors/internal/cluster/settings"
)

func TestSiteVerdict(t *testing.T) {
	const notAsked, noResponse = -1, 0
	for name, c := range map[string]struct {
		before              int
		final               []int
		isReady, hasProblem bool
		lackedCheck         bool
		want                SiteVerdict
	}{
		"no replica":                     {before: 200, hasProblem: true, want: SiteSkipped},
		"one replica serves":             {before: 200, final: []int{500, 200}, want: SitePasses},
		"status 400":                     {before: 200, final: []int{400}, want: SitePasses},
		"repaired":                       {before: 500, final: []int{200}, hasProblem: true, want: SitePasses},
		"broken by the command":          {before: 200, final: []int{500}, isReady: true, want: SiteFails},
		"503 since the command":          {before: 200, final: []int{503}, want: SiteFails},
		"400 before":                     {before: 400, final: []int{503}, want: SiteFails},
		"no response":                    {before: 503, final: []int{noResponse}, want: SiteFails},
		"first deploy":                   {before: notAsked, final: []int{503}, want: SiteFails},
		"first deploy of an API":         {before: notAsked, final: []int{500}, isReady: true, want: SiteWarns},
		"still broken":                   {before: 500, final: []int{500}, want: SiteFails},
		"broken behind maintenance mode": {before: 503, final: []int{503, 500}, want: SiteFails},
		"maintenance mode":               {before: 503, final: []int{503, 503}, want: SiteWarns},
		"API":                            {before: 500, final: []int{500}, isReady: true, want: SiteWarns},
		"API that hangs":                 {before: noResponse, final: []int{noResponse}, isReady: true, want: SiteWarns},
		"repeated with 503":              {before: 503, final: []int{503}, hasProblem: true, want: SiteFails},
		"repeated with ready_check":      {before: 500, final: []int{500}, isReady: true, hasProblem: true, want: SiteFails},
		"API that has added its ready_check": {
			before: 500, final: []int{500}, isReady: true, hasProblem: true, lackedCheck: true, want: SiteWarns,
		},
	} {
		e := SiteEvidence{PassesReadyCheck: c.isReady}
		if c.hasProblem {
			e.Problem = &settings.PageProblem{MayBeAPI: c.lackedCheck}
		}
		if c.before != notAsked {
			e.Before = &PageResponse{Status: c.before}
		}
		for _, status := range c.final {
			e.Final = append(e.Final, PageResponse{Status: status})
		}
		if got := e.Judge(); got != c.want {
			t.Errorf("%s: got verdict %d, want %d", name, got, c.want)
		}
	}
}
