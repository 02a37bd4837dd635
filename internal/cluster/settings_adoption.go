package cluster

import (
	"reflect"
	"slices"

	"github.com/supvisors/supvisors/internal/cluster/identity"
	"github.com/supvisors/supvisors/internal/cluster/settings"
)

// LocalAppSummary lists the apps of the local node. When two clusters merge, the core uses it to keep or set aside the
// settings of each app together with the app. The driver sends it at startup, and after saving a change of roll-outs.
type LocalAppSummary struct{ AppSummary identity.AppSummary }

func (LocalAppSummary) event() {}

// adoption is the state with which the settingsStore follows the roll-outs into another cluster.
type adoption struct {
	// followedMove is the ID of the last identity.Move that the settings have followed.
	followedMove string
	// published is the summary that the peers know.
	published *identity.AppSummary
	// displaced holds the records that are out of use, until the driver has written them.
	displaced []settings.Displaced
}

func (a *adoption) save(saved *savedReplicas) {
	saved.FollowedMove = a.followedMove
	for _, d := range a.displaced {
		d.Records = settings.EncodeSecrets(d.Records, settings.Plaintext{})
		saved.Displaced = append(saved.Displaced, d)
	}
}

func (a *adoption) restore(saved *savedReplicas) {
	a.followedMove = saved.FollowedMove
	for _, d := range saved.Displaced {
		d.Records, _ = settings.DecodeSecrets(d.Records, settings.Plaintext{}) // The method save has encoded them.
		a.displaced = append(a.displaced, d)
	}
}

// setAppSummary stores the summary of the local node. It clears the Move if the settings have already followed it.
func (s *settingsStore) setAppSummary(summary identity.AppSummary) {
	if summary.Move.ID == s.adoption.followedMove {
		summary.Move = identity.Move{}
	}
	if !reflect.DeepEqual(s.self.settings.appSummary, &summary) {
		s.storeAppSummary(s.self, &summary)
	}
}

// finishMove records that the settings belong to the same cluster as the roll-outs.
func (s *settingsStore) finishMove() {
	if summary := appSummaryOf(s.self); summary.Move.ID != "" {
		s.adoption.followedMove = summary.Move.ID
		s.needsSave = true
		s.setAppSummary(summary)
	}
}

// publishAppSummary sends a changed summary to the peers. It must run after reviewLineage, so that a Master that has
// lost a contest changes its lineage before the peers see the end of that contest.
func (s *settingsStore) publishAppSummary() {
	if appSummaryOf(s.self).Move.ID != "" {
		own := s.sideOf(s.self)
		isElsewhere := func(n *node) bool { return s.isConnected(n) && !slices.Contains(own, n) }
		if len(own) > 1 && !slices.ContainsFunc(s.nodes, isElsewhere) {
			s.finishMove()
		}
	}
	s.shareAppSummary()
}

func appSummaryOf(n *node) identity.AppSummary {
	if n.settings.appSummary == nil {
		return identity.AppSummary{}
	}
	return *n.settings.appSummary
}

// A lineageSide lists the connected nodes that have one lineage.
type lineageSide []*node

func (s *settingsStore) sideOf(member *node) lineageSide {
	id := member.settings.lineage.ID
	return matching(s.nodes, func(n *node) bool {
		hasSameLineage := id != "" && n.settings.lineage.ID == id
		return n == member || (hasSameLineage && s.isConnected(n))
	})
}

func (side lineageSide) has(matches func(identity.AppSummary) bool) bool {
	return slices.ContainsFunc(side, func(n *node) bool { return matches(appSummaryOf(n)) })
}

func (side lineageSide) hasApp(name string) bool {
	return side.has(func(s identity.AppSummary) bool { return s.ClaimTo(name) == identity.HasApp })
}

// hasBrought reports whether the roll-outs of the other side have an app only because they adopted it from this one.
func (side lineageSide) hasBrought(name string) bool {
	return side.has(func(s identity.AppSummary) bool { return slices.Contains(s.Move.Adopted, name) })
}

