package deploy

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"os"
	"slices"
	"strings"

	"github.com/supvisors/supvisors/internal/api"
	"github.com/supvisors/supvisors/internal/caller"
	"github.com/supvisors/supvisors/internal/cluster/rollout"
	"github.com/supvisors/supvisors/rpc"
)

// terms are what the section of a node means for one caller.
type terms struct {
	MaxBytes int64 `json:"max_bytes"`
	Foreign  bool  `json:"foreign,omitempty"` // the release restarts a process that the caller does not have
	AsRoot   bool  `json:"as_root,omitempty"` // its commands would run as root only because the section names no user
}

func (r *releases) describe(who caller.Caller, s *status) {
	s.Releases = map[string]terms{}
	for _, section := range r.base.Supervisor.Loaded().Releases {
		t := terms{MaxBytes: section.MaxBytes, AsRoot: section.User == "" && os.Geteuid() == 0}
		restarts := false
		for _, p := range r.base.Supervisor.Processes() {
			if section.Restarts(p.Spec) {
				restarts, t.Foreign = true, t.Foreign || !who.May(p.Spec.Namespec().String())
			}
		}
		t.Foreign = t.Foreign || !restarts && !who.MayAll(section.Name)
		s.Releases[section.Name] = t
	}
}

// permit refuses a release that no node has, or that is not the caller's on every node. It returns the terms of all nodes together.
func (c census) permit(name string) (all terms, err error) {
	found := false
	for _, s := range c.nodes {
		if t, has := s.Releases[name]; has {
			if !found || t.MaxBytes < all.MaxBytes {
				all.MaxBytes = t.MaxBytes
			}
			found = true
			all.Foreign = all.Foreign || t.Foreign
			all.AsRoot = all.AsRoot || t.AsRoot
		}
	}
	if !found {
		return all, rpc.NewFault(rpc.BadName, "no node has a section [release:"+name+"]")
	}
	return all, all.authorizeReading(name)
}

// draftRelease asks all nodes whether they are ready for a release.
func (p *Part) draftRelease(ctx context.Context, c census, q question, o api.RolloutOptions) (request, error) {
	t, err := p.draft(ctx, c, q, o)
	if err != nil {
		return request{}, err
	}
	t.requireArchive()
	if lines := t.errors.lines(); len(lines) > 0 {
		return request{}, failure("%s", strings.Join(lines, "\n"))
	}
	if !q.Again {
		t.Migrator, err = t.chooseMigrator(c.master)
		if err != nil {
			return request{}, err
		}
	}
	return request{Order: t.Order, Epoch: rollout.Epoch(c.rollouts, q.Subject)}, nil
}

// requireArchive adds an error for each node that lacks an earlier release, if no node can send it.
func (t *draft) requireArchive() {
	if slices.ContainsFunc(t.Nodes, func(node string) bool { return !t.surveys[node].LacksArchive }) {
		return
	}
	for _, node := range t.Nodes {
		if t.surveys[node].LacksFolder {
			t.errors.add(node, t.Subject.Title(t.To)+" is not on its disk: deploy its archive again")
		}
	}
}

// DeployBack implements api.Rollouts.
func (p *Part) DeployBack(ctx context.Context, name string, number int, o api.RolloutOptions) (api.Rollout, error) {
	subject := rollout.Of(rollout.Release, name)
	c := p.census(ctx)
	terms, err := c.permit(name)
	if err != nil {
		return api.Rollout{}, err
	}
	if err := terms.authorize(ctx, name); err != nil {
		return api.Rollout{}, err
	}
	q, err := p.draftBack(ctx, c, subject, number, o)
	if err != nil {
		return api.Rollout{}, err
	}
	r, err := p.begin(ctx, q)
	shown := api.RolloutOf(r)
	if last := latest(c.rollouts, subject); err == nil && number == 0 && wasWithdrawn(last) {
		warning := fmt.Sprintf("warning: no node has used %s, so this rollback replaces %s", subject.Title(last.To),
			subject.Title(last.Complete()))
		shown.Lines = slices.Insert(shown.Lines, 0, warning)
	}
	return shown, err
}

// wasWithdrawn reports whether a roll-out has brought a new version and has ended without it.
func wasWithdrawn(r rollout.Rollout) bool {
	return !r.Again && (r.Phase == rollout.Back || r.Phase == rollout.Failed)
}

func (p *Part) draftBack(
	ctx context.Context, c census, subject rollout.Subject, number int, o api.RolloutOptions,
) (request, error) {
	last := latest(c.rollouts, subject)
	if last.Phase != 0 && !last.Phase.Ended() {
		return request{Order: rollout.Order{Subject: subject, By: caller.From(ctx)}, Abort: true}, nil
	}
	if number == 0 && wasWithdrawn(last) && last.Turn > 0 {
		return request{}, refuseSecondRollback(last)
	}
	v, err := c.earlier(subject, number)
	if used := last.Complete(); err != nil && (number > 0 || used.Number == 0 || used.Replaces > 0) { // else it is the link that the first release found
		return request{}, err
	}
	return p.draftRelease(ctx, c, question{Subject: subject, Version: v, Again: true}, o)
}

