// Package edit shows and changes the sections of programs in the configuration files, one section at a time.
//
// A client names a program, never a path. The package writes only the main configuration file and the files that its
// [include] section matches, and it changes only the bytes of that program's section. It never writes a configuration
// that the daemon would reject. Files that were installed by a configuration set are read-only.
//
// Start reading at [Editor.Apply] in edit.go.
package edit
