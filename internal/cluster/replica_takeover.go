package cluster

import (
	"fmt"
	"maps"
	"slices"

	"github.com/supvisors/supvisors/internal/process"
	"github.com/supvisors/supvisors/internal/process/domain"
)

// A Takeover is a URL whose route changes in a new version: a different program or domain entry now serves it. The
// roll-out compares the new response with the response of From. Requests go to From until the new program serves.
type Takeover struct {
	// Entry is the URL. One of the two versions has it as an entry.
	Entry domain.Entry `json:"entry"`
	// From is the program that has served the URL.
	From process.Namespec `json:"from"`
	// MayLackPage is true for a new path and for a dropped entry. A healthy program may give status 400 or 404 there.
	MayLackPage bool `json:"may_lack_page,omitempty"`
}

// versionRoutes holds the entries of one version of an app, and the program of each.
type versionRoutes struct {
	entries []domain.Entry
	servers map[domain.Entry]*changeDraft
}

func collectRoutes(drafts []*changeDraft, webOf func(*changeDraft) process.Web) versionRoutes {
	routes := versionRoutes{servers: map[domain.Entry]*changeDraft{}}
	for _, d := range drafts {
		for _, e := range webOf(d).Domains {
			routes.entries = append(routes.entries, e)
			routes.servers[e] = d
		}
	}
	return routes
}

// find returns the program and the entry that get the requests for a URL. The program is nil if there is none.
func (r versionRoutes) find(url domain.Entry) (*changeDraft, domain.Entry) {
	entry, _ := domain.Route(r.entries, url)
	return r.servers[entry], entry
}

func (d *changeDraft) oldWeb() process.Web {
	if old := d.current.Definition.ReplicatedProgram; old != nil {
		return old.Web
	}
	return process.Web{}
}

// planTakeovers sets the takeovers and the predecessors of all drafts. A successor prefers the nodes that have served its
// URLs, so that it starts in the turn that stops the old replicas.
func planTakeovers(drafts []*changeDraft) {
	before := collectRoutes(drafts, (*changeDraft).oldWeb)
	after := collectRoutes(drafts, func(d *changeDraft) process.Web { return d.web })
	isSeen := map[string]bool{}
	for _, url := range slices.Concat(after.entries, before.entries) {
		from, oldEntry := before.find(url)
		to, newEntry := after.find(url)
		isUnchanged := from == to && oldEntry.Location() == newEntry.Location()
		if from == nil || to == nil || isUnchanged || oldEntry.RedirectTo != "" || isSeen[url.Location()] {
			continue
		}
		isSeen[url.Location()] = true
		url.IsPlain, url.RedirectTo = newEntry.IsPlain, newEntry.RedirectTo
		mayLackPage := oldEntry.Path != url.Path || newEntry != url
		to.Takeovers = append(to.Takeovers, Takeover{Entry: url, From: from.Program, MayLackPage: mayLackPage})
		to.formerNodes = slices.AppendSeq(to.formerNodes, maps.Values(from.Holders))

		front := to.web.MainEntry()
		frontServer, _ := before.find(front)
		takesWholeEntry := oldEntry.Location() == newEntry.Location()
		if takesWholeEntry && frontServer != to && (url == front || !to.HasPredecessor()) {
			to.Predecessor = from.Program
		}
	}
}

// checkTakeovers returns an error if a URL that is being served would go to a program that stays stopped. Users cannot
// start a program before it exists, so a newly added program is exempt in a rollback, and for URLs with MayLackPage.
func (p *changePlanner) checkTakeovers(d *changeDraft) error {
	for _, t := range d.Takeovers {
		isExcused := d.Before == nil && (t.MayLackPage || p.proposal.IsRollback)
		if !isExcused && t.From != d.Program && p.view.Program(t.From).Running > 0 && p.staysStopped(d) {
			return fmt.Errorf("%s would move from %s to %s, which stays stopped: let %[3]s run, or first stop %[2]s",
				t.Entry.Location(), t.From, d.Program)
		}
	}
	return nil
}

// staysStopped reports whether no replica of the new version should run. The replicas must have been placed.
func (p *changePlanner) staysStopped(d *changeDraft) bool {
	if d.After.IsOnAllNodes {
		return d.current.Running == 0 && p.isStopped(d, 0)
	}
	return len(d.active) == 0
}