// refuseSecondRollback returns the error for a rollback without a number that follows an automatic one. A pipeline
// that rolls back after each failure would otherwise replace a good release by an older one.
func refuseSecondRollback(last rollout.Rollout) error {
	subject, used := last.Subject, last.Complete()
	text := fmt.Sprintf("%s was already withdrawn, and the nodes were rolled back to %s", subject.Title(last.To),
		subject.Title(used))
	switch {
	case used.Number == 0:
		return failure("%s; there is no release before this one", text)
	case used.Replaces == 0:
		return failure("%s, which is the first; --back %d puts it in use again", text, used.Number)
	}
	return failure("%s; to go further back, name the release: --back %d", text, used.Replaces)
}

// Releases implements api.Rollouts.
func (p *Part) Releases(ctx context.Context, names []string) (list api.ReleaseStatus, err error) {
	c, named := p.census(ctx), len(names) > 0
	if !named {
		for _, s := range c.nodes {
			names = slices.AppendSeq(names, maps.Keys(s.Releases))
		}
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		if _, err := c.permit(name); err != nil && named {
			return list, err
		} else if err != nil {
			continue
		}
		subject := rollout.Of(rollout.Release, name)
		if r := latest(c.rollouts, subject); r.Phase != 0 {
			list.Rollouts = append(list.Rollouts, api.RolloutOf(r))
		}
		list.Releases = append(list.Releases, c.releases(subject)...)
		list.Differences = append(list.Differences, c.releaseDifferences(subject)...)
	}
	return list, nil
}

// releases returns those that any node keeps, newest first.
func (c census) releases(subject rollout.Subject) (rows []api.Release) {
	for _, node := range slices.Sorted(maps.Keys(c.nodes)) {
		h := c.nodes[node].Holdings[subject]
		used := c.nodes[node].releaseInUse(subject)
		for _, v := range append([]rollout.Version{h.InUse()}, h.Kept...) {
			if v.Number == 0 {
				continue
			}
			at := slices.IndexFunc(rows, func(row api.Release) bool {
				return row.Number == v.Number && row.Sum == v.UserSum()
			})
			if at < 0 {
				at, rows = len(rows), append(rows, api.Release{
					Name:   subject.Name(),
					Number: v.Number,
					File:   v.File,
					Sum:    v.UserSum(),
					Since:  float64(v.Since),
					User:   v.User,
				})
			}
			if v.Is(used) && !slices.Contains(rows[at].Nodes, node) {
				rows[at].Nodes = append(rows[at].Nodes, node)
			}
		}
	}
	slices.SortStableFunc(rows, func(a, b api.Release) int { return cmp.Compare(b.Number, a.Number) })
	return rows
}

// releaseInUse returns the release that the link of the node points to. It returns the zero value if the link or the
// folder is missing, or if the node does not know the target.
func (s status) releaseInUse(subject rollout.Subject) rollout.Version {
	h := s.Holdings[subject]
	target, isTurned := s.Links[subject]
	if !isTurned && (!h.Repair || h.Trial != nil) {
		return h.InUse()
	}
	if i := slices.IndexFunc(h.Kept, func(v rollout.Version) bool { return folderOf(v.Number) == target }); i >= 0 {
		return h.Kept[i]
	}
	return rollout.Version{}
}

// releaseDifferences returns the nodes that do not use the complete release, and those that do not answer.
func (c census) releaseDifferences(subject rollout.Subject) (all []api.ReleaseDifference) {
	r := latest(c.rollouts, subject)
	nodes := slices.AppendSeq(slices.Collect(maps.Keys(c.nodes)), maps.Keys(c.missing))
	for _, node := range slices.Sorted(slices.Values(nodes)) {
		has := c.nodes[node]
		_, hasSection := has.Releases[subject.Name()]
		v := has.Holdings[subject].InUse()
		text := has.Differs[subject]
		switch {
		case r.Phase == 0, c.missing[node] == nil && !hasSection:
			continue
		case c.missing[node] != nil:
			text = "it does not answer: " + c.missing[node].Error()
		case !v.Is(r.Complete()) && (r.Phase.Ended() || !v.Is(r.To)):
			text = strings.TrimSuffix("it is behind "+subject.Title(r.Complete())+": "+text, ": ")
		}
		if text != "" {
			all = append(all, api.ReleaseDifference{Name: subject.Name(), Node: node, Text: text})
		}
	}
	return all
}
