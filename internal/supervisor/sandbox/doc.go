// Package sandbox restricts the files and privileges of a program. The daemon creates the directories of a Run (see
// run.go), and the child enters its Box (see box.go) just before the exec. An option that the system does not support
// fails the start, so a program never runs with less protection than configured.
package sandbox
