package process

import "time"

// Some workers limit their own lifetime, and rely on the daemon to start them again. This file decides for deploys and
// restarts whether the exit of a new child is such recycling, or a sign that the change has broken the program.

// A Predecessor describes the child that a deploy or a restart has replaced. Its zero value excuses no exit.
type Predecessor struct {
	// HasRecycled is true if the process had exited with an expected status and was restarted, with the old version
	// or the old secrets.
	HasRecycled bool
	// Lifetime is how long the child had run.
	Lifetime time.Duration
}

// An Exit describes how a new child has ended by itself.
type Exit struct {
	IsExpected, WillRestart bool
	// HasDomain is true if the program serves a domain. Its visitors would notice each exit.
	HasDomain bool
	Lifetime  time.Duration
}

// Excuses reports whether the exit of a new child is recycling like that of its predecessor, and so is not a failure.
func (p Predecessor) Excuses(e Exit) bool {
	return p.HasRecycled && e.IsExpected && e.WillRestart && !e.HasDomain && e.Lifetime >= p.Lifetime/2
}
