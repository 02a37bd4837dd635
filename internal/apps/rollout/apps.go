package rollout

import (
	"cmp"
	"slices"
	"time"
)

// AppVersion holds what the version of an app has beyond that of a release.
type AppVersion struct {
	// ManifestSum identifies the configuration, and CodeSum the content of all other files.
	ManifestSum string `json:"manifest_sum,omitempty"`
	CodeSum     string `json:"code_sum,omitempty"`
	// IgnoredSum identifies the list of paths that the client has left out because Git ignores them. It may be empty.
	IgnoredSum string `json:"ignored_sum,omitempty"`
	// AdminSum is the ManifestSum of the last version of an admin, which limits what operators may deploy.
	AdminSum string `json:"admin_sum,omitempty"`
	// FirstNumber is the number of the app's first version. Lower numbers belong to an undeployed app of that name.
	FirstNumber int `json:"first_number,omitempty"`
	// Keep is the keep option, for the nodes that the app's nodes option excludes.
	Keep int `json:"keep,omitempty"`
	// HasSafeModes is true if a node closes a new path of the app to other users. It is false in all versions of an app
	// that an older release has set up, because other users may depend on its open modes.
	HasSafeModes bool `json:"safe_modes,omitempty"`
	// HasClosedCode is like HasSafeModes for the folder of the app's versions, which later releases began to close.
	HasClosedCode bool `json:"closed_code,omitempty"`
	// Kept is set while the version is in use because of a rollback.
	Kept KeptOptions `json:"kept,omitzero"`
}

// KeptOptions is the protection that an app's data had before a rollback. It lasts until the next deploy.
type KeptOptions struct {
	IsSticky bool `json:"sticky,omitempty"`
	// HasData makes the version count as one that declares data, when a node decides which programs get no spare.
	HasData bool `json:"has_data,omitempty"`
	// CopyEvery replaces the version's option copy_every, unless it is 0.
	CopyEvery time.Duration `json:"copy_every,omitempty"`
}

// IsRemoval reports whether the request undeploys an app.
func (o *Request) IsRemoval() bool {
	return o.Subject.Kind() == App && o.ReusesVersion && o.To.Number == 0
}

// IsOfApp reports whether the subject of a roll-out is an app.
func IsOfApp(r Rollout) bool { return r.Subject.Kind() == App }

// numberAppVersion sets the fields that depend on the version numbers, which only the Master knows.
func (r *Rollout) numberAppVersion() {
	if !r.ReusesVersion {
		r.To.App.FirstNumber = cmp.Or(r.From.App.FirstNumber, r.To.Number)
		r.To.App.HasSafeModes = r.From.Number == 0 || r.From.App.HasSafeModes
		r.To.App.HasClosedCode = r.From.Number == 0 || r.From.App.HasClosedCode
	}
	r.Replicas = slices.Clone(r.Replicas)
	for i := range r.Replicas {
		r.Replicas[i].Version = r.To.Number
		if r.From.Number == 0 { // A node that has missed an undeploy may still offer the program.
			r.Replicas[i].Before = nil
		}
	}
}

// TakesPart reports whether a node gets the tasks of the roll-out. Any other node catches up afterwards.
func (r *Rollout) TakesPart(node string) bool {
	return slices.Contains(r.Nodes, node) && !slices.Contains(r.LeftOut, node)
}

// hasParticipants reports whether any node still takes part in the roll-out.
func (r *Rollout) hasParticipants() bool { return slices.ContainsFunc(r.Nodes, r.TakesPart) }

// failUntried fails a roll-out whose nodes have all been left out, so that none has judged the version.
func (r *Rollout) failUntried() {
	const reason = "all nodes that took part were lost before they had checked the version"
	switch {
	case !r.IsFinal:
		r.startRollback("", reason+": deploy again")
	case !r.IsRemoval():
		r.addReport("", Report{Failing: []string{reason}})
	}
}

// isPresent reports whether the Master can expect a report from a node of the roll-out.
func (c *Core) isPresent(r *Rollout, node string) bool {
	return c.isUp(node) && !slices.Contains(r.LeftOut, node)
}

// leaveOutLost lets the roll-out of an app, or a rollback, continue without those of the nodes that were lost
// before they had finished their task.
func (c *Core) leaveOutLost(r *Rollout, nodes []string) {
	if r.Subject.Kind() != App && !r.IsFinal && !r.IsRollback {
		return
	}
	for _, node := range nodes {
		report := c.reportOf(node, r.Subject)
		isLost := !c.isUp(node)
		if report.isCurrent(r) {
			isLost = report.Error == interrupted
		}
		if isLost && r.TakesPart(node) {
			r.LeftOut = append(slices.Clip(r.LeftOut), node)
		}
	}
}

// localRollouts returns the roll-outs from which this node derives its tasks. It adds a removal for each app that
// the node had before it joined the cluster, and that the cluster lacks.
func (c *Core) localRollouts() (all []*Rollout) {
	for _, r := range c.rollouts {
		all = append(all, r)
	}
	for subject := range c.inventories {
		if subject.Kind() == App && c.rollouts[subject] == nil {
			all = append(all, &Rollout{Request: Request{Subject: subject}, Phase: Done})
		}
	}
	slices.SortFunc(all, func(a, b *Rollout) int { return cmp.Compare(a.Subject, b.Subject) })
	return all
}
