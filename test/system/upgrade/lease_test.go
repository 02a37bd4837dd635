package upgrade

import "fmt"

// A lease is an element of the result of ops.owners.
type lease struct {
	Name  string `xmlrpc:"name"`
	Node  string `xmlrpc:"node"`
	Token int64  `xmlrpc:"token"`
}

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
