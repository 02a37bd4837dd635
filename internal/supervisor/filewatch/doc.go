// Package filewatch reports changes to files that match glob patterns, once the writes have ended. It uses inotify, so
// it is idle while nothing changes, and polls only the files that inotify cannot watch. Start reading at
// Watcher.NewTask.
package filewatch
