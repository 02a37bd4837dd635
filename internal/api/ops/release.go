package ops

import "github.com/supvisors/supvisors/internal/lib/git"

// ReleaseStatus is the result of ops.releases.
type ReleaseStatus struct {
	// Releases is sorted by name, and within each name newest first.
	Releases []Release `xmlrpc:"releases"`
	// Rollouts has the latest roll-out for each release name.
	Rollouts []Rollout `xmlrpc:"rollouts"`

	Differences []ReleaseDifference `xmlrpc:"differences"`
}

// ReleaseDifference explains why a node is not confirmed to run the expected version of a release.
type ReleaseDifference struct {
	// Name is the name of the release.
	Name string `xmlrpc:"name"`
	Node string `xmlrpc:"node"`
	Text string `xmlrpc:"text"`
}

// Release is a deployed version of a program that is stored on the disk of a node.
type Release struct {
	Name   string `xmlrpc:"name"`
	Number int    `xmlrpc:"number"`
	File   string `xmlrpc:"file"`
	Sum    string `xmlrpc:"sum"`
	// Since is the Unix time of the first roll-out of this version.
	Since float64 `xmlrpc:"since"`
	User  string  `xmlrpc:"user"`
	// Nodes lists the nodes that use this version.
	Nodes []string `xmlrpc:"nodes"`
	// FormerNumber is the number that the version had before it lost at the end of a network partition, or else 0.
	FormerNumber int `xmlrpc:"former_number"`
	// Commit is the Git commit of the version, or nil if it is unknown.
	Commit *git.Commit `xmlrpc:"commit,omitempty"`
}
