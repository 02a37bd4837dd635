package rollout

import (
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/settings"
	"github.com/supvisors/supvisors/internal/process"
)

// The site check is the last step of a deploy, a rollback and a restart. It compares no versions: the command succeeds
// only if each front page serves. This file decides that step for one program.

// Serves reports whether the response passes the site check. Unlike IsGood, it accepts status 400.
func (r PageResponse) Serves() bool { return r.Status != 0 && r.Status < 500 }

// WithoutRedirects returns the response by which the site check judges a page: the one at the end of its redirects.
func (r PageResponse) WithoutRedirects() PageResponse {
	r.Status = r.LastStatus()
	return r
}

// PagesBefore holds the one response that each program gave before a command. It omits the programs that had no replica
// to ask.
type PagesBefore []PageBefore

// PageBefore is an element of PagesBefore.
type PageBefore struct {
	Program  process.Namespec `json:"program"`
	Response PageResponse     `json:"response"`
	// URL is the address of the page. It is empty if a node with release 0.7 has asked.
	URL string `json:"url,omitempty"`
}

// Showed reports whether visitors got a page from the program at the given URL.
func (pages PagesBefore) Showed(program process.Namespec, url string) bool {
	return slices.ContainsFunc(pages, func(page PageBefore) bool {
		return page.Program == program && page.URL == url && page.Response.showsPage()
	})
}

// Find returns nil if the program was not asked.
func (pages PagesBefore) Find(program process.Namespec) *PageResponse {
	for _, page := range pages {
		if page.Program == program {
			return &page.Response
		}
	}
	return nil
}

// SiteVerdict is the result of the site check for one program.
type SiteVerdict int

// These are the values of SiteVerdict.
const (
	SiteSkipped SiteVerdict = iota // No replica could be asked.
	SitePasses                     // The page serves.
	SiteWarns                      // The page does not serve, but the command succeeds.
	SiteFails                      // The command fails, and a problem stands until the page serves.
	SiteLost                       // The command fails, because it has turned the page into status 404.
)

// SiteEvidence is what the site check knows about the front page of one program.
type SiteEvidence struct {
	// Before is the response from before the command. It is nil if no replica could be asked, as in a first deploy.
	Before *PageResponse
	// IsNew is true if the page did not exist before the command. It affects only the advice.
	IsNew bool
	// Final has the latest response of each replica that was asked after the command.
	Final []PageResponse
	// PassesReadyCheck is true if one of those replicas passes an HTTP ready_check.
	PassesReadyCheck bool
	// MustShowPage is true if the command is a deploy, before which the program showed a page at the same URL.
	MustShowPage bool
	// AnswersNothing is true if the page gives status 404, and neither another page nor an HTTP check answers.
	AnswersNothing bool
	// Problem is the open problem from an earlier site check, or nil.
	Problem *settings.PageProblem
}

// MayBeAPI reports whether an HTTP ready_check would excuse the page. That is so if no site check has seen the page
// serve before it failed.
func (e SiteEvidence) MayBeAPI() bool {
	return !e.hasServed() && (e.Problem == nil || e.Problem.MayBeAPI)
}

func (e SiteEvidence) hasServed() bool { return e.Before != nil && e.Before.Serves() }

// HasNeverServed reports whether the page is known to have failed ever since it was first deployed. Only then may the
// failure message suggest a ready_check. For a page that once worked, a ready_check would turn a real outage into a
// mere warning.
func (e SiteEvidence) HasNeverServed() bool {
	return e.MayBeAPI() && (e.IsNew || e.Problem != nil && e.Problem.HasNeverServed)
}

// isAPI reports whether the program needs no front page.
func (e SiteEvidence) isAPI() bool { return e.PassesReadyCheck && e.MayBeAPI() }

// isInMaintenance reports whether the page did not serve before the command, and now gives only status 503. A page that
// has failed an earlier check with that status is not in maintenance mode, so that repeating the command fails again.
func (e SiteEvidence) isInMaintenance() bool {
	hasOtherStatus := slices.ContainsFunc(e.Final, func(r PageResponse) bool { return r.Status != 503 })
	hasFailedWith503 := e.Problem != nil && e.Problem.HasStatus503()
	mayHaveFailed := e.Before != nil && (!e.Before.Serves() || e.Before.hidesLastStatus())
	return mayHaveFailed && !hasOtherStatus && !hasFailedWith503
}

// Judge decides the site check. The page passes if at least one response serves, unless a deploy has lost the page.
// Otherwise the check fails, with one exception: it only warns if the page did not serve before the command either, and
// the program is in maintenance mode or is an API without a front page. A new program can be such an API, but cannot
// have been in maintenance mode.
func (e SiteEvidence) Judge() SiteVerdict {
	switch {
	case len(e.Final) == 0:
		return SiteSkipped
	case e.MustShowPage && e.AnswersNothing:
		return SiteLost
	case slices.ContainsFunc(e.Final, PageResponse.Serves):
		return SitePasses
	case e.isInMaintenance(), e.isAPI():
		return SiteWarns
	}
	return SiteFails
}

// EndsProblem reports whether the check closes an open problem, because the page serves or the program needs no front
// page. Maintenance mode leaves the problem open, because it hides whether the page works again.
func (e SiteEvidence) EndsProblem() bool {
	return e.Problem != nil && (e.Judge() == SitePasses || e.isAPI())
}
