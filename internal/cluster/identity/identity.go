package identity

import "slices"

// Claim says how much one side has stored under the name of an application.
type Claim int

// These are the claims, from the weakest to the strongest.
const (
	// NoClaim also applies to the counts and stops of programs from a node's own configuration.
	NoClaim Claim = iota
	// HasSecrets means that secrets were set or removed before any deploy.
	HasSecrets
	// HasApp means that an app was deployed. The claim outlasts an undeploy, so that no newcomer revives the app.
	HasApp
)

// Fate says what happens to the state that a joining node has stored under one application name.
type Fate int

const (
	// SetAside means that the state goes out of use, and stays on the newcomer's disk.
	SetAside Fate = iota
	// Adopt means that the state becomes part of the cluster's.
	Adopt
)

// Decide returns the fate of a newcomer's state. The cluster wins a tie.
func Decide(newcomer, cluster Claim) Fate {
	if newcomer > cluster {
		return Adopt
	}
	return SetAside
}

// AppSummary describes the roll-outs of one node. Its slices are never modified in place.
type AppSummary struct {
	// Cluster is the ID of the cluster that the roll-outs belong to.
	Cluster string `json:"cluster,omitempty"`
	// Apps names the apps that have a roll-out, including the undeployed ones.
	Apps []string `json:"apps,omitempty"`
	Move Move     `json:"move,omitzero"`
	// ForeignData names the displaced apps whose data the node has yet to set aside. Their marks do not count.
	ForeignData []string `json:"foreign_data,omitempty"`
	// Installed holds, by app, the last complete version that the node has installed.
	Installed map[string]Installed `json:"installed,omitempty"`
	// Completed and Pending describe, by app, the latest roll-out if the node has taken part in it. They hold the
	// timestamps of the commands for the version in use and for the version on trial. The peers do not need them.
	Completed map[string]int64 `json:"-"`
	Pending   map[string]int64 `json:"-"`

	release07Summary
}

// Installed identifies a version of an app. Its number does not, because both sides of a partition may assign it.
type Installed struct {
	// Sum is the hash of the version's content.
	Sum string `json:"sum"`
	// Clock is the timestamp of the last command that asked for the version. It is 0 if the node knows of a later
	// version, or if the stored roll-out has no clock, as in the data of older releases.
	Clock int64 `json:"clock,omitempty"`
}

// Move records what was decided when the roll-outs of a node last moved into another cluster.
type Move struct {
	// ID is a random string.
	ID string `json:"id,omitempty"`
	// Found names the apps that the cluster had before.
	Found []string `json:"found,omitempty"`
	// Adopted and Displaced name the apps that the node had before, by their fate.
	Adopted   []string `json:"adopted,omitempty"`
	Displaced []string `json:"displaced,omitempty"`
}

// ClaimTo returns the claim that the node's roll-outs give its settings. An app that it found at its move gives none.
func (s AppSummary) ClaimTo(name string) Claim {
	if slices.Contains(s.Apps, name) && !slices.Contains(s.Move.Found, name) {
		return HasApp
	}
	return NoClaim
}

// Contests reports whether two nodes have apps of the same name from different clusters. That lasts until one moves.
func (s AppSummary) Contests(other AppSummary) bool {
	return s.Cluster != other.Cluster && slices.ContainsFunc(s.Apps, func(name string) bool {
		return slices.Contains(other.Apps, name)
	})
}
