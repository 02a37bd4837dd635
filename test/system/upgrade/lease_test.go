package upgrade

import (
	"fmt"
	"slices"
	"time"

	"github.com/supvisors/supvisors/internal/testutil/wait"
)

// The default lease is short while a member runs releaseWithSnapshots or an earlier release, and long afterwards.
const (
	shortLease = 5 * time.Second
	longLease  = 15 * time.Second
)

// A lease is an element of the result of ops.owners.
type lease struct {
	Name        string  `xmlrpc:"name"`
	Node        string  `xmlrpc:"node"`
	Token       int64   `xmlrpc:"token"`
	SecondsLeft float64 `xmlrpc:"until"`
}

// isLong reports whether the remaining time is nearer to longLease than to shortLease.
func (l lease) isLong() bool { return l.SecondsLeft > (shortLease+longLease).Seconds()/2 }

// leases returns the leases as their owners report them.
func (c cluster) leases() (held []lease) {
	c.T.Helper()
	for i, node := range c.Nodes {
		var known []lease
		node.MustCall(&known, "ops.owners")
		for _, l := range known {
			if l.Node == fmt.Sprint("node", i+1) {
				held = append(held, l)
			}
		}
	}
	return held
}

// fencingTokens returns the tokens of the leases by node and process.
func (c cluster) fencingTokens() map[string]int64 {
	c.T.Helper()
	tokens := map[string]int64{}
	for _, l := range c.leases() {
		tokens[l.Node+" "+l.Name] = l.Token
	}
	return tokens
}

// checkLeasesStayShort checks that no lease grows during one period, in which each owner must renew its lease.
func (c cluster) checkLeasesStayShort() {
	c.T.Helper()
	if wait.Poll(shortLease, func() bool { return slices.ContainsFunc(c.leases(), lease.isLong) }) {
		c.T.Fatalf("a lease has grown while a node runs the old release: %+v", c.leases())
	}
}

// awaitLongLeases waits until all leases have grown. It then watches them until the last short lease would have
// ended, because a watchdog that has missed the change kills its program only then.
func (c cluster) awaitLongLeases() {
	c.T.Helper()
	count := len(c.leases())
	wait.UntilNoProblem(c.T, c.Shared.Timeout, "the leases have grown", func() string {
		if short := slices.DeleteFunc(c.leases(), lease.isLong); len(short) > 0 {
			return fmt.Sprintf("got %+v", short)
		}
		return ""
	})
	if wait.Poll(shortLease, func() bool { return len(c.leases()) != count }) {
		c.T.Fatalf("leases: got %+v, want %d without interruption", c.leases(), count)
	}
}
