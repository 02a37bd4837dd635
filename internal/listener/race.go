//go:build race

package listener

// raceDetector is true in a build that must see what a message orders. It learns that from package syscall alone.
const raceDetector = true
