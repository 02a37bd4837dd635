// Package top is the interactive process table of "supervisorctl top".
//
// Start reading at [Run]. The package only handles keys and the screen, and leaves all requests to a [Backend].
package top
