// Package gitrepo asks the user's git command for the commit and the files of a folder. It never changes a
// repository.
package gitrepo
