// Package git describes the Git commit from which a version was deployed. The client and the daemon share it. It does
// not run Git; package gitrepo does that for the client.
package git
