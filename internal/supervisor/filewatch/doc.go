// Package filewatch reports changes to files that match glob patterns. It uses inotify and does not poll, so it is
// idle while nothing changes. Start reading at Watcher.Watch.
package filewatch