// isDisplaced reports whether the lineage has the settings of an app that the roll-outs have set aside.
func (side lineageSide) isDisplaced() bool {
	isLost := func(name string) bool { return !side.hasApp(name) }
	return side.has(func(s identity.AppSummary) bool { return slices.ContainsFunc(s.Move.Displaced, isLost) })
}

// claimTo returns the claim of a side that has the given records.
func (side lineageSide) claimTo(name string, records settings.Set) identity.Claim {
	switch {
	case side.hasApp(name):
		return identity.HasApp
	case records.Mentions(name, settings.Secret, settings.Reset):
		return identity.HasSecrets
	}
	return identity.NoClaim
}

// isContested reports whether the lineages of a peer and of the local node must stay apart, because the roll-outs have
// yet to decide which side keeps an app.
func (s *settingsStore) isContested(peer *node) bool {
	if s.sharesLineage(peer) {
		return false
	}
	theirs := s.sideOf(peer)
	return s.sideOf(s.self).has(func(own identity.AppSummary) bool { return theirs.has(own.Contests) })
}

// fateOf returns what becomes of the local settings of an application in the lineage of a peer, which has the records
// known.
func (s *settingsStore) fateOf(name string, peer *node, known settings.Set) identity.Fate {
	own := s.sideOf(s.self)
	claim := s.sideOf(peer).claimTo(name, known)
	switch {
	case own.hasBrought(name):
		claim = identity.NoClaim
	case slices.Contains(appSummaryOf(s.self).Move.Found, name) && !own.hasApp(name):
		claim = identity.HasApp
	case peer.settings.appSummary == nil:
		// The peer has not named its apps yet.
		if known.HasCommands(name) {
			claim = identity.HasApp
		}
	case own.hasApp(name) && s.self.settings.lineage.Parent != peer.settings.lineage.ID:
		// Without a contest, an app that the peer has too is the same app. Only a member that returns from running
		// standalone must not impose its changes on it.
		claim = min(claim, identity.HasSecrets)
	}
	return identity.Decide(own.claimTo(name, s.current), claim)
}

// moveRecords keeps the records that the lineage of a peer adopts, and sets the others aside.
func (s *settingsStore) moveRecords(peer *node) {
	var offered, stamps []settings.Record
	for _, n := range s.sideOf(peer) {
		offered = append(offered, n.settings.foreign.All()...)
		stamps = append(stamps, n.settings.stored.All()...)
	}
	theirs, known := settings.NewSet(offered), settings.NewSet(append(stamps, offered...))
	adopted := settings.NewSet(matching(s.current.All(), func(r settings.Record) bool {
		if r.Application == settings.Certificates { // A certificate is valid in any cluster.
			return r.HasSecret()
		}
		wouldErase := r.IsOfUndeploy() && known.HasCommands(r.Application)
		return !wouldErase && !known.Overrides(r) && s.fateOf(r.Application, peer, known) == identity.Adopt
	}))
	result, _ := theirs.Merge(adopted.All())
	if lost := matching(append(s.current.All(), theirs.All()...), result.Displaces); len(lost) > 0 {
		s.core.log(Warn, "this node sets aside %d replica counts, "+
			"recorded stops and secrets as it joins the cluster of %s", len(lost), peer)
		s.adoption.displaced = append(s.adoption.displaced, settings.Displaced{Clock: known.Clock(), Records: lost})
	}
	s.current = adopted
}

// awaitsAdoption reports whether a peer is about to bring the settings of an app, whose replicas must wait for them.
func (s *settingsStore) awaitsAdoption(app string) bool {
	return slices.ContainsFunc(s.nodes, func(n *node) bool {
		if s.sharesLineage(n) || !s.isConnected(n) || !n.settings.stored.HasCommands(app) || s.isContested(n) {
			return false
		}
		theirs := s.sideOf(n)
		return theirs.hasApp(app) && (theirs.hasBrought(app) || !s.sideOf(s.self).hasApp(app) || !s.current.HasCommands(app))
	})
}
