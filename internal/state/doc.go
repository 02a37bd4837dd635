// Package state manages the state directory of a node, which holds the small files that must survive a restart.
//
// A [Folder] gives these guarantees:
//   - A state file has either its old or its new content, even after a crash or a power failure.
//   - Fields that a later release has written survive when an earlier release saves the file.
//   - A damaged file is logged and moved aside for inspection, and its second copy is used.
//   - Problems with the directory never prevent the daemon from starting.
//   - A file that could not be read is never overwritten.
//
// Start with folder.go. Second copies and recovery are in readwrite.go, and migrate.go moves the state over from a
// former directory.
package state
