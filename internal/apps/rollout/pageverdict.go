package rollout

import (
	"cmp"
	"fmt"
	"time"

	"github.com/supvisors/supvisors/internal/api/ops/progress"
	"github.com/supvisors/supvisors/internal/cluster"
	"github.com/supvisors/supvisors/internal/lib/shellword"
	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// A deploy requests the page of a program, which is the first exact entry of its domain, from the old and the new
// version. This file decides what the responses mean.

const (
	// PageStreak is the number of consecutive responses that show a version to be good or bad.
	PageStreak = 5
	// ShortPageWait is how long a start waits for a good response if bad responses cannot reject the version.
	ShortPageWait = 5 * time.Second
	// DefaultPageWait is how long a new replica may respond badly if the app's file sets no ready_timeout.
	DefaultPageWait = 30 * time.Second
	// maxMovedPages limits the requests for a program that takes over many entries.
	maxMovedPages = 10
)

// PageResponse is the result of one request for a page.
type PageResponse struct {
	// Status is the HTTP status. It is 0 if there was no response, and Failure then says why.
	Status  int    `json:"status,omitempty"`
	Failure string `json:"failure,omitempty"`
	// IsComplete is true if the page was seen to load to its end, after any redirects within its entry.
	IsComplete bool `json:"complete,omitempty"`
	// Fault says why the page did not load despite its status. It is set only for a new replica, and only if the old
	// version's page is complete.
	Fault string `json:"-"`
	// FinalStatus is the status after those redirects. It is 0 if they were not followed to a response, or if a node
	// with release 0.7 has requested the page.
	FinalStatus int `json:"final_status,omitempty"`
	// MayLackPage is copied from the URL's cluster.Takeover, only for a new replica. If it is true, status 400 counts as
	// good.
	MayLackPage bool `json:"-"`
}

// IsGood reports whether the response shows a working server. A redirect, a demand for a login and a missing page count
// as good. Status 400 counts as bad, because frameworks send it for a Host header that they do not accept.
func (r PageResponse) IsGood() bool { return r.hasGoodStatus() && r.Fault == "" }

func (r PageResponse) hasGoodStatus() bool {
	return r.Status != 0 && (r.Status != 400 || r.MayLackPage) && r.Status < 500
}

// MayShowMaintenance reports whether an old replica's response is status 503, or a redirect that may lead to it.
func (r PageResponse) MayShowMaintenance() bool {
	isUnfinishedRedirect := r.Status/100 == 3 && !r.IsComplete
	return r.Status == 503 || isUnfinishedRedirect
}

// turnsVisitorAway reports whether the page is forbidden, or demands a login.
func (r PageResponse) turnsVisitorAway() bool { return r.Status == 401 || r.Status == 403 }

// LastStatus returns the status after the redirects if that is known, and otherwise the first status.
func (r PageResponse) LastStatus() int { return cmp.Or(r.FinalStatus, r.Status) }

// hidesLastStatus reports whether the response is a redirect whose end is not known.
func (r PageResponse) hidesLastStatus() bool { return r.Status/100 == 3 && r.FinalStatus == 0 }

// IsMissing reports whether the page gives status 404, either directly or after redirects.
func (r PageResponse) IsMissing() bool { return r.LastStatus() == 404 }

// showsPage reports whether a visitor is known to get a page, or to be sent on to another site.
func (r PageResponse) showsPage() bool {
	return r.Status != 0 && r.LastStatus() < 400 && !r.hidesLastStatus()
}

// String describes the response for users.
func (r PageResponse) String() string {
	if r.Status == 0 {
		return "no response (" + r.Failure + ")"
	}
	if r.Fault != "" {
		return fmt.Sprintf("status %d and %s", r.Status, r.Fault)
	}
	if r.IsMissing() && r.Status != 404 {
		return fmt.Sprintf("status %d, which leads to status 404", r.Status)
	}
	return fmt.Sprintf("status %d", r.Status)
}

// PageSeries sums up the responses of one version. The zero value means that the version could not be asked.
type PageSeries struct {
	Last PageResponse `json:"last"`
	// Streak counts the consecutive responses, up to and including Last, that were all good or all bad.
	Streak int `json:"streak"`
}

// SeriesOfServing returns the series of a replica that gets visitors, and has been asked once. That response decides
// whether the replica works. r is nil if the replica could not be asked.
func SeriesOfServing(r *PageResponse) PageSeries {
	if r == nil {
		return PageSeries{}
	}
	return PageSeries{Last: *r, Streak: PageStreak}
}

// With returns the series after one more response.
func (s PageSeries) With(r PageResponse) PageSeries {
	if r.IsGood() != s.Last.IsGood() {
		s.Streak = 0
	}
	return PageSeries{Last: r, Streak: s.Streak + 1}
}

// IsBad reports whether the latest response was bad.
func (s PageSeries) IsBad() bool { return s.Streak > 0 && !s.Last.IsGood() }

// Works reports whether the version has given enough good responses to count against another version.
func (s PageSeries) Works() bool { return s.Streak >= PageStreak && s.Last.IsGood() }

// Fails reports whether the version has given enough bad responses to be rejected.
func (s PageSeries) Fails() bool { return s.Streak >= PageStreak && !s.Last.IsGood() }

// PageComparison holds the responses of a new replica, and those of the version that it replaces.
type PageComparison struct {
	Program  process.Namespec
	URL      string
	Old, New PageSeries
	// IsFirst is true if the previous version has no page to compare with.
	IsFirst bool
	// IsRollback is true if the new version is an earlier one.
	IsRollback bool
}

// IsInMaintenance reports whether both versions give status 503, either directly or after a redirect.
func (c PageComparison) IsInMaintenance() bool {
	if c.New.Last.Status == 503 {
		return c.Old.Last.Status == 503
	}
	return c.New.Last.FinalStatus == 503 && c.Old.Last.MayShowMaintenance()
}

// MayHideMaintenance reports whether IsInMaintenance depends on a redirect of the new version that was not followed.
func (c PageComparison) MayHideMaintenance() bool {
	return c.New.Last.hidesLastStatus() && c.Old.Last.MayShowMaintenance()
}

// Judge returns a *PageError if the new version fails where the old one works, so that a rollback would help. If both
// versions fail, Judge returns nil, and the site check decides the result later.
func (c PageComparison) Judge() error {
	isComparable := c.Old.Last.IsComplete || !c.New.Last.hasGoodStatus()
	if c.New.Fails() && c.Old.Works() && isComparable {
		return &PageError{Comparison: c}
	}
	return nil
}

// HasLostPage reports whether the old version shows the page, and the new version gives status 404. That fails a
// deploy unless the new version answers other requests, as an API without a front page does.
func (c PageComparison) HasLostPage() bool {
	return c.Old.Works() && c.Old.Last.showsPage() && c.New.Last.IsMissing() && !c.New.Last.MayLackPage
}

// Notes describes a comparison that has passed. A page that works as before needs no note.
func (c PageComparison) Notes() []progress.Note {
	text := fmt.Sprintf("%s: %s gives %s", c.Program, c.URL, c.New.Last)
	if c.IsInMaintenance() && c.New.Last.Status != 503 {
		text += ", which leads to status 503"
	}
	if c.Old.Streak > 0 {
		text += fmt.Sprintf(" (previous version: %s)", c.Old.Last)
	}
	before := c.Old.Last
	hasChanged := before.IsGood() && before.Status != c.New.Last.Status
	switch {
	case c.IsInMaintenance():
		return progress.Messages("warning: " + text + "; unless the site is in maintenance mode, " + AdviseOnPage(c.Program, c.New.Last))
	case c.New.IsBad():
		return progress.Messages("warning: " + text + "; " + AdviseOnPage(c.Program, c.New.Last))
	case c.IsFirst, c.New.Last.MayLackPage:
		return progress.Messages(text)
	case c.New.Last.turnsVisitorAway() && hasChanged && !c.IsRollback:
		return progress.Messages("warning: " + text + "; if the page should be open to all, use rollback " + c.Program.Group)
	}
	return nil
}

// AdviseOnPage returns a clause that says where to look for the cause of a bad response.
func AdviseOnPage(program process.Namespec, response PageResponse) string {
	logs := "see supervisorctl logs " + shellword.Quote(program.String())
	switch response.Status {
	case 0:
		return "check that the program serves HTTP on 127.0.0.1:$PORT, and " + logs
	case 400:
		return hostHint + ", and " + logs
	}
	return logs
}

const hostHint = "check that the app accepts this host name, as in Django's ALLOWED_HOSTS"

// PageError reports that a version does not serve a page that the previous version has served.
type PageError struct{ Comparison PageComparison }

// Error implements error.
func (e *PageError) Error() string {
	c := e.Comparison
	if c.HasLostPage() {
		return fmt.Sprintf("%s gives %s (previous version: %s), and no other page has answered a visitor. "+
			"If the program needs no front page, deploy once with --soak 0", c.URL, c.New.Last, c.Old.Last)
	}
	text := fmt.Sprintf("%s has failed %d requests in a row, the last with %s (previous version: %s)",
		c.URL, c.New.Streak, c.New.Last, c.Old.Last)
	switch c.New.Last.Status {
	case 400:
		text += "; " + hostHint
	case 0, 502, 503:
		text += "; if the program needs longer to warm up, raise ready_timeout"
	}
	if c.IsRollback {
		return text + ". To use the version regardless, use rollback --force"
	}
	return text + ". To deploy the version regardless, use --soak 0"
}

// SkipsGate reports whether the user has asked for the replicas of the version to be admitted whatever their pages are.
func (o *Request) SkipsGate() bool { return o.IsForced || o.Soak == 0 && !o.ReusesVersion }

// RequiresOldPages reports whether a front page that turns into status 404 can fail the request. A rollback is exempt,
// because its version may never have had that page.
func (o *Request) RequiresOldPages() bool { return !o.SkipsSiteCheck() && !o.ReusesVersion }

// MovedPages returns the takeovers of a program whose pages are compared.
func (o *Request) MovedPages(program process.Namespec) (pages []cluster.Takeover) {
	for _, t := range o.changeOfProgram(program).Takeovers {
		if !domain.IsWildcard(t.Entry.Name) && t.Entry.RedirectTo == "" && len(pages) < maxMovedPages {
			pages = append(pages, t)
		}
	}
	return pages
}

// OldPageOf returns the page with which a URL of a program is compared. Unless the URL has moved, that is the front page
// of the program or of its predecessor, and Entry is zero.
func (o *Request) OldPageOf(program process.Namespec, url domain.Entry) cluster.Takeover {
	for _, page := range o.MovedPages(program) {
		if page.Entry == url {
			return page
		}
	}
	return cluster.Takeover{From: cmp.Or(o.changeOfProgram(program).Predecessor, program)}
}

// HasOldPage reports whether the previous version serves a page to compare with any of the program's pages.
func (o *Request) HasOldPage(program process.Namespec) bool {
	c := o.changeOfProgram(program)
	return len(c.Takeovers) > 0 || c.Before != nil && c.Before.HasDomain
}

// JudgedByPages returns the programs whose page can fail the version.
func (o *Request) JudgedByPages() (programs []process.Namespec) {
	for _, c := range o.Replicas {
		if !o.SkipsGate() && o.HasOldPage(c.Program) && c.After != nil && c.After.HasDomain {
			programs = append(programs, c.Program)
		}
	}
	return programs
}
