// Command package builds the release files. For each architecture it writes an archive and, with -packages, a
// .deb and an .rpm. It adds a CycloneDX software bill of materials and the checksums of all files. The output
// is reproducible: the same commit and Go release always give the same bytes. The tool runs on Linux and
// macOS, so it only cross-compiles the programs, and never runs one.
//
// Start reading at run in main.go.
package main
