// Package story runs the README of an example, or a page of the manual, as a test. It executes the commands
// against the real binaries, and checks that they print what the README shows.
//
// A README is a list of sections (## Title) with blocks of commands (```sh). A block may be followed by its
// expected output (```text). Read-only commands are marked ```shell, and are retried until their output
// matches, because the daemon may need time to reach the state that is shown.
//
// The commands write to a pseudo terminal, so a README shows what a person sees. A page that shows what scripts
// read is played with [Story.ForScripts].
//
// A test calls [Open], which replaces the section "Build" or "Install". It then calls [Story.Play] for each
// other section in order, with further checks in between, and finally [Story.End].
package story
