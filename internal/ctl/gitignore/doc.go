// Package gitignore selects the files that deploy uploads from the folder of an app. It matches paths against the
// app's option exclude and against Git's ignore files, without running Git.
//
// Start reading at Filter.
package gitignore
