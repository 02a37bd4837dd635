// Package snapshot copies the folders of a running app as they were at one instant, to an archive or to another node.
// It knows nothing of the daemon: a Source names the folders, and has a function that pauses the app.
//
// Start reading at Take. It copies the files while the app runs, pauses the app, and copies again what may have
// changed. A scan decides which files those are. Hashing, compressing and sending happen after the pause.
//
// Each list of files is an index: a sorted file that is read and written in sequence, so that memory does not grow
// with the number of files. An index also has a hash for each block of each file. A Sender caches the index of its
// Receiver, and sends only the entries and blocks that differ. Blocks have fixed positions, because databases change
// pages in place; the chunks of package delta are many times larger than a page. protocol.go describes the requests.
//
// A Receiver and Extract both produce a store: a private folder with the file "index" and the folder "data". Links,
// owners, modes and times exist only in the index, so writing to a store never follows a link, and two copies can
// share a file. Finish turns a store into folders that an app can use. Extended attributes and ACLs are not kept.
package snapshot
