// Package gitignore matches paths against patterns with the syntax of .gitignore. The option exclude of an app uses it.
//
// Start reading at Parse.
package gitignore
