// Package appdata is the part that keeps the data of apps: it marks the data of sticky apps, and saves, restores, moves
// and copies it. Package sticky has the protocol, package snapshot reads and sends the files, and package datadir has
// the steps on disk.
//
// Part takes a command on any node, and sends a request to the node that has to act. There the app's keeper serves it. A
// command only stages data and decides. All later steps are duties, which a follower derives from the marks, so they
// need neither the client nor the other node, and continue after a restart.
package appdata
