// Package timespec parses times and durations as users write them on a command line. Start reading at [Parse].
package timespec
