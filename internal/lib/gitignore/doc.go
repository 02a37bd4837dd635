// Package gitignore matches the paths of an app's files against its options exclude and disposable, and against Git's
// ignore files. It does not run Git, but a Tree prefers the Listing that package gitrepo gets from Git.
//
// Start reading at Patterns. Filter selects the files that deploy uploads.
package gitignore
