// Package timespec parses times and durations as users write them on a command line. Start reading at [Parse]. It also
// compares and converts optional times, which are zero if they are absent.
package timespec
