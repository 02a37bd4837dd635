// Package gitrepo asks the user's git command for the commit and the files of a folder. It never changes a
// repository, and runs none of its filters and hooks.
package gitrepo
