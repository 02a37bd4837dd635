// Package survey decides what each command does about the files that an app has written on a node, and words the
// refusals and warnings. It reads no disk: package appdir produces the [Survey].
//
// Start reading at [Survey.Decide], which applies the table.
package survey
