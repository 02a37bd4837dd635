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
		finding             string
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
		"redirect whose end 0.7 omits":   {before: 302, final: []int{503}, want: SiteWarns},
		"API":                            {before: 500, final: []int{500}, isReady: true, want: SiteWarns},
		"API that hangs":                 {before: noResponse, final: []int{noResponse}, isReady: true, want: SiteWarns},
		"repeated with 503":              {before: 503, final: []int{503}, hasProblem: true, finding: "/ gives status 503", want: SiteFails},
		"fix in maintenance mode":        {before: 500, final: []int{503}, hasProblem: true, finding: "/ gives status 500", want: SiteWarns},
		"repeated with ready_check":      {before: 500, final: []int{500}, isReady: true, hasProblem: true, want: SiteFails},
		"API that has added its ready_check": {
			before: 500, final: []int{500}, isReady: true, hasProblem: true, lackedCheck: true, want: SiteWarns,
		},
	} {
		e := SiteEvidence{PassesReadyCheck: c.isReady}
		if c.hasProblem {
			e.Problem = &settings.PageProblem{Finding: c.finding, MayBeAPI: c.lackedCheck}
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

func TestMaintenanceEndsNoProblem(t *testing.T) {
	e := SiteEvidence{Before: &PageResponse{Status: 500}, Problem: &settings.PageProblem{Finding: "/ gives status 500"}}
	for status, want := range map[int]bool{200: true, 500: false, 503: false} {
		e.Final = []PageResponse{{Status: status}}
		if got := e.EndsProblem(); got != want {
			t.Errorf("status %d: got %v, want %v", status, got, want)
		}
	}
}

func TestLastStatusCounts(t *testing.T) {
	for final, want := range map[int]bool{0: true, 200: true, 400: true, 500: false, 503: false} {
		if got := (PageResponse{Status: 302, FinalStatus: final}).WithoutRedirects().Serves(); got != want {
			t.Errorf("a redirect to status %d serves: got %t", final, got)
		}
	}
}

func TestSiteCheckFindsLostPage(t *testing.T) {
	const url = "http://shop.test"
	for name, c := range map[string]struct {
		before         PageBefore
		answersNothing bool
		want           SiteVerdict
	}{
		"lost":               {PageBefore{URL: url, Response: PageResponse{Status: 200}}, true, SiteLost},
		"other pages answer": {PageBefore{URL: url, Response: PageResponse{Status: 200}}, false, SitePasses},
		"missing before":     {PageBefore{URL: url, Response: PageResponse{Status: 404}}, true, SitePasses},
		"another URL":        {PageBefore{URL: url + "/old", Response: PageResponse{Status: 200}}, true, SitePasses},
	} {
		e := SiteEvidence{Final: []PageResponse{{Status: 404}}, AnswersNothing: c.answersNothing}
		e.MustShowPage = PagesBefore{c.before}.Showed(c.before.Program, url)
		if got := e.Judge(); got != c.want {
			t.Errorf("%s: got verdict %d, want %d", name, got, c.want)
		}
	}
}

func TestHasNeverServed(t *testing.T) {
	bad := &PageResponse{Status: 500}
	sinceNew := &settings.PageProblem{MayBeAPI: true, HasNeverServed: true}
	for name, c := range map[string]struct {
		evidence SiteEvidence
		want     bool
	}{
		"first deploy":           {evidence: SiteEvidence{IsNew: true}, want: true},
		"repeated first deploy":  {evidence: SiteEvidence{Before: bad, Problem: sinceNew}, want: true},
		"has served since":       {evidence: SiteEvidence{Before: &PageResponse{Status: 200}, Problem: sinceNew}},
		"outage":                 {evidence: SiteEvidence{Before: bad}},
		"outage of all replicas": {},
		"repeated in an outage":  {evidence: SiteEvidence{Before: bad, Problem: &settings.PageProblem{MayBeAPI: true}}},
	} {
		if got := c.evidence.HasNeverServed(); got != c.want {
			t.Errorf("%s: got %v, want %v", name, got, c.want)
		}
	}
}
